package harness

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// A comeback decides whether the nodes, the roles and the kinds of operations work again after the faults. The process of a run
// asks it whether to go into overtime, and the parent asks it for the gaps, so the two cannot disagree.
type comeback struct {
	system  System
	allow   Allow // that of the system and the case
	history history
	faults  []nemesis.FaultRecord
	health  []health
	roles   []RoleInterval
}

// comeback returns the comeback of a run that has ended.
func (r *Result) comeback(s System) comeback {
	return comeback{
		system:  s,
		allow:   s.Allow.Union(r.Case.Allow),
		history: r.history(),
		faults:  r.Faults,
		health:  r.observed.Health,
		roles:   r.Roles,
	}
}

// addGaps adds the gaps for nodes, roles and kinds of operations that do not work after the faults. If they once did, that
// is a failure only if the run has seen it from the time late on.
func (c comeback) addGaps(e *exercise.Summary, late time.Duration) {
	if c.mayBeReadOnly() {
		late = never
	}
	c.addNodeGaps(e, late)
	c.addRoleGaps(e, late)
	c.addOperationGaps(e, late)
}

// fails reports whether addGaps finds a failure that is not accepted.
func (c comeback) fails(late time.Duration) bool {
	var e exercise.Summary
	c.addGaps(&e, late)
	return slices.ContainsFunc(e.Gaps, func(g exercise.Gap) bool {
		return g.Severity == exercise.Failure && !c.system.accepts(g.Text)
	})
}

// missesNode reports whether a node that must recover has not been seen to.
func (c comeback) missesNode() bool {
	if len(c.faults) == 0 || c.mayBeReadOnly() {
		return false
	}
	afterFaults := c.history.afterFaults()
	return slices.ContainsFunc(c.health, func(h health) bool {
		return !slices.Contains(c.allow.Down, h.Node) && c.isMissed(h, afterFaults)
	})
}

// mayBeReadOnly reports whether the last process of a node has had a disk that refused writes. Many stores then stay read-only
// by design, until their next start.
func (c comeback) mayBeReadOnly() bool {
	refusing := []string{"disk-full", nemesis.DiskError, nemesis.DiskReadOnly}
	return slices.ContainsFunc(c.faults, func(f nemesis.FaultRecord) bool {
		wasHit := func(h health) bool { return slices.Contains(f.Nodes, h.Node) && h.Started < f.Until }
		return slices.Contains(refusing, f.Kind) && f.NoEffect == "" && slices.ContainsFunc(c.health, wasHit)
	})
}

// addRoleGaps adds a gap for each role of System.Exclusive that a node once had, but none from System.Settle after the
// faults on. It is a failure if the run has lasted until the time late.
func (c comeback) addRoleGaps(e *exercise.Summary, late time.Duration) {
	severity := exercise.Warning
	if slices.ContainsFunc(c.health, func(h health) bool { return h.At >= late }) {
		severity = exercise.Failure
	}
	heldUntil := map[string]time.Duration{} // by role
	for _, iv := range c.roles {
		heldUntil[iv.Role] = max(heldUntil[iv.Role], iv.Until)
	}
	for _, role := range slices.Sorted(maps.Keys(c.system.Exclusive)) {
		if until, wasHeld := heldUntil[role]; wasHeld && until < c.history.healed+c.system.Settle {
			g := newGap(severity, KindVacantRole+": no node has had the role %s since %.3f s", role, until.Seconds())
			e.AddGap(g, false)
		}
	}
}

// addOperationGaps counts the clients' operations, and adds gaps for the kinds that do not succeed. The system counts as healthy once
// the faults have ended; see addGaps for late.
func (c comeback) addOperationGaps(e *exercise.Summary, late time.Duration) {
	var attempts []exercise.Attempt
	for _, o := range append(c.history.generated(), c.history.finalSuccesses()...) {
		attempts = append(attempts, exercise.Attempt{
			Kind: string(o.Kind), Succeeded: succeeded(o), Refused: !o.Done && isConditional(o), Error: o.Error,
			Healthy: o.Call >= c.history.healed, Settled: o.Call >= late,
		})
	}
	e.AddOperations(attempts, c.allow)
	for _, count := range e.Operations { // translate the lines for scenario files
		for i, g := range e.Gaps {
			if g.Accept == exercise.AcceptFailing(count.Kind) {
				e.Gaps[i].Accept = allowFailing(count.Kind)
			}
		}
	}
}

// addNodeGaps adds a gap for each node that did not recover from the faults; see addGaps for late.
func (c comeback) addNodeGaps(e *exercise.Summary, late time.Duration) {
	afterFaults := c.history.afterFaults()
	for _, h := range c.health {
		severity, symptom, mayBeLate := c.examine(h, afterFaults, late)
		if symptom == "" {
			continue
		}
		g := exercise.Gap{Severity: severity, Text: fmt.Sprintf("%s: %s %s", KindNoRecovery, h.Node, symptom), Accept: allowDown(h.Node)}
		if mayBeLate {
			g.Text += checker.SettleHint
			g.MayBeLate = true
		}
		e.AddGap(g, slices.Contains(c.allow.Down, h.Node))
	}
}

