package tour

import (
	"slices"

	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
)

// The tour visits at most this many agents of a datacenter, since some stops have quadratic cost.
const (
	maxServers      = 7
	maxClientAgents = 4
)

// A datacenter holds the agents that the tour visits there, and the objects that stay in place between the laps.
type datacenter struct {
	name         string
	servers      []string // all of them
	clientAgents []string // the visited ones
	agents       []string // the visited servers, and then clientAgents
	firstLeader  incumbent

	watchers []*watcher
	watched  string                    // the mark that they must see
	holders  map[string]holder         // by agent
	listed   map[string]map[string]int // by agent and ID of an event: the process that first listed it

	quietAnswer string  // see sameAnswers
	keeper      *keeper // see renewals

	hasAliases, hasRegistrations, hasQuery, hasAuthMethod bool
}

func newDatacenters(c *cluster.Cluster) (all []*datacenter) {
	s := c.Plan.Scenario
	for i := range max(len(s.Datacenters), 1) {
		dc := &datacenter{
			name: spec.DatacenterName(i), servers: s.ServersOf(i),
			holders: map[string]holder{}, listed: map[string]map[string]int{},
		}
		if i == 0 {
			dc.clientAgents = lastOf(c.Plan.AgentNames(), maxClientAgents) // the last one may lack acl.enabled
		}
		dc.agents = slices.Concat(lastOf(dc.servers, maxServers), dc.clientAgents)
		dc.firstLeader, _ = leaderOf(c, dc)
		all = append(all, dc)
	}
	return all
}

// lastOf returns the last n names, or all if there are fewer.
func lastOf(names []string, n int) []string { return names[max(len(names)-n, 0):] }

// without returns the names that are not excluded.
func without(names []string, excluded ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(excluded, name) })
}

// first and last return two different agents, if the datacenter has several. The last is a client agent, if it has any.
func (dc *datacenter) first() string { return dc.agents[0] }
func (dc *datacenter) last() string  { return dc.agents[len(dc.agents)-1] }

// next returns the agent that follows another, in a circle.
func (dc *datacenter) next(agent string) string {
	return dc.agents[(slices.Index(dc.agents, agent)+1)%len(dc.agents)]
}

// An incumbent is a process of an agent in one role.
type incumbent struct {
	agent   string
	process int // see sim.Node.Starts
	leads   bool
}

// leaderOf returns the leader of a datacenter and its term, or zero values.
func leaderOf(c *cluster.Cluster, dc *datacenter) (leader incumbent, term uint64) {
	for _, server := range dc.servers {
		a, node := c.Process(server), c.World.Node(server)
		if a == nil || node.Paused() {
			continue
		}
		if status := a.Raft().Status(); status.Leader && status.Term > term {
			leader = incumbent{server, node.Starts(), true}
			term = status.Term
		}
	}
	return leader, term
}
