package workload

import (
	"time"

	"tribune/impl/api"
	"tribune/impl/server"
	"tribune/scenarios/cluster"
	"tribune/scenarios/machine"
	"tribune/scenarios/spec"
)

// The checks on which a session on health depends.
const (
	serfCheck = api.SerfCheckID
	jobCheck  = "service:" + machine.Job
)

// healthTrust is the time for which a contender believes in a session on health without a new response:
// less than the lock-delay, since nothing tells it that the session has ended.
const healthTrust = 4 * time.Second

// onHealth reports whether sessions depend on health checks.
func (l *lock) onHealth() bool { return l.Plan.Scenario.Workload.Sessions == spec.SessionsHealth }

// checkSessions checks the sessions and the lock in the leader's state.
func (l *lock) checkSessions() {
	now := l.World.Now()
	stale := api.QueryOptions{AllowStale: true}
	for _, name := range l.Plan.AgentNames() {
		resp, err := cluster.Ask(l.Cluster, (*server.Server).SessionRead, api.SessionRequest{Node: name, QueryOptions: stale})
		if err == nil && len(resp.Items) > 0 {
			l.sessionInTime(l.machines.ByAgent[name], resp.Items[0].ID, now)
		}
	}
	resp, err := cluster.Ask(l.Cluster, (*server.Server).KVGet, api.KVRequest{Key: lockKey, QueryOptions: stale})
	if err == nil && !l.machines.Calm {
		l.handedOn(len(resp.Entries) > 0 && resp.Entries[0].Session != "", now)
	}
}

// sessionInTime reports a session that still exists although its job has been down, or its agent dead,
// for longer than the detection takes.
func (l *lock) sessionInTime(m *machine.Machine, id string, now time.Duration) {
	down := m.Changed[machine.Job]
	dead := machine.SuspicionBound(len(l.Plan.MemberNames()))
	switch {
	case m.Stopped > 0 && now-m.Stopped > dead:
		l.World.Violate("end of a session", "%s died at %v, and more than %v later it has the session %s", m.Agent,
			m.Stopped, dead, id)
	case m.Stopped == 0 && !m.JobUp && down > 0 && now-down > machine.Detection:
		l.World.Violate("end of a session", "the job of %s is down since %v, and more than %v later there is the session %s",
			m.Agent, down, machine.Detection, id)
	}
}

// handOver is the longest time, apart from the lock-delay, until a contender takes a free lock: it makes
// a session, and tries.
const handOver = 5 * time.Second

// handedOn reports a lock that stays free although a contender could hold it.
func (l *lock) handedOn(held bool, now time.Duration) {
	w := l.Plan.Scenario.Workload
	switch {
	case held:
		l.free = 0
	case l.free == 0:
		l.free = now
	case now-l.free > w.LockDelay.Duration+handOver:
		for i, name := range l.Plan.AgentNames() {
			if i < w.Groups[spec.Contenders] && l.machines.ByAgent[name].Well(now, machine.Detection+handOver) {
				l.World.Violate("lock handed on", "it is free since %v, and %s could have it", l.free, name)
				l.free = now
			}
		}
	}
}
