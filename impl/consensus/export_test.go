package consensus

import "github.com/hashicorp/raft"

// ErrStaleSnapshotSender is the error with which the transport refuses to send a snapshot.
var ErrStaleSnapshotSender = errStaleSnapshotSender

// SendSnapshot passes r to a transport without a network, so r must be a request that the transport refuses.
func (n *Node) SendSnapshot(to raft.ServerID, r *raft.InstallSnapshotRequest) error {
	return serialTransport{node: n}.InstallSnapshot(to, "", r, nil, nil)
}

// FirstPromise returns the field Leader of the first message of a leader of this release, or else of one of release 0.6.0.
func FirstPromise(keepsReadLease bool) []byte {
	p := promise{number: 1, age: unknownAge}
	if keepsReadLease {
		p, _ = new(contact).next("follower", 1)
	}
	return p.encode()
}

// AwaitEarlierLease holds back a request for a vote, as the transport does.
func (n *Node) AwaitEarlierLease() error {
	return n.awaitEarlierLease(raft.RPC{Command: &raft.RequestVoteRequest{}})
}
