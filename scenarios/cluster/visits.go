package cluster

import (
	"strings"
	"time"

	"tribune/scenarios/internal/invariant"
	"tribune/sim/trace"
)

// A client agent whose cluster is down may move to another one, and returns later (docs/agent.md, "Cluster identity").
// This file decides from the true leaders and links whether such a visit to the foreign cluster is allowed.

const (
	// outageBeforeMove is how long its cluster must be down before a client agent may move.
	outageBeforeMove = 30 * time.Second
	// noticeTime is how long a leader must last for an agent to see it. The agent looks every 2 s, and each look may wait
	// some seconds for silent addresses.
	noticeTime = 10 * time.Second
)

// A visitor is a client agent, which may visit the foreign cluster.
type visitor struct {
	lastDown   time.Duration // when it last could reach no leader
	lastWorked time.Duration // when it last had been able to for noticeTime
	visit      *Loss         // its last visit; nil if there was none, or that one was not allowed
}

// observe records whether the agent can reach a leader of its own cluster.
func (v *visitor) observe(now time.Duration, works bool) {
	switch {
	case !works:
		v.lastDown = now
	case now-v.lastDown >= noticeTime:
		v.lastWorked = now
	}
}

// mayMove reports whether the agent may have seen its cluster down for the given time.
func (v *visitor) mayMove(now, outage time.Duration) bool { return now-v.lastWorked >= outage }

// observeOutages updates what each client agent can see of its own cluster.
func (f *foreign) observeOutages() {
	c := f.cluster
	leader := c.Leader()
	network := c.World.Net().Impairments()
	for _, machine := range c.Plan.AgentNames() {
		works := leader != "" && !network.Separate(machine, leader)
		f.visitors[machine].observe(c.World.Now(), works)
	}
}

// readLog notices when a client agent enters or leaves the foreign cluster. A poll would come too late, since the agent
// serves the other cluster's data at once.
func (f *foreign) readLog(e trace.Event) {
	if e.Kind != trace.Log || !strings.Contains(e.Text, " belongs to a cluster ") {
		return
	}
	_, id, _ := strings.Cut(e.Text, " cluster=")
	world := f.cluster.World
	v := f.visitors[e.Node]
	switch {
	case e.Node == foreignName:
		f.clusterID = id
	case v == nil || f.lent[e.Node] != nil: // no client agent of the scenario
	case id == f.clusterID:
		world.After(0, func() { f.beginVisit(e.Node) }) // outside the agent's process
	case v.visit != nil && v.visit.Until == 0:
		v.visit.Until = world.Now()
	}
}

// beginVisit tells the checks that a client agent has moved to the foreign cluster, if it may. Otherwise check reports it.
func (f *foreign) beginVisit(machine string) {
	c := f.cluster
	v := f.visitors[machine]
	if !v.mayMove(c.World.Now(), c.Plan.Scenario.Earliest(outageBeforeMove)) {
		v.visit = nil
		return
	}
	f.visited = true
	f.borrowed[c.NodeName(machine)] = true
	v.visit = c.beginLoss(c.World.Now()) // the writes of its clients go to the foreign cluster
	for _, i := range invariant.OfOneCluster() {
		c.World.Excuse(i.Name)
	}
}

// comesFromVisit reports whether an allowed visit explains that an agent has something of the other cluster.
func (f *foreign) comesFromVisit(machine string, p possession) bool {
	if machine == foreignName {
		isWritten := p.kind == "key" || p.kind == "node"
		return f.visited && isWritten
	}
	v := f.visitors[machine]
	return v != nil && v.visit != nil
}
