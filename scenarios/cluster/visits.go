package cluster

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/spec/invariant"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// A client agent whose cluster is down may move to another one, and returns later (docs/agent/cluster.md, "Cluster identity").
// This file decides from the true leaders and links whether such a visit to the foreign cluster is allowed.
//
// An operator's join moves the agent at once, if none of its servers responds. The agent does not return from that visit
// by itself, so the operator takes the join back.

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

	joins    int           // the operator's joins with the foreign cluster that have not returned
	joinEnds time.Duration // until when the agent may still act on one that has
	wasAlone bool          // at some moment of these joins, none of its servers could respond
}

// isAway reports whether the agent is on an allowed visit.
func (v *visitor) isAway() bool { return v.visit != nil && v.visit.Until == 0 }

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

// beginJoin records that an operator joins the agent with the foreign cluster. The caller calls endJoin afterwards.
func (v *visitor) beginJoin(now time.Duration) {
	if !v.isJoining(now) {
		v.wasAlone = false
	}
	v.joins++
}

func (v *visitor) endJoin(now time.Duration) {
	v.joins--
	v.joinEnds = now + noticeTime // a join at the other side does not wait for the agent's look
}

func (v *visitor) isJoining(now time.Duration) bool { return v.joins > 0 || now < v.joinEnds }

// observeServers records whether any of the agent's own servers can respond to it.
func (v *visitor) observeServers(respond bool) { v.wasAlone = v.wasAlone || !respond }

// mayBeSent reports whether an operator's join may move the agent.
func (v *visitor) mayBeSent(now time.Duration) bool { return v.isJoining(now) && v.wasAlone }

// observeOutages updates what each agent can see of its own cluster.
func (f *foreign) observeOutages() {
	c := f.cluster
	leader := c.Leader()
	network := c.World.Net().Impairments()
	for _, machine := range c.Plan.AgentNames() {
		works := leader != "" && !network.Separate(machine, leader)
		v := f.visitors[machine]
		v.observe(c.World.Now(), works)
		if v.isAway() {
			f.borrowed[c.NodeName(machine)] = true // a fault may have renamed it
		}
		if v.isJoining(c.World.Now()) {
			v.observeServers(c.anyServerResponds(machine))
		}
	}
	for _, machine := range c.Plan.MemberNames() {
		f.observeNewcomer(machine)
	}
}

// anyServerResponds reports whether a machine is sure to get a response from one of the cluster's servers.
func (c *Cluster) anyServerResponds(machine string) bool {
	return slices.ContainsFunc(c.Plan.ServerNames(), func(server string) bool { return c.isSureToRespond(server, machine) })
}

func (c *Cluster) isSureToRespond(server, machine string) bool {
	const silences = nemesis.PausesProcess | nemesis.DeniesDescriptors | nemesis.ShutsDown
	runs := c.processes[server] != nil && !c.Affected(silences, c.World.Now(), server)
	return runs && !c.World.Net().Impairments().Affect(machine, server)
}

// readLog notices when an agent enters or leaves the foreign cluster. A poll would come too late, since the agent
// serves the other cluster's data at once.
func (f *foreign) readLog(e trace.Event) {
	if e.Kind != trace.Log {
		return
	}
	if e.Node == foreignName {
		f.noticeStrayServer(e)
	}
	if !strings.Contains(e.Text, " belongs to a cluster ") {
		return
	}
	_, id, _ := strings.Cut(e.Text, " cluster=")
	if id != f.clusterID {
		delete(f.newcomers, e.Node)
	}
	world := f.cluster.World
	v := f.visitors[e.Node]
	switch {
	case e.Node == foreignName:
		f.clusterID = id
	case v == nil || f.lent[e.Node] != nil: // no client agent of the scenario
	case id == f.clusterID:
		world.After(0, func() { f.beginVisit(e.Node) }) // outside the agent's process
	case v.isAway():
		v.visit.Until = world.Now()
	}
}

// beginVisit tells the checks that a client agent has moved to the foreign cluster, if it may. Otherwise check reports it.
func (f *foreign) beginVisit(machine string) {
	c := f.cluster
	v := f.visitors[machine]
	v.observeServers(c.anyServerResponds(machine))                     // the move may come before the next poll
	stays := v.mayBeSent(c.World.Now()) || f.mayChooseForeign(machine) // it does not return by itself
	switch {
	case v.isAway(): // it has restarted there
	case stays || v.mayMove(c.World.Now(), c.Plan.Scenario.Earliest(outageBeforeMove)):
		f.allowMixing(machine)
		v.visit = c.beginLoss(c.World.Now()) // the writes of its clients go to the foreign cluster
	default:
		v.visit = nil
		return
	}
	if stays {
		visit := v.visit
		c.World.Go(func() { f.callBack(machine, visit) })
	}
}

// allowMixing tells the checks that a machine's agent serves the foreign cluster's data, and passes writes to it.
func (f *foreign) allowMixing(machine string) {
	f.visited = true
	f.borrowed[f.cluster.NodeName(machine)] = true
	for _, i := range invariant.OfOneCluster() {
		f.cluster.World.Excuse(i.Name)
	}
}

// callBack ends a visit from which the agent does not return by itself. A join moves an agent only while its servers are
// silent, so the operator stops the foreign server meanwhile.
func (f *foreign) callBack(machine string, visit *Loss) {
	c := f.cluster
	c.World.Recordf(trace.Fault, "", "", "an operator stops the server of the other cluster, and joins %s to its own again", machine)
	for ; visit.Until == 0 && !c.closed; time.Sleep(time.Second) {
		f.agent = nil
		f.node.Kill() // each time, since another fault may have started it
		if leader := c.Leader(); leader != "" {
			c.Request(machine, http.MethodPut, "/v1/agent/join/"+c.AddressOf(leader), "")
		}
	}
	if !c.closed && !f.node.Running() { // the call of another agent may have ended too
		f.start()
	}
}

// comesFromVisit reports whether an allowed visit explains that an agent has something of the other cluster.
func (f *foreign) comesFromVisit(machine string, p possession) bool {
	if machine != foreignName {
		v := f.visitors[machine]
		return v != nil && v.visit != nil
	}
	switch p.kind {
	case "key", "node": // a visitor has written it to the foreign server
		return f.visited
	case "leader": // an empty server that has joined the foreign cluster may lead it
		return f.hadStray
	}
	return false
}
