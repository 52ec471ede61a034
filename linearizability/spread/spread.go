// Package spread summarizes durations: their number and common quantiles. The median of an even count is the mean of
// the two middle values. The other quantiles are by nearest rank, so each is a measured value.
// The package also computes confidence intervals for rates ([Wilson]).
package spread

import (
	"fmt"
	"slices"
	"time"

	"tribune/internal/quantile"
)

// Spread summarizes a distribution of durations. All fields are zero if Count is.
type Spread struct {
	Count int           `json:"count"`
	P50   time.Duration `json:"p50"`
	P90   time.Duration `json:"p90"`
	P99   time.Duration `json:"p99"`
	Max   time.Duration `json:"max"`
}

// Of summarizes durations in any order.
func Of(all []time.Duration) Spread {
	if len(all) == 0 {
		return Spread{}
	}
	sorted := slices.Sorted(slices.Values(all))
	return Spread{
		Count: len(all), P50: quantile.Median(sorted), P90: quantile.Of(0.9, sorted), P99: quantile.Of(0.99, sorted),
		Max: sorted[len(sorted)-1],
	}
}

// String returns the median, the 90 % quantile and the maximum, rounded by Short, or "none" if Count is 0.
func (s Spread) String() string {
	if s.Count == 0 {
		return "none"
	}
	return fmt.Sprintf("median %v, p90 %v, at most %v", Short(s.P50), Short(s.P90), Short(s.Max))
}

// Short rounds a duration for display: to 1 ms, or to 10 µs if it is below 10 ms.
func Short(d time.Duration) time.Duration {
	if d < 10*time.Millisecond {
		return d.Round(10 * time.Microsecond)
	}
	return d.Round(time.Millisecond)
}
