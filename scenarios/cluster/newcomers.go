package cluster

import (
	"strings"

	"tribune/sim/trace"
)

// An agent that starts with an empty disk knows no cluster. If its retry_join or an operator's join leads to the foreign
// cluster, as during a foreign-machine, it takes a cluster that works (docs/agent-reference.md, "Choosing a cluster"). So
// such a newcomer may join the foreign cluster, if it has not been sure to reach the leader of its own.
//
// For a client agent that is a visit; see visits.go. A server stays until the operator removes its raft data; see losses.go.

// A newcomer is an agent that has started empty, and belongs to no cluster yet.
type newcomer struct {
	// Each is set if it has held at some moment since the start.
	missedLeader bool // its cluster had no leader that was sure to respond
	wasLed       bool // see leadsToForeign
}

// noteNewcomer records that a machine starts empty, and reports whether it could join the foreign cluster. f may be nil.
func (f *foreign) noteNewcomer(machine string) bool {
	if f == nil || !f.formed {
		return false
	}
	f.newcomers[machine] = &newcomer{}
	f.observeNewcomer(machine)
	return true
}

func (f *foreign) observeNewcomers() {
	for _, machine := range f.cluster.Plan.MemberNames() {
		f.observeNewcomer(machine)
	}
}

// observeNewcomer updates what a machine has seen of the two clusters, if it is a newcomer.
func (f *foreign) observeNewcomer(machine string) {
	n := f.newcomers[machine]
	if n == nil {
		return
	}
	leader := f.cluster.Leader()
	if leader == "" || !f.cluster.isSureToRespond(leader, machine) {
		n.missedLeader = true
	}
	if f.leadsToForeign(machine) {
		n.wasLed = true
	}
}

// leadsToForeign reports whether something may now bring a newcomer and the foreign cluster together. That this cluster
// remembers the machine's address is not enough.
func (f *foreign) leadsToForeign(machine string) bool {
	c := f.cluster
	switch {
	case f.joins[machine] > 0: // an operator's join
		return true
	case len(c.joinAddresses(machine)) == 0 || !c.upgraded(machine): // it joins any cluster that calls it
		return true
	}
	for _, server := range c.Plan.ServerNames() { // every agent's retry_join names these machines
		switch {
		case server != machine && f.lent[server] != nil:
			return true
		case f.strays[server]: // the newcomer itself may be that server, and remember its peers
			return true
		case f.joins[server] > 0 && f.newcomers[server] != nil: // it is about to stray
			return true
		}
	}
	for _, agent := range c.Plan.AgentNames() {
		if f.visitors[agent].isAway() { // its retry_join takes empty servers along
			return true
		}
	}
	return false
}

// mayChooseForeign reports whether a machine is a newcomer that may join the foreign cluster.
func (f *foreign) mayChooseForeign(machine string) bool {
	f.observeNewcomer(machine) // it may choose before the next poll
	n := f.newcomers[machine]
	return n != nil && n.missedLeader && n.wasLed
}

// noticeStrayServer reads a line of the foreign server's log. An empty server joins the gossip pool some time before it
// belongs to that cluster, and may forward requests there in between.
func (f *foreign) noticeStrayServer(e trace.Event) {
	c := f.cluster
	for _, server := range c.Plan.ServerNames() {
		runsEmpty := f.newcomers[server] != nil && f.lent[server] == nil
		if runsEmpty && strings.Contains(e.Text, "EventMemberJoin: "+c.NodeName(server)+" ") {
			c.World.After(0, func() { f.beginStay(server) }) // outside the foreign server's process
		}
	}
}

// beginStay tells the checks that an empty server has joined the foreign cluster, if it may. Otherwise the
// checks of data and of the clusters stay in force.
func (f *foreign) beginStay(server string) {
	c := f.cluster
	o := c.outsiders[server]
	if o == nil || !f.mayChooseForeign(server) {
		return
	}
	f.allowMixing(server)
	f.strays[server] = true
	f.hadStray = true
	if o.loss == nil {
		o.loss = c.beginLoss(c.World.Now()) // the writes of its clients go to the foreign cluster
	}
}
