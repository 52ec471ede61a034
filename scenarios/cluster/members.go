package cluster

import (
	"fmt"
	"slices"
	"time"

	"tribune/impl/gossip"
	"tribune/scenarios/cluster/release"
	"tribune/scenarios/spec"
)

// members compares the running agents with those that gossip reports as alive.
type members struct {
	cluster      *Cluster
	suspectedAt  map[string]time.Duration // when each member last seemed dead; see Monitor.Suspected
	lastMismatch string                   // the last agent that did not see a member as alive; see agree
}

func newMembers(c *Cluster) *members {
	return &members{cluster: c, suspectedAt: map[string]time.Duration{}}
}

// poll records suspicions, if the scenario has renamers, which may take the names of dead members.
func (m *members) poll() {
	c := m.cluster
	if c.Plan.Scenario.Workload.Groups[spec.Renamers] == 0 {
		return
	}
	for _, server := range c.Plan.ServerNames() {
		a := c.processes[server]
		if a == nil || c.World.Node(server).Paused() {
			continue
		}
		seen := statuses(a)
		for _, name := range c.Plan.MemberNames() {
			if status, known := seen[name]; known && status != gossip.StatusAlive {
				m.suspectedAt[name] = c.World.Now()
			}
		}
	}
}

// suspicionPeriod is the time for which a member counts as suspected after the last sign of its death.
const suspicionPeriod = 10 * time.Second

func (m *members) suspected(name string) bool {
	at, ok := m.suspectedAt[name]
	return ok && m.cluster.World.Now()-at <= suspicionPeriod
}

// statuses returns the gossip status of each member, as an agent sees it.
func statuses(a release.Agent) map[string]int {
	all := map[string]int{}
	for _, m := range a.Members() {
		all[m.Name] = m.Status
	}
	return all
}

// agree reports whether the named agents run and see each other as alive, and if not, why. The agent that disagreed
// last time is queried first, since querying all agents of a large cluster is slow.
func (m *members) agree(names []string) (bool, string) {
	if slices.Contains(names, m.lastMismatch) {
		names = append([]string{m.lastMismatch}, names...)
	}
	nodeNames := m.cluster.NodeNames(names)
	for _, name := range names {
		a := m.cluster.processes[name]
		if a == nil {
			return false, name + " is not running"
		}
		if reason := notAlive(name, nodeNames, statuses(a)); reason != "" {
			m.lastMismatch = name
			return false, reason
		}
	}
	return true, ""
}

// notAlive describes a member that an agent does not see as alive, or returns "".
func notAlive(name string, members []string, seen map[string]int) string {
	for _, other := range members {
		if s := seen[other]; s != gossip.StatusAlive {
			return fmt.Sprintf("%s does not see %s as alive (serf status %d)", name, other, s)
		}
	}
	return ""
}
