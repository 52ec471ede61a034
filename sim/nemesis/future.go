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
// after the branch, but not before Earliest(duration), to let the cluster start.
func Future(r *rand.Rand, at, duration time.Duration, m Mix, limit int) Branch {
	b := Branch{At: Duration{Duration: at}, Seed: uint64(r.Uint32()), Replace: r.IntN(2) == 0}
	startup := max(Earliest(duration)-at, 0)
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
