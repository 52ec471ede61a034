package checker

import (
	"math"
	"time"
)

// Clocks says how the clocks of a run's nodes have deviated from true time, in which the history is.
type Clocks struct {
	Skew   time.Duration // the greatest offset of a clock at the start, in either direction
	Jumps  []Jump
	Drifts []Drift
}

// A Jump has set clocks forward, or back if By is negative.
type Jump struct{ At, By time.Duration }

// A Drift has let clocks run at Rate times true time.
type Drift struct {
	Period
	Rate float64
}

// maxError returns by how much a system can have mismeasured an interval that ends at a time. It may have read the start
// from one node's clock and the end from another's. So a clock that is behind counts like one that is ahead, and a fault
// counts after its end, since the offset remains.
func (c Clocks) maxError(until time.Duration) time.Duration {
	total := 2 * c.Skew
	for _, j := range c.Jumps {
		if j.At <= until {
			total += j.By.Abs()
		}
	}
	for _, d := range c.Drifts {
		if d.From <= until {
			length := min(d.Until, until) - d.From
			total += time.Duration(math.Abs(d.Rate-1) * float64(length))
		}
	}
	return total
}
