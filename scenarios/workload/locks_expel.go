package workload

import (
	"context"
	"slices"
	"time"

	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
)

// expel destroys the session of the lock's last holder, as an operator.
func (c *contender) expel(ctx context.Context, session string) error {
	l := c.lock
	call := l.World.Now()
	aliveUntil := l.earliestEnd(session) // in the future only for a session with a TTL
	if err := c.destroySession(ctx, session); err != nil {
		return err
	}
	tookLock := aliveUntil > l.World.Now() && !l.released[session]
	firewall, found := l.firewallOfDeposedLeader()
	if tookLock && found && firewall.At < call {
		l.checkSkippedTimeout(session, firewall)
	}
	return nil
}

// firewallOfDeposedLeader returns the fault that refuses the connections to a server which still leads beside its successor.
// It finds none if anything else may have caused the election, or shortened its timeout.
func (l *lock) firewallOfDeposedLeader() (firewall nemesis.FaultRecord, found bool) {
	if s := l.Plan.Scenario; s.Agent.Mixed || !base.HasTimingGuarantees(s) {
		return firewall, false
	}
	var recent []nemesis.FaultRecord
	for _, f := range l.FaultLog().Faults {
		if f.Kind != "expel" && base.LastedUntil(f, l.World.Now()-l.electionTimeout()) {
			recent = append(recent, f)
		}
	}
	if len(recent) != 1 || recent[0].Kind != "reject" {
		return firewall, false
	}
	return recent[0], slices.ContainsFunc(recent[0].Nodes, l.leadsBesideSuccessor)
}

func (l *lock) leadsBesideSuccessor(name string) bool {
	a := l.Cluster.Agent(name)
	if a == nil || a.Server() == nil || !slices.Contains(l.Plan.ServerNames(), name) {
		return false
	}
	return a.Server().Raft().IsLeader() && name != l.Cluster.Leader()
}

func (l *lock) electionTimeout() time.Duration {
	return time.Duration(l.Plan.Scenario.Agent.RaftMultiplier) * time.Second
}

// checkSkippedTimeout reports a session that has just lost the lock, if a silent leader would not have been replaced yet.
func (l *lock) checkSkippedTimeout(session string, firewall nemesis.FaultRecord) {
	if elapsed := l.World.Now() - firewall.At; elapsed < l.Plan.Scenario.Earliest(l.electionTimeout()) {
		invariant.SkippedTimeout.Violate(l.World,
			"the session %s lost the lock %v after a firewall began to refuse the leader's connections, want at least %v",
			session, elapsed, l.electionTimeout())
	}
}
