package harness

import (
	"cmp"
	"math"
	"slices"
	"time"

	"tribune/sim/exercise"
	"tribune/sim/nemesis"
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
		soFar := Result{
			Case: r.c, Healed: healed, History: r.result.History, Faults: r.nemesis.Log(),
			health: r.result.Health, details: r.result.Details,
		}
		for _, iv := range r.roles.intervals {
			iv.Until = cmp.Or(iv.Until, r.world.Now())
			soFar.Roles = append(soFar.Roles, iv)
		}
		if soFar.failsComeback(r.system, never) { // no time would help
			return
		}
		if soFar.stalled() { // only a load excuses that
			needs = waited < r.c.catchUpTime()
			return
		}
		recently := healed + r.system.Settle/2
		isLacking := soFar.failsComeback(r.system, recently)
		// Clients that change nodes may not have asked a node yet, but will. Others never return to a node that they have left.
		isUnseen := r.result.ChoosesNodes && soFar.missesNode(r.system)
		needs = isLacking || isUnseen
	})
	return needs
}

// failsComeback reports whether checkComeback finds a failure that is not accepted.
func (r Result) failsComeback(s System, late time.Duration) bool {
	r.checkComeback(s, late)
	return slices.ContainsFunc(r.Exercised.Gaps, func(g exercise.Gap) bool { return g.Severity == exercise.Failure && !s.accepts(g.Text) })
}

// missesNode reports whether a node that must recover has not been seen to.
func (r *Result) missesNode(s System) bool {
	if len(r.Faults) == 0 || r.mayBeReadOnly() {
		return false
	}
	afterFaults := r.opsAfterFaults()
	mayStayDown := s.Allow.Union(r.Case.Allow).Down
	return slices.ContainsFunc(r.health, func(h health) bool {
		return !slices.Contains(mayStayDown, h.Node) && r.isMissed(s, h, afterFaults)
	})
}

// checkComeback adds the gaps for nodes, roles and kinds of operations that do not work after the faults. If they once did, that
// is a failure only if the run has seen it from the time late on.
func (r *Result) checkComeback(s System, late time.Duration) {
	if r.mayBeReadOnly() {
		late = never
	}
	allow := s.Allow.Union(r.Case.Allow)
	r.checkRecovery(s, allow, late)
	r.checkVacantRoles(s, late)
	r.checkOperations(allow, late)
}

// mayBeReadOnly reports whether the last process of a node has had a disk that refused writes. Many stores then stay read-only
// by design, until their next start.
func (r *Result) mayBeReadOnly() bool {
	refusing := []string{"disk-full", nemesis.DiskError, nemesis.DiskReadOnly}
	return slices.ContainsFunc(r.Faults, func(f nemesis.FaultRecord) bool {
		wasHit := func(h health) bool { return slices.Contains(f.Nodes, h.Node) && h.Started < f.Until }
		return slices.Contains(refusing, f.Kind) && f.NoEffect == "" && slices.ContainsFunc(r.health, wasHit)
	})
}
