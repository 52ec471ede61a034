package cluster

import (
	"fmt"
	"slices"
	"time"

	"tribune/impl/gossip"
	"tribune/linearizability/spread"
	"tribune/scenarios/internal/release"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
)

// members compares the running agents with those that gossip reports as alive, and measures the
// time until a dead member is detected.
type members struct {
	cluster        *Cluster
	all            []member
	detectionTimes []time.Duration          // see observe for the deaths that count
	missed         int                      // number of deaths not detected before the restart
	suspectedAt    map[string]time.Duration // when each member last seemed dead; see Monitor.Suspected
	lastMismatch   string                   // the last agent that did not see a member as alive; see agree
}

// member is the true state of an agent.
type member struct {
	node       *sim.Node
	running    bool          // it was running at the last poll
	undetected bool          // it has died, and no server has detected that yet
	diedAt     time.Duration // time of the poll that noticed the death, if undetected is set
}

func newMembers(c *Cluster) *members {
	return &members{cluster: c, suspectedAt: map[string]time.Duration{}}
}

func (m *members) result() verdict.Detection {
	return verdict.Detection{Time: spread.Of(m.detectionTimes), Missed: m.missed}
}

// poll records deaths, detections, restarts and suspicions.
func (m *members) poll() {
	c := m.cluster
	for _, name := range c.Plan.MemberNames()[len(m.all):] { // the nodes are added after the monitor
		m.all = append(m.all, member{node: c.World.Node(name)})
	}
	anyUndetected := false
	for i := range m.all {
		x := &m.all[i]
		running := x.node.Running()
		switch {
		case running && x.undetected:
			m.missed++
			x.undetected = false
		case !running && x.running:
			x.undetected = true
			x.diedAt = c.World.Now()
		}
		x.running = running
		anyUndetected = anyUndetected || x.undetected
	}
	renamers := c.Plan.Scenario.Workload.Groups[spec.Renamers] > 0 // they may take the names of dead members
	if !anyUndetected && !renamers {
		return
	}
	for _, server := range c.Plan.ServerNames() {
		a := c.processes[server]
		if a == nil || c.World.Node(server).Paused() {
			continue
		}
		seen := statuses(a)
		for i, name := range c.Plan.MemberNames() {
			if status, known := seen[name]; known {
				m.observe(&m.all[i], status)
				if renamers && status != gossip.StatusAlive {
					m.suspectedAt[name] = c.World.Now()
				}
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

// observe records the status that a live server reports for a member. A member that left gracefully needs no
// detection. A member that is already marked as failed at the moment of its death is not measured, since that mark
// has an earlier cause.
func (m *members) observe(x *member, status int) {
	if !x.undetected || status == gossip.StatusAlive {
		return
	}
	if took := m.cluster.World.Now() - x.diedAt; status == gossip.StatusFailed && took > 0 {
		m.detectionTimes = append(m.detectionTimes, took)
	}
	x.undetected = false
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
	for _, name := range names {
		a := m.cluster.processes[name]
		if a == nil {
			return false, name + " is not running"
		}
		if reason := notAlive(name, names, statuses(a)); reason != "" {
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