// examine returns the symptom of a node that did not recover, or "". It is a failure only if neither a slow node nor a standby
// could have it.
func (c comeback) examine(h health, afterFaults []linearizability.Op,
	late time.Duration) (_ exercise.Severity, symptom string, mayBeLate bool) {
	failsIf := func(isConclusive bool) exercise.Severity {
		if isConclusive {
			return exercise.Failure
		}
		return exercise.Warning
	}
	served := slices.ContainsFunc(afterFaults, func(o linearizability.Op) bool { return o.ServedBy == h.Node && succeeded(o) })
	if h.crashLoops() {
		isBroken := !served || h.failsAtStart() || h.At >= late || c.system.clientless // without clients, to serve means only to run
		return failsIf(isBroken), fmt.Sprintf("failed %d times in a row after the faults ended, last with: %s",
			h.Failures, h.LastError), false
	}

	isMissed := c.isMissed(h, afterFaults)
	asked := c.system.askedOf(h.Node, afterFaults)
	if isMissed && len(asked) >= c.history.clients+2 { // each client may fail once, on its connection to an earlier process
		if last := asked[len(asked)-1]; last.Call >= min(late, c.history.healed+c.system.Settle) {
			return failsIf(last.Call >= late), fmt.Sprintf("served nothing after the faults ended; %.0f s later, a %s failed with: %s",
				(last.Call - c.history.healed).Seconds(), last.Kind, last.Error), true
		}
	}

	// The clients may have turned away from the node, so its operations do not show whether it has come back.
	isDeaf := isMissed && h.ListenedBesideOthers && len(h.Listeners) == 0
	switch timeouts := c.system.lastTimeouts(h.Node, afterFaults); {
	case h.Failures > 0 && !h.Running:
		return exercise.Warning, "is down at the end, after: " + h.LastError, false
	case isDeaf:
		return failsIf(h.At >= late), fmt.Sprintf("has no listening socket %.0f s after the faults ended",
			(h.At - c.history.healed).Seconds()), true
	case h.Running && h.Listened && len(h.Listeners) == 0:
		return exercise.Warning, fmt.Sprintf("has no listening socket %v after its last start", (h.At - h.Started).Round(time.Second)), false
	case timeouts >= 2 && !served && !h.RespondsAgain:
		return exercise.Warning, fmt.Sprintf("served nothing after the faults ended, and its last %d operations timed out", timeouts), false
	}
	return exercise.Note, "", false
}

// isMissed reports whether a node that is no standby has served nothing after the faults.
func (c comeback) isMissed(h health, afterFaults []linearizability.Op) bool {
	isBack := slices.ContainsFunc(c.system.askedOf(h.Node, afterFaults), succeeded) || h.RespondsAgain
	return !isBack && c.servedBesideOthers(h.Node)
}

// askedOf returns those of ops that show whether a node works.
func (s System) askedOf(node string, ops []linearizability.Op) (asked []linearizability.Op) {
	for _, o := range ops {
		if o.ServedBy == node && s.showsService(o) {
			asked = append(asked, o)
		}
	}
	return asked
}

// showsService reports whether the outcome of an operation shows whether its node works. A node with keys of its own must take
// writes, and any node may refuse a lock.
func (s System) showsService(o linearizability.Op) bool {
	if s.separatesKeys {
		return o.Kind == linearizability.Put
	}
	return !strings.Contains(o.Error, ErrLocked.Error())
}

// servedBesideOthers reports whether a node and the others have taken turns in serving, too often and too quickly for changes of
// leaders. Such a node is no standby.
func (c comeback) servedBesideOthers(node string) bool {
	const minTurns = 5
	var own, other time.Duration // when the node last served, and when another one did
	turns := 0
	for _, o := range c.history.ops {
		switch {
		case o.Client > c.history.clients || !succeeded(o) || !c.system.showsService(o) || c.history.isPassive(o):
		case o.ServedBy != node:
			other = o.Return
		default:
			if own > 0 && other > own && o.Return-own <= c.system.operationTimeLimit() {
				turns++
			}
			own = o.Return
		}
	}
	return turns >= minTurns
}

// lastTimeouts returns how many of a node's last operations in a row have timed out.
func (s System) lastTimeouts(node string, ops []linearizability.Op) (timeouts int) {
	for _, o := range ops {
		switch {
		case o.ServedBy != node:
		case !s.timedOut(o):
			timeouts = 0
		case s.servesAround(o.Call, ops): // a timeout during an outage of all nodes says nothing about this one
			timeouts++
		}
	}
	return timeouts
}

// timedOut reports whether an operation has failed only at its timeout.
func (s System) timedOut(o linearizability.Op) bool {
	return o.Outcome != linearizability.OK && o.Return-o.Call >= s.Timeout
}

// servesAround reports whether some of ops succeeded just before a time, and some just after it.
func (s System) servesAround(at time.Duration, ops []linearizability.Op) bool {
	isNear := func(distance time.Duration) bool { return distance >= 0 && distance <= s.operationTimeLimit() }
	var before, after bool
	for _, o := range ops {
		if o.Outcome == linearizability.OK {
			before = before || isNear(at-o.Return)
			after = after || isNear(o.Call-at)
		}
	}
	return before && after
}
