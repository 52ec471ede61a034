package workload

import (
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/server"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
)

// The checks on which a health-based session depends.
const (
	serfCheck = api.SerfCheckID
	jobCheck  = "service:" + machine.Job
)

// healthValidity is the time for which a contender assumes a health-based session to be valid without a new response.
// It is less than the default lock-delay, since the contender is not notified when the session ends.
const healthValidity = 4 * time.Second

// usesHealthChecks reports whether sessions depend on health checks.
func (l *lock) usesHealthChecks() bool {
	return l.Plan.Scenario.Workload.Sessions == spec.SessionsHealth
}

// checkSessions reads the leader's state. It checks one session of each client agent and, in the fault phase, the lock.
func (l *lock) checkSessions() {
	now := l.World.Now()
	stale := api.QueryOptions{AllowStale: true}
	for _, name := range l.Plan.AgentNames() {
		request := api.SessionRequest{Node: l.Cluster.NodeName(name), QueryOptions: stale}
		resp, err := cluster.Query(l.Cluster, (*server.Server).SessionRead, request)
		ofContender := func(s api.Session) bool { return s.Name == "" } // those of residents and programs do not depend on job
		if i := slices.IndexFunc(resp.Items, ofContender); err == nil && i >= 0 {
			l.checkSessionEnd(l.Machines.ByAgent[name], resp.Items[i].ID, now)
		}
	}
	resp, err := cluster.Query(l.Cluster, (*server.Server).KVGet, api.KVRequest{Key: lockKey, QueryOptions: stale})
	if err == nil && !l.Machines.Calm {
		l.checkHandover(len(resp.Entries) > 0 && resp.Entries[0].Session != "", now)
	}
}

// checkSessionEnd reports a session that still exists although the service machine.Job has been down on its
// machine, or its agent dead, for longer than the detection takes.
func (l *lock) checkSessionEnd(m *machine.Machine, id string, now time.Duration) {
	downSince := m.Changed[machine.Job]
	detectionLimit := machine.SuspicionBound(len(l.Plan.MemberNames()))
	switch {
	case m.Stopped > 0 && now-m.Stopped > detectionLimit:
		invariant.EndOfSession.Violate(l.World, "%s died at %v, and more than %v later it has the session %s", m.Agent,
			m.Stopped, detectionLimit, id)
	case m.Stopped == 0 && !m.JobUp && downSince > 0 && now-downSince > l.Machines.Detection():
		invariant.EndOfSession.Violate(l.World,
			"the service job on %s has been down since %v, and more than %v later the session %s still exists",
			m.Agent, downSince, l.Machines.Detection(), id)
	}
}

// handoverLimit is the longest time, apart from the lock-delay, until a contender takes a free lock: it must create a
// session and acquire the lock.
const handoverLimit = 5 * time.Second

// checkHandover reports a lock that stays free although a contender could hold it.
func (l *lock) checkHandover(held bool, now time.Duration) {
	w := l.Plan.Scenario.Workload
	switch {
	case held:
		l.freeSince = 0
	case l.freeSince == 0:
		l.freeSince = now
	case now-l.freeSince > w.LockDelay.Duration+handoverLimit:
		for i, name := range l.Plan.AgentNames() {
			if i < w.Groups[spec.Contenders] && l.Machines.ByAgent[name].Healthy(now, l.Machines.Detection()+handoverLimit) {
				invariant.LockHandover.Violate(l.World,
					"the lock has been free since %v, although the contender on %s could acquire it", l.freeSince, name)
				l.freeSince = now
			}
		}
	}
}
