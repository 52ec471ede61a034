package hazard

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// ForLoad returns the faults of a case with a costly load: crashes that wait for what the program does, and few others. Those
// would keep it from getting far, and restart its timers.
func (g Generator) ForLoad(number uint64) []nemesis.Fault {
	r, mix := sim.Stream(number, "faults of a load"), g.System.Faults
	if g.System.VariesPercent {
		mix.Percent /= 10
	}
	faults := slices.DeleteFunc(nemesis.Random(r, g.End, mix), IsClockJump)
	add := func(n int, generate func(*rand.Rand) (nemesis.Fault, bool)) {
		faults = append(faults, several(generate)(r, n)...)
	}
	if g.Bounds.includes(GoalCrashes) {
		add(cmp.Or(g.Bounds.most(GoalCrashes), 1), g.goalCrash)
	}
	switch {
	case !g.Bounds.includes(FileCrashes):
	case g.Bounds.most(FileCrashes) > 0: // the bounds count each crash, and so leave no room for a series
		add(g.Bounds.most(FileCrashes), g.fileCrash)
	default:
		add(3, g.firstFileCrash)
		faults = append(faults, g.crashSeries(r)...)
	}
	faults = WithTriggersFrom(faults, nemesis.Earliest(g.End)) // the first compaction may be the only one

	// Of the other hazards, the case has only what the bounds demand.
	if g.System.allowsFixedTimes() {
		add(g.Bounds.least(ClientFaults), g.clientFault)
		add(g.Bounds.least(SidecarFaults), g.sidecarFault)
	}
	if least := g.Bounds.least(OperatorActions); least > 0 {
		n := nemesis.Uniform(r, least, least) // without this draw, the cases would differ from those of earlier releases
		faults = append(faults, g.actions(r, n)...)
	}
	return g.Effective(faults)
}

// WithTriggersFrom makes the faults with a trigger wait for it from a given time on.
func WithTriggersFrom(faults []nemesis.Fault, at time.Duration) []nemesis.Fault {
	for i := range faults {
		if faults[i].On != "" {
			faults[i].At.Duration = at
		}
	}
	return faults
}

// LastRestart returns a restart near the end of the fault phase, after which the nodes go on with what they have saved of a load.
func (g Generator) LastRestart(r *rand.Rand) []nemesis.Fault {
	if !g.AllowsPlans() {
		return nil
	}
	at := (g.End * 9 / 10).Round(time.Millisecond)
	if together := g.restartTogether(at, restartKinds(r)); together != nil {
		return together
	}
	nodes := g.System.hittableNodes()
	step := ((g.End - at) / time.Duration(max(len(nodes), 1))).Round(time.Millisecond)
	return g.inTurn(nodes, turnTimes{at: at, length: min(briefOutage, step/2), step: step}, restartKinds(r)...)
}

// IsClockJump reports whether a fault could end the lifetime of old data by design.
func IsClockJump(f nemesis.Fault) bool { return f.Kind == "clock-jump" }
