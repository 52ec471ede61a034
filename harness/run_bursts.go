package harness

import (
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
)

const (
	// burstSpread is the time within which the clients begin a burst. It is about one round trip, so their operations overlap.
	burstSpread = 200 * time.Microsecond
	// pauseGrowth limits a pause after the operations in a row, in multiples of the age of the burst. So a few operations
	// sample each time scale from a millisecond to a second after a fault.
	pauseGrowth = 6
	// sparseFactor lengthens the pauses before and after the bursts, which pays for the operations in them.
	sparseFactor = 15
	// burstsPerKey is the number of bursts for which a hot key stays the same, so that a burst reads what the last has written.
	burstsPerKey = 3
)

// pace is what determines a client's pauses in a case with bursts.
type pace struct {
	hasFailed bool // its last operation has failed
	burst     int  // the number of the burst of that operation
	inARow    int  // its operations in that burst that have hardly had a pause
}

// pause returns the time for which a client waits before its next operation.
func (r *run) pause(c *Client) time.Duration {
	random := c.Rand().Float64()
	usual := scale(0.5+random, r.load.every()) // the jitter keeps clients from running in lockstep
	untilFirst := r.system.firstBurst() - r.world.Now()
	switch {
	case !r.c.hasBursts() || r.draining:
		return usual
	case r.load.isInBursts():
		return r.pauseInBurst(&c.pace, random)
	case untilFirst > 0:
		return min(sparseFactor*usual, untilFirst+scale(random, burstSpread))
	case c.pace.hasFailed || r.load.isWaiting: // the checks of the recovery need many attempts
		return usual
	}
	return sparseFactor * usual
}

// pauseInBurst returns a client's pause during the bursts, given a random number in [0, 1). It is never zero, since operations
// that take no time would all seem concurrent.
func (r *run) pauseInBurst(p *pace, random float64) time.Duration {
	number, age := r.load.currentBurst()
	if number != p.burst {
		p.burst, p.inARow = number, 0
	}
	skewed := random * random // most pauses are short
	if !p.hasFailed && p.inARow < r.c.Bursts {
		p.inARow++
		return 1 + scale(skewed, burstSpread+r.c.Sync.Duration)
	}
	growing := scale(pauseGrowth*skewed, age+burstSpread)
	untilNext := hazard.BurstPeriod - age + scale(random, burstSpread)
	return 1 + min(growing, untilNext)
}

func scale(factor float64, d time.Duration) time.Duration { return time.Duration(factor * float64(d)) }

// isInBursts reports whether the clients work in bursts now. l may be nil.
func (l *load) isInBursts() bool {
	if l == nil || !l.run.c.hasBursts() {
		return false
	}
	return l.run.world.Now() >= l.run.system.firstBurst() && l.inFaultPhase()
}

// currentBurst returns the number of the latest burst, from 0, and the time since it began.
func (l *load) currentBurst() (number int, age time.Duration) {
	sinceFirst := l.run.world.Now() - l.run.system.firstBurst()
	return int(sinceFirst / hazard.BurstPeriod), sinceFirst % hazard.BurstPeriod
}

// hotKey returns the key that all clients use in the current burst. Half of the cases have one, for the races of a single key.
// l may be nil.
func (l *load) hotKey(keys []string) (key string, ok bool) {
	if !l.isInBursts() || sim.Stream(l.run.c.Seed, "hot key").IntN(2) == 0 {
		return "", false
	}
	number, _ := l.currentBurst()
	return inTurns(uint64(number/burstsPerKey), l.busy(keys)...), true
}

// readsAfterFailure draws whether a client's next operation in a burst must be a read. A write would hide what the fault has done.
func (c *Client) readsAfterFailure() bool {
	const writeOneIn = 8 // a program may refuse reads until it gets a write
	return c.pace.hasFailed && c.load.isInBursts() && c.Rand().IntN(writeOneIn) > 0
}
