package consensus

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// Deprecated: Use [IsDiskFull].
func Full(err error) bool { return IsDiskFull(err) }

// Deprecated: Use [Node.CheckFreeSpace].
func (n *Node) Room() error { return n.CheckFreeSpace() }

// TransferLeadership hands leadership to the other voter with the longest log, even if that voter is down.
//
// Deprecated: Use [Group.Transfer].
func (g Group) TransferLeadership() error {
	servers, err := g.Servers()
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(servers, func(s Server) bool { return !s.Voter || s.ID == g.node.id })
	var idle *Server
	if len(others) > 0 { // otherwise raft refuses at once
		if idle, err = g.node.admitTransfer(context.Background(), others...); err != nil {
			return err
		}
	}
	if idle == nil {
		return wrapRaftError(g.node.raft.LeadershipTransfer().Error())
	}
	return wrapRaftError(g.node.raft.LeadershipTransferToServer(raft.ServerID(idle.ID), raft.ServerAddress(idle.Address)).Error())
}

// Deprecated: Use [Group.Transfer].
func (g Group) TransferTo(id, address string) error {
	return g.Transfer(context.Background(), Server{ID: id, Address: address})
}

// StartTransfer is like Transfer, but does not wait for the outcome.
//
// Deprecated: Use [Group.Transfer].
func (g Group) StartTransfer(to Server) {
	if _, err := g.node.admitTransfer(context.Background(), to); err != nil {
		return // like any failure, it leaves this server the leader
	}
	g.node.raft.LeadershipTransferToServer(raft.ServerID(to.ID), raft.ServerAddress(to.Address))
}

// Lease returns half of the election timeout.
//
// Deprecated: Use [Node.ElectionTimeout], or [Node.ReadLease] for the lease on which reads rest.
func (n *Node) Lease() time.Duration { return n.timeout / 2 }

// IsIdleFollower reports whether this server follows a leader and has applied its whole log.
//
// Deprecated: Use [Node.Status] and [Node.Leader].
func (n *Node) IsIdleFollower() bool {
	_, leader := n.Leader()
	return leader != "" && n.raft.State() == raft.Follower && !n.Closed() && n.hasApplied(n.raft.LastIndex())
}
