package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"tribune/linearizability/raftsafety"
	"tribune/scenarios/spec/invariant"
)

// recovery is the action that follows "Recover a lost majority" in docs/agent/runbook.md. Its target is the only server that is
// left, however far it lags. The others are lost until the action ends.
type recovery struct {
	action
	lost []string // the servers that it keeps down
}

func (r *recovery) try(ctx context.Context) error {
	servers := r.Plan.ServerNames()
	switch {
	case !slices.Contains(servers, r.target) || !r.isItself(r.target):
		return fmt.Errorf("%s is no server of the first datacenter", r.target)
	case r.recovering || r.hasOtherHistory() || r.outsiders[r.target] != nil:
		return errors.New("the cluster is not complete again after an earlier recovery or loss of a disk")
	}
	r.recovering = true
	defer func() { r.recovering = false }()
	index, tail := r.monitor.logOf(r.target)
	for _, name := range servers {
		r.Down(name, r.World.Node(name).Kill)
	}

	node := r.World.Node(r.target)
	_, err := r.runOn(ctx, node, newCommand("recover", "-write", "/data"))
	if node.Disk().Content(raftDir+"/peers.json") == nil { // a command that was killed may have written it
		for _, name := range servers {
			r.Up(name)
		}
		return err
	}

	r.bootstrap = "" // the runbook allows it on no other server
	r.lost = slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return name == r.target })
	loss := r.beginLoss(r.monitor.rewindTo(index, tail))
	for _, i := range invariant.OfOneLog() {
		r.World.Excuse(i.Name)
	}
	r.setAside(loss, r.lost...)
	r.Up(r.target)
	return nil
}

// startLostServers lets the lost servers start again. The runbook says to move their raft data away first, but the operator
// forgets that for half of them, as when a machine reboots by itself, and makes up for it when they have stayed out.
func (r *recovery) startLostServers() {
	const noticeTime = 10 * time.Second
	for _, name := range r.lost {
		if r.rand.IntN(2) == 0 {
			r.removeRaftData(name)
		} else {
			r.outsiders[name].repairAt = r.World.Now() + noticeTime
		}
		r.Up(name)
	}
}

// logOf returns the highest index that a server is known to have as committed, and the entries of its log after that index.
// They are unknown while the server is down, and the checks that need the whole log are then skipped.
func (m *Monitor) logOf(server string) (committed uint64, tail []raftsafety.Entry) {
	c := m.cluster
	committed = m.committedOn[c.raftID(server)]
	a, node := c.processes[server], c.World.Node(server)
	if a == nil || node.Paused() || node.Disk().Stalled() {
		return committed, nil
	}
	o := c.observe(node, a.Advertise(), a.Raft())
	for i := committed + 1; i <= o.Last; i++ {
		e, ok := o.Entry(i)
		if !ok {
			break
		}
		tail = append(tail, e)
	}
	return committed, tail
}

// rewindTo makes the monitor continue from the results of logOf, for a recovery. It returns a time before which no entry
// after the index was acknowledged.
func (m *Monitor) rewindTo(index uint64, tail []raftsafety.Entry) time.Duration {
	m.raft.Rewind(index, tail...)
	clear(m.committedOn)

	// The next entry may have been acknowledged before the first poll that showed this one as committed.
	earlier := slices.DeleteFunc(slices.Clone(m.commits), func(c commit) bool { return c.index >= index })
	if index > 0 {
		m.commits = append(earlier, commit{m.commits.When(index), index})
	} else {
		m.commits = nil
	}
	if len(earlier) == 0 {
		return 0
	}
	return earlier[len(earlier)-1].at
}
