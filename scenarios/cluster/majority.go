package cluster

import (
	"slices"
	"strings"
	"time"

	"tribune/scenarios/cluster/liveness"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
)

// majority is a set of servers that could elect a leader, and have none.
type majority struct {
	servers  []string
	starts   int           // the sum of their numbers of processes, which changes if one restarts
	since    time.Duration // when this was first seen
	reported bool
}

// checkElection reports servers that have been able to elect a leader for too long. able is nil if there is a leader.
func (m *Monitor) checkElection(able []string) {
	w := m.cluster.World
	starts := 0
	for _, name := range able {
		starts += w.Node(name).Starts()
	}
	if able == nil || !slices.Equal(able, m.waiting.servers) || starts != m.waiting.starts {
		m.waiting = majority{servers: able, starts: starts, since: w.Now()}
		return
	}
	limit := m.electionLimit(able)
	if w.Now()-m.waiting.since > limit && !m.waiting.reported {
		m.waiting.reported = true
		invariant.LeaderOfMajority.Violate(w, "%s are a majority of the voters, run and are connected, but have had no "+
			"leader for %v", strings.Join(able, ", "), limit)
	}
}

// electionLimit returns the time that a majority has to elect a leader: that of a healed cluster, but at least enough
// for gossip to spread new addresses, and for five of the longest election timeouts.
func (m *Monitor) electionLimit(servers []string) time.Duration {
	const elections = 10 * time.Second
	c := m.cluster
	s := &c.Plan.Scenario
	needed := liveness.MoveTime + elections*time.Duration(s.Agent.RaftMultiplier)
	return max(s.Recovery.Leader.Duration, c.Clocks(servers...).Longest(needed, c.World.Now()))
}

// AbleMajority returns undisturbed voters with sound links among them that agree on who the voters are, and are a majority
// of them; nil if there is no such set. It is up to CheckInterval old.
func (m *Monitor) AbleMajority() []string {
	s := &m.cluster.Plan.Scenario
	if s.Checks.Recovery == spec.Violated || s.Agent.Encryption == spec.EncryptionExpiring {
		return nil // the servers may be apart without a fault
	}
	return m.views.able
}
