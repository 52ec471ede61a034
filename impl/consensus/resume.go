package consensus

import (
	"slices"

	"github.com/hashicorp/raft"
)

// ResumeAlone makes the only voter of a group elect itself now, if it has restarted with its data. No other server can lead,
// so the timeout would only prolong the outage. A first start and a recovery keep the timeout, in which a server can still
// learn of another cluster. So does a start at a new address: that may have been the address of another cluster's server, whose
// client agents need the time to find their own.
//
// An operator may have recovered the cluster at a non-voter meanwhile. So the voter also waits for the timeout unless every
// non-voter responds, and is in no later term.
func (n *Node) ResumeAlone() {
	if !n.hadState || n.AwaitsRecovery() || n.config.Alone || !n.beginCall() {
		return
	}
	defer n.calls.Done()
	group := n.raft.GetConfiguration().Configuration().Servers
	self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(n.id), Address: n.transport.LocalAddr()}
	if !slices.Equal(votersOf(group), []raft.Server{self}) {
		return
	}
	term := n.raft.CurrentTerm()
	mayHaveMovedOn := func(s raft.Server) bool {
		if n.isSelf(s) {
			return false
		}
		resp, err := n.probe(s)
		return err != nil || resp.Term > term
	}
	n.serial.wg.Go(func() {
		if !slices.ContainsFunc(group, mayHaveMovedOn) && n.raft.State() == raft.Follower {
			n.serial.beginElection()
		}
	})
}

func votersOf(group []raft.Server) []raft.Server {
	return slices.DeleteFunc(slices.Clone(group), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

func (n *Node) isSelf(s raft.Server) bool { return string(s.ID) == n.id }
