package cluster

import (
	"strings"

	"tribune/sim/trace"
)

// An agent that starts with an empty disk knows no cluster. During a foreign-machine, its retry_join leads to both, and it
// takes one that works. Afterwards the foreign cluster keeps calling that machine (docs/agent/cluster.md, "Keeping clusters
// apart"). So such a newcomer may join the foreign cluster, if it has not been sure to reach the leader of its own.
//
// For a client agent that is a visit; see visits.go. A server stays until the operator removes its raft data; see losses.go.

// A newcomer is an agent that has started empty, and belongs to no cluster yet.
type newcomer struct {
	missedLeader bool // at some moment since its start, its cluster had no leader that was sure to respond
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

// observeNewcomer updates what a machine has seen of its own cluster, if it is a newcomer.
func (f *foreign) observeNewcomer(machine string) {
	n := f.newcomers[machine]
	if n == nil {
		return
	}
	leader := f.cluster.Leader()
	if leader == "" || !f.cluster.isSureToRespond(leader, machine) {
		n.missedLeader = true
	}
}

// mayChooseForeign reports whether a machine is a newcomer that may join the foreign cluster.
func (f *foreign) mayChooseForeign(machine string) bool {
	f.observeNewcomer(machine) // it may choose before the next poll
	n := f.newcomers[machine]
	return n != nil && n.missedLeader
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
	f.hadStray = true
	if o.loss == nil {
		o.loss = c.beginLoss(c.World.Now()) // the writes of its clients go to the foreign cluster
	}
}
