package harness

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// forLoad returns the faults of a case with a costly load: crashes that wait for what the program does, and few others. Those
// would keep it from getting far, and restart its timers.
func (g faultGenerator) forLoad(number uint64) []nemesis.Fault {
	r, mix := sim.Stream(number, "faults of a load"), g.system.Faults
	if g.system.variesPercent {
		mix.Percent /= 10
	}
	faults := slices.DeleteFunc(nemesis.Random(r, g.end, mix), isClockJump)
	add := func(n int, generate func(*rand.Rand) (nemesis.Fault, bool)) {
		for range n {
			if f, ok := generate(r); ok {
				faults = append(faults, f)
			}
		}
	}
	if g.bounds.includes(GoalCrashes) {
		add(cmp.Or(g.bounds.GoalCrashes[1], 1), g.goalCrash)
	}
	switch {
	case !g.bounds.includes(FileCrashes):
	case g.bounds.FileCrashes[1] > 0: // the bounds count each crash, and so leave no room for a series
		add(g.bounds.FileCrashes[1], g.fileCrash)
	default:
		add(3, g.firstFileCrash)
		faults = append(faults, g.crashSeries(r)...)
	}
	faults = withTriggersFrom(faults, g.earliest()) // the first compaction may be the only one

	// Of the other hazards, the case has only what the bounds demand.
	if g.system.Faults.Triggered < 100 {
		add(g.bounds.ClientFaults[0], g.clientFault)
		add(g.bounds.SidecarFaults[0], g.sidecarFault)
	}
	if least := g.bounds.Actions[0]; least > 0 {
		faults = append(faults, g.actions(r, [2]int{least, least})...)
	}
	return g.effective(faults)
}

// earliest returns the time before which no generated fault begins. That spares the first start: bbolt and goleveldb do not
// survive a crash in it, which would hide every other finding.
func (g faultGenerator) earliest() time.Duration { return min(5*time.Second, g.end/2) }

// withTriggersFrom makes the faults with a trigger wait for it from a given time on.
func withTriggersFrom(faults []nemesis.Fault, at time.Duration) []nemesis.Fault {
	for i := range faults {
		if faults[i].On != "" {
			faults[i].At.Duration = at
		}
	}
	return faults
}

// firstFileCrash returns a crash at the first operation of a kind, such as the first rename.
func (g faultGenerator) firstFileCrash(r *rand.Rand) (nemesis.Fault, bool) {
	f, ok := g.fileCrash(r)
	f.Nth = 1
	return f, ok
}

// crashSeries returns kills and power failures at many different operations on files, with short outages.
func (g faultGenerator) crashSeries(r *rand.Rand) (series []nemesis.Fault) {
	const crashes = 30
	isFileCall := func(t nemesis.Trigger) bool { return t.Name == nemesis.FileCall }
	if !slices.ContainsFunc(g.system.Faults.Triggers, isFileCall) {
		return nil
	}
	for _, kind := range []string{"kill", "power"} {
		f, ok := g.periodic(r, kind)
		if !ok {
			continue
		}
		f.Every, f.Jitter = nemesis.Duration{}, nemesis.Duration{}
		f.On, f.Times = nemesis.FileCall, crashes
		f.For.Duration = max(f.For.Duration/crashes, time.Millisecond).Round(time.Millisecond)
		g.targetTrigger(&f)
		series = append(series, f)
	}
	return series
}

func isCrashSeries(f nemesis.Fault) bool { return f.On == nemesis.FileCall }

// lastRestart returns a restart near the end of the fault phase, after which the nodes go on with what they have saved of a load.
func (g faultGenerator) lastRestart(r *rand.Rand) []nemesis.Fault {
	if !g.allowsPlans() {
		return nil
	}
	at := (g.end * 9 / 10).Round(time.Millisecond)
	if together := g.restartTogether(at, restartKinds(r)); together != nil {
		return together
	}
	nodes := g.system.hittableNodes()
	step := ((g.end - at) / time.Duration(max(len(nodes), 1))).Round(time.Millisecond)
	return g.inTurn(nodes, turnTimes{at: at, length: min(briefOutage, step/2), step: step}, restartKinds(r)...)
}
