package nemesis

import (
	"fmt"
	"slices"
	"time"

	"tribune/sim/trace"
)

// successionWindow is the longest time between two hits that count as being in quick succession.
const successionWindow = 100 * time.Millisecond

// Reached returns the sorted names of the states that a run reached:
//
//   - a fault kind or trigger occurred 1, 2, 4, 8, ... times ("elected ×2");
//   - a trigger was hit during a fault ("elected during kill");
//   - two consecutive hits, of different triggers, came in quick succession ("elected, then restored").
//
// Partitions of different shapes count as different kinds.
func Reached(hits []Hit, injected []FaultRecord) []string {
	names := []string{}
	for _, m := range Moments(hits, injected) {
		names = append(names, m.Features...)
	}
	slices.Sort(names)
	return names
}

// Moments returns the states of Reached, with the moments just after the run reached them.
func Moments(hits []Hit, injected []FaultRecord) []trace.Moment {
	var all []trace.Moment
	known := map[string]bool{}
	reach := func(at time.Duration, state string) {
		if known[state] {
			return
		}
		known[state] = true
		if at += time.Nanosecond; len(all) == 0 || all[len(all)-1].At != at {
			all = append(all, trace.Moment{At: at})
		}
		last := &all[len(all)-1]
		last.Features = append(last.Features, state)
	}
	count := map[string]int{}
	countOccurrence := func(at time.Duration, what string) {
		count[what]++
		if n := count[what]; n&(n-1) == 0 {
			reach(at, fmt.Sprintf("%s ×%d", what, n))
		}
	}
	for _, f := range injected {
		countOccurrence(f.At, "fault "+f.label())
	}
	for i, h := range hits {
		countOccurrence(h.At, h.Point)
		for _, f := range injected {
			if f.At <= h.At && (h.At <= f.Until || f.Until == 0) {
				reach(h.At, h.Point+" during "+f.label())
			}
		}
		if i > 0 && hits[i-1].Point != h.Point && h.At-hits[i-1].At <= successionWindow {
			reach(h.At, hits[i-1].Point+", then "+h.Point)
		}
	}
	return all
}

// label returns the kind of fault, with its shape.
func (s FaultRecord) label() string {
	if s.Shape == "" {
		return s.Kind
	}
	return s.Kind + " " + s.Shape
}
