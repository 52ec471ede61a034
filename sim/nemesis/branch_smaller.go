package nemesis

import (
	"fmt"
	"slices"
	"time"

	"tribune/sim/shrink"
)

// Unbranched returns faults that repeat the injections of a case with branches (Topology.GenerateInjections) in a case
// without any. The fault phase ends at end. The run is only similar: its random streams are not reseeded, and
// no branch cancels a triggered fault.
func Unbranched(injections []Injection, end time.Duration) []Fault {
	var faults []Fault
	listed := map[string]bool{}
	for _, s := range injections {
		switch {
		case s.Begin >= end || s.cancelled() || listed[s.ID]:
		case s.On == "":
			faults = append(faults, s.Once())
		default:
			listed[s.ID] = true
			faults = append(faults, s.Fault)
		}
	}
	return faults
}

// SmallerBranches lists reductions of the branches of a case. A reduction does not change the run before its
// branch, so those of later branches come first. A branch's removal comes before its other reductions.
func SmallerBranches(branches []Branch, duration time.Duration) []shrink.Candidate[[]Branch] {
	var all []shrink.Candidate[[]Branch]
	add := func(what string, changed []Branch) {
		if CheckBranches(changed, duration) == nil {
			all = append(all, shrink.Candidate[[]Branch]{Case: changed, What: what})
		}
	}
	for i, b := range slices.Backward(branches) {
		name := fmt.Sprintf("branch at %v", b.At)
		change := func(what string, to Branch) {
			add(fmt.Sprintf("%s in the %s", what, name), slices.Concat(branches[:i], []Branch{to}, branches[i+1:]))
		}
		add("no "+name, slices.Concat(branches[:i], branches[i+1:]))
		if i == len(branches)-1 {
			for _, rest := range shrink.Shorter(End(duration, branches)-b.At.Duration, time.Second) {
				shorter := b
				shorter.For.Duration = rest
				change(fmt.Sprintf("faults for %v", rest), shorter)
			}
		}
		reduced := b
		for _, reduced.Faults = range shrink.Without(b.Faults) {
			change(fmt.Sprintf("%d of %d faults", len(reduced.Faults), len(b.Faults)), reduced)
		}
		for _, simpler := range Simpler(b.Faults) {
			reduced.Faults = simpler.Case
			change(simpler.What, reduced)
		}
	}
	return all
}
