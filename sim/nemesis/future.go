package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"
)

// maxFutureFaults is the maximum number of faults in a branch that Future generates.
const maxFutureFaults = 3

// Before returns the branches before a moment: those on which the run up to it depends.
func Before(branches []Branch, at time.Duration) []Branch {
	return slices.DeleteFunc(slices.Clone(branches), func(b Branch) bool { return b.At.Duration >= at })
}

// Future generates a short branch that starts at the time at, within a fault phase of the given duration. Most
// branches get up to min(limit, maxFutureFaults) faults from the mix, which begin, or arm their triggers, soon
// after the branch, but not before min(earliestFault, duration/2), to let the cluster start.
func Future(r *rand.Rand, at, duration time.Duration, m Mix, limit int) Branch {
	b := Branch{At: Duration{Duration: at}, Seed: uint64(r.Uint32()), Replace: r.IntN(2) == 0}
	startup := max(min(earliestFault, duration/2)-at, 0)
	span := max(LogUniform(r, duration/10, duration/3), 2*time.Millisecond)
	b.For.Duration = min((startup + span).Truncate(time.Millisecond), duration-at)
	if len(m.Kinds) == 0 || limit <= 0 || r.IntN(5) == 0 {
		return b
	}
	for _, f := range RandomN(r, 1+r.IntN(min(limit, maxFutureFaults)), duration, m) {
		f.At.Duration, f.Every.Duration, f.Jitter.Duration = startup, 0, 0
		switch {
		case f.On != "":
			f.Nth = 1
		case r.IntN(2) == 0: // favors short delays, after which the system has changed little since the branch
			f.At.Duration += LogUniform(r, time.Millisecond, span/2)
		default: // at any time in the first half of the span
			f.At.Duration += time.Duration(r.Int64N(int64(span / 2)))
		}
		f.At.Duration = f.At.Truncate(time.Microsecond)
		f.For.Duration = min(f.For.Duration, LogUniform(r, span/20, span))
		b.Faults = append(b.Faults, f)
	}
	return b
}

// ShortFuture generates a branch of a few seconds with up to min(limit, 2) faults from the mix. The first one strikes
// at once or soon, and usually the given node, if that is not "". The second one follows, or waits for a trigger.
func ShortFuture(r *rand.Rand, at, duration time.Duration, node string, m Mix, limit int) Branch {
	b := Branch{At: Duration{Duration: at}, Seed: uint64(r.Uint32()), Replace: r.IntN(2) == 0}
	startup := max(min(earliestFault, duration/2)-at, 0)
	span := LogUniform(r, 2*time.Second, 10*time.Second)
	b.For.Duration = min((startup + span).Truncate(time.Millisecond), duration-at)
	if len(m.Kinds) == 0 || limit <= 0 {
		return b
	}
	for i, f := range RandomN(r, 1+r.IntN(min(limit, 2)), duration, m) {
		f.At.Duration, f.Every.Duration, f.Jitter.Duration = startup, 0, 0
		f.For.Duration = min(f.For.Duration, LogUniform(r, span/20, span))
		switch {
		case i > 0 && f.On != "":
			f.Nth = 1
		case i > 0:
			f.At.Duration += time.Duration(r.Int64N(int64(span / 2)))
		default:
			if f.Aim = (Aim{}); f.Target == here || f.Target == peer {
				f.Target = "random"
			}
			if f.Target != "" && node != "" && r.IntN(4) > 0 {
				f.Target = node
			}
			if r.IntN(3) > 0 {
				f.At.Duration += LogUniform(r, 100*time.Microsecond, time.Second)
			}
		}
		f.At.Duration = f.At.Truncate(time.Microsecond)
		b.Faults = append(b.Faults, f)
	}
	return b
}
