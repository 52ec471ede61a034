package harness

import (
	"cmp"
	"math"
	"time"
)

// After Settle, a system may work only in part: a node, a role or a kind of operation has yet to come back. To fail the run at
// once would fail a backoff or a lease in those cases whose last fault happens to end late. So the clients go on for the
// overtime, and only what is still missing in its second half fails the run.

// never is later than the end of any run.
const never time.Duration = math.MaxInt64

// usualOvertime is the overtime of a case without a load.
const usualOvertime = time.Minute

// overtime returns the longest time for which the run of a case waits beyond Settle.
func (s System) overtime(c Case) time.Duration {
	if s.Strict {
		return c.catchUpTime()
	}
	return usualOvertime + c.catchUpTime()
}

// awaitComeback lets the clients go on for the overtime, as long as the verdict depends on it.
func (r *run) awaitComeback(healed time.Duration) {
	const looksPerMinute = 12 // each look at the history is costly, so they become rarer after that minute
	begin := r.world.Now()
	for waited := time.Duration(0); waited < r.system.overtime(r.c); waited = r.world.Now() - begin {
		if !r.needsOvertime(healed, waited) {
			break
		}
		r.load.isWaiting = waited >= usualOvertime
		time.Sleep(max(waited, usualOvertime) / looksPerMinute)
	}
	r.load.isWaiting = false
}

// needsOvertime reports whether something has yet to come back, and the run would otherwise pass. It changes nothing in the world.
func (r *run) needsOvertime(healed, waited time.Duration) (needs bool) {
	r.world.OutOfBand(func() {
		r.inspectNodes()
		soFar := r.comebackSoFar(healed)
		if soFar.fails(never) { // no time would help
			return
		}
		if soFar.history.stalled() { // only a load excuses that
			needs = waited < r.c.catchUpTime()
			return
		}
		recently := healed + r.system.Settle/2
		isLacking := soFar.fails(recently)
		// Clients that change nodes may not have asked a node yet, but will. Others never return to a node that they have left.
		isUnseen := r.result.ChoosesNodes && soFar.missesNode()
		needs = isLacking || isUnseen
	})
	return needs
}

// comebackSoFar returns the comeback as it would be if the run ended now.
func (r *run) comebackSoFar(healed time.Duration) comeback {
	c := comeback{
		system:  r.system,
		allow:   r.system.Allow.Union(r.c.Allow),
		history: history{ops: r.result.History, clients: r.c.Clients, healed: healed, isTyped: len(r.result.Details) > 0},
		faults:  r.nemesis.Log(),
		health:  r.result.Health,
	}
	for _, iv := range r.roles.intervals {
		iv.Until = cmp.Or(iv.Until, r.world.Now())
		c.roles = append(c.roles, iv)
	}
	return c
}
