package cluster

import (
	"errors"
	"time"

	"tribune/impl/consensus"
	"tribune/scenarios/cluster/release"
)

// errHeldUp means that a server could not read an entry for the simulator.
var errHeldUp = errors.New("the server has exited, is paused, or has a stalled disk")

// Entry reads an entry of a server's log. If the entry is not in memory, only the server's own process can read it from
// its file. If a fault holds up that process, Entry returns an error.
func (c *Cluster) Entry(server string, n *consensus.Node, i uint64) (consensus.Entry, error) {
	return c.entry(server, n, i)
}

// entry does not wait for the end of a fault, even of one that begins during the read. The monitor would otherwise see
// nothing until then, not even that fault.
func (c *Cluster) entry(server string, n release.Raft, i uint64) (consensus.Entry, error) {
	if e, err := n.Entry(i); err == nil {
		return e, nil
	}
	node := c.World.Node(server)
	process := node.Starts()
	isHeldUp := func() bool {
		hasExited := !node.Running() || node.Starts() != process
		return hasExited || node.Paused() || node.Disk().Stalled()
	}
	if isHeldUp() {
		return consensus.Entry{}, errHeldUp
	}
	type result struct {
		entry consensus.Entry
		err   error
	}
	read := make(chan result, 1)
	node.Go(func() {
		e, err := n.Entry(i)
		read <- result{e, err}
	})
	for !isHeldUp() {
		select {
		case r := <-read:
			return r.entry, r.err
		case <-time.After(PollInterval):
		}
	}
	return consensus.Entry{}, errHeldUp
}
