package nemesis

import (
	"fmt"
	"slices"
	"time"
)

// successionWindow is the longest time between two hits that count as one after the other.
const successionWindow = 100 * time.Millisecond

// Reached names the states that a run reached, sorted: faults and triggers with the power of two
// below their count, triggers hit during a fault, and pairs of triggers hit soon after each other.
// Partitions differ by shape.
func Reached(passed []Passage, injected []Struck) []string {
	states := map[string]bool{}
	count := map[string]int{}
	again := func(what string) {
		count[what]++
		if n := count[what]; n&(n-1) == 0 {
			states[fmt.Sprintf("%s ×%d", what, n)] = true
		}
	}
	for _, s := range injected {
		again("fault " + s.label())
	}
	for i, p := range passed {
		again(p.Point)
		for _, s := range injected {
			if s.At <= p.At && (p.At <= s.Until || s.Until == 0) {
				states[p.Point+" during "+s.label()] = true
			}
		}
		if i > 0 && passed[i-1].Point != p.Point && p.At-passed[i-1].At <= successionWindow {
			states[passed[i-1].Point+", then "+p.Point] = true
		}
	}
	names := make([]string, 0, len(states))
	for s := range states {
		names = append(names, s)
	}
	slices.Sort(names)
	return names
}

// label returns the kind of fault, with its shape.
func (s Struck) label() string {
	if s.Shape == "" {
		return s.Kind
	}
	return s.Kind + " " + s.Shape
}
