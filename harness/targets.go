package harness

import (
	"maps"
	"slices"
	"strings"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// defaultTargets returns the default of Faults.Targets.
func (s System) defaultTargets() []string {
	targets := []string{"random", "random", "majority"}
	return append(targets, slices.Sorted(maps.Keys(s.Roles))...)
}

// namedTargets returns the nodes and roles in Faults.Targets, or nil if a target such as "random" can be any node.
func (s System) namedTargets() (names []string) {
	for _, target := range s.Faults.Targets {
		for entry := range strings.SplitSeq(target, ",") {
			entry = strings.TrimSpace(entry)
			if !s.isNodeOrRole(entry) {
				return nil
			}
			names = append(names, entry)
		}
	}
	return names
}

// confine keeps a generated fault within Faults.Targets. The generators choose some targets on their own, such as the
// node at which a trigger fires, which may be a store that the test spares. A fault of the network is left alone:
// it always involves other nodes.
func (s System) confine(f nemesis.Fault) nemesis.Fault {
	names := s.namedTargets()
	isOfNetwork := s.topology().ClassOf(f.Kind) == "network"
	followsAction := f.On == nemesis.ActionTrigger().Name // whose target is confined itself
	if len(names) == 0 || isOfNetwork || followsAction {
		return f
	}
	name := pick(sim.Stream(uint64(f.At.Duration), "confine"), names...) // the time is random
	switch {
	case f.Target == "here" && f.Of == "":
		f.Of = name
	case f.Target == "peer" || f.Target == "random":
		f.Target = name
	}
	return f
}
