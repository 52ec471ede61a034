package cluster

import (
	"slices"
	"strings"
	"time"

	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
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
	limit := electionLimit(&m.cluster.Plan.Scenario)
	if w.Now()-m.waiting.since > limit && !m.waiting.reported {
		m.waiting.reported = true
		invariant.LeaderOfMajority.Violate(w, "%s are a majority of the voters, run and are connected, but have had no "+
			"leader for %v", strings.Join(able, ", "), limit)
	}
}

// electionLimit returns the time that a majority has to elect a leader: that of a healed cluster, but at least enough
// for gossip to spread new addresses, and for five of the longest election timeouts.
func electionLimit(s *spec.Scenario) time.Duration {
	const gossip, elections = 20 * time.Second, 10 * time.Second
	return max(s.Recovery.Leader.Duration, s.Latest(gossip+elections*time.Duration(s.Agent.RaftMultiplier)))
}

// AbleMajority returns undisturbed voters that agree on who the voters are, and are a majority of them; nil if there
// is no such set.
func (m *Monitor) AbleMajority() []string {
	c := m.cluster
	s := &c.Plan.Scenario
	if s.Checks.Recovery == spec.Violated || c.hasExtraServer() {
		return nil
	}
	if s.Agent.Encryption != "" {
		return nil // keys and certificates can separate servers without a fault
	}
	log := c.Nemesis.Log()
	var able []string
	byGroup := map[string][]string{}
	for _, name := range m.servers {
		a := c.processes[name]
		if a == nil || slices.ContainsFunc(log, func(f nemesis.FaultRecord) bool { return disturbs(f, name) }) {
			continue
		}
		ids := voters(a.Raft())
		if a.Raft().Closed() || !slices.Contains(ids, a.Raft().Status().ID) {
			continue
		}
		group := strings.Join(ids, " ")
		byGroup[group] = append(byGroup[group], name)
		if len(byGroup[group]) > len(ids)/2 {
			able = byGroup[group]
		}
	}
	return able
}

// disturbs reports whether a fault may now keep a running server from taking part in an election.
func disturbs(f nemesis.FaultRecord, server string) bool {
	switch {
	case f.Until != 0:
		return false
	case f.Effects.Any(nemesis.DisturbsNetwork) && f.Shape != "isolate":
		return true // it may affect any link
	}
	const disturbing = nemesis.DisturbsNetwork | nemesis.DelaysTimers | nemesis.ShutsDown
	return f.Effects.Any(disturbing) && slices.Contains(f.Nodes, server)
}
