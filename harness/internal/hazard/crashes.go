package hazard

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// IsCrash reports whether a fault kills a process, or cuts the power.
func IsCrash(f nemesis.Fault) bool { return f.Kind == "kill" || f.Kind == "power" }

// IsFileCrash reports whether a fault waits for an operation on a file, as the FileCrashes do.
func IsFileCrash(f nemesis.Fault) bool { return f.On != "" && f.File != "" }

// IsFileTrigger reports whether a trigger is an operation on the files that a fault names.
func IsFileTrigger(t nemesis.Trigger) bool { return t.Disk.Op != "" && t.Takes == "file!" }

// fileCrash returns a crash at an operation on any file. It chooses the kind of operation first, so that the many writes
// to a log do not hide a rare rename.
func (g Generator) fileCrash(r *rand.Rand) (nemesis.Fault, bool) {
	var triggers []nemesis.Trigger
	for _, t := range g.System.Faults.Triggers {
		switch {
		case !IsFileTrigger(t):
		case t.Disk.Op == "rename" || t.Disk.Op == "remove": // they take no time, so a crash at a fixed time misses them
			triggers = append(triggers, t, t)
		default:
			triggers = append(triggers, t)
		}
	}
	f, ok := g.once(r, "kill", "power")
	if !ok || len(triggers) == 0 {
		return f, false
	}
	f.On, f.File = triggers[r.IntN(len(triggers))].Name, "*"
	f.Nth = 1 + r.IntN(4)
	f.Times = 1 + r.IntN(2)
	f.For.Duration = min(f.For.Duration, g.End/20) // leaves time for the other crashes
	if r.IntN(4) == 0 {                            // the window may open just after the operation, in memory
		f.After.Duration = nemesis.LogUniform(r, 10*time.Microsecond, 10*time.Millisecond).Round(time.Microsecond)
	}
	g.targetTrigger(&f)
	return f, true
}

// firstFileCrash returns a crash at the first operation of a kind, such as the first rename.
func (g Generator) firstFileCrash(r *rand.Rand) (nemesis.Fault, bool) {
	f, ok := g.fileCrash(r)
	f.Nth = 1
	return f, ok
}

// crashSeries returns kills and power failures at many different operations on files, with short outages.
func (g Generator) crashSeries(r *rand.Rand) (series []nemesis.Fault) {
	const crashes = 30
	if !g.System.hasTrigger(nemesis.FileCall) {
		return nil
	}
	for _, kind := range []string{"kill", "power"} {
		f, ok := g.once(r, kind)
		if !ok {
			continue
		}
		f.On, f.Times = nemesis.FileCall, crashes
		f.For.Duration = max(f.For.Duration/crashes, time.Millisecond).Round(time.Millisecond)
		g.targetTrigger(&f)
		series = append(series, f)
	}
	return series
}

// IsCrashSeries reports whether a fault crashes a node at many different operations on files.
func IsCrashSeries(f nemesis.Fault) bool { return f.On == nemesis.FileCall }

// goalCrash returns a crash soon after a node has reached a goal. Goals name the program's delicate phases, which few of the
// ordinary faults meet: these choose among all kinds and all triggers.
func (g Generator) goalCrash(r *rand.Rand) (nemesis.Fault, bool) {
	goals := g.System.Goals
	f, ok := g.periodic(r, "kill", "power")
	if !ok || len(goals) == 0 {
		return f, false
	}
	aimAtGoal(r, &f, goals)
	f.For.Duration = min(f.For.Duration, g.End/20) // leaves time for the other crashes
	g.targetTrigger(&f)
	return f, true
}

// aimAtGoal makes a fault wait for one of the goals, several times.
func aimAtGoal(r *rand.Rand, f *nemesis.Fault, goals []string) {
	f.Every, f.Jitter = nemesis.Duration{}, nemesis.Duration{}
	f.On = pick(r, goals...)
	f.Times = 1 + r.IntN(6)
	f.After.Duration = nemesis.LogUniform(r, 100*time.Microsecond, 200*time.Millisecond).Round(time.Microsecond)
}

func (s System) isGoalCrash(f nemesis.Fault) bool {
	return IsCrash(f) && slices.Contains(s.Goals, f.On)
}
