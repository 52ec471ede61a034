package hazard

import (
	"cmp"
	"math/rand/v2"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// A Kind is a hazard that consists of faults. Its text names its random stream, and so must not change.
//
// A new one needs a constant, a row in Generator.table, and a Hazard by which users exclude it. That goes into Hazards and
// newFaultGenerator, in harness/search_hazards.go.
type Kind string

// The hazards; package harness describes them.
const (
	FileCrashes     Kind = "file crashes"
	GoalCrashes     Kind = "goal crashes"
	LongOutages     Kind = "long outages"
	ClientFaults    Kind = "client faults"
	SidecarFaults   Kind = "sidecar faults"
	OperatorActions Kind = "operator actions"
)

// A row says how a hazard is generated.
type row struct {
	kind Kind
	// count is the minimum and the maximum in a case, unless Bounds has others. With a minimum of 0, half of the cases have none.
	count [2]int
	// atFixedTimes is set if the faults have no trigger.
	atFixedTimes bool
	// generate returns the faults for n occurrences of the hazard.
	generate func(r *rand.Rand, n int) []nemesis.Fault
	// matches recognizes the faults, so that variations keep to Bounds. It is nil if users cannot limit their number.
	matches func(nemesis.Fault) bool
}

// table returns the hazards, in the order in which a case lists their faults.
func (g Generator) table() []row {
	outages := [2]int{0, 1}
	if g.System.hasCluster() { // no other fault is long enough to end a session by its TTL
		outages[0] = 1
	}
	return []row{
		{kind: FileCrashes, count: [2]int{0, 6}, generate: several(g.fileCrash), matches: IsFileCrash},
		{kind: GoalCrashes, count: [2]int{0, 3}, generate: several(g.goalCrash), matches: g.System.isGoalCrash},
		{kind: LongOutages, count: outages, atFixedTimes: true, generate: several(g.outage)},
		{kind: ClientFaults, count: [2]int{0, 2}, atFixedTimes: true, generate: several(g.clientFault), matches: IsClientFault},
		{kind: SidecarFaults, count: [2]int{0, 2}, atFixedTimes: true, generate: several(g.sidecarFault), matches: g.System.isSidecarFault},
		{kind: OperatorActions, count: [2]int{0, 3}, generate: g.actions, matches: g.System.isAction},
	}
}

// hazards returns the faults of the case with the given number that make up its hazards.
func (g Generator) hazards(number uint64) (all []nemesis.Fault) {
	for _, h := range g.table() {
		isPossible := !h.atFixedTimes || g.System.allowsFixedTimes()
		if !isPossible || !g.Bounds.includes(h.kind) {
			continue
		}
		r := sim.Stream(number, "draw "+string(h.kind))
		count := cmp.Or(g.Bounds.Hazards[h.kind].Count, h.count)
		n := nemesis.Uniform(r, count[0], count[1])
		all = append(all, h.generate(r, n)...)
	}
	return g.Effective(all)
}

// several returns a function that calls generate n times. It leaves out the faults for which that reports false, since the system
// lacks their kind, trigger or target.
func several(generate func(*rand.Rand) (nemesis.Fault, bool)) func(r *rand.Rand, n int) []nemesis.Fault {
	return func(r *rand.Rand, n int) (faults []nemesis.Fault) {
		for range n {
			if f, ok := generate(r); ok {
				faults = append(faults, f)
			}
		}
		return faults
	}
}
