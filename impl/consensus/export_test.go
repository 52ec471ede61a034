package consensus

import "github.com/hashicorp/raft"

// ErrStaleSnapshotSender is the error with which the transport refuses to send a snapshot.
var ErrStaleSnapshotSender = errStaleSnapshotSender

// SendSnapshot passes r to a transport without a network, so r must be a request that the transport refuses.
func (n *Node) SendSnapshot(to raft.ServerID, r *raft.InstallSnapshotRequest) error {
	return serialTransport{node: n}.InstallSnapshot(to, "", r, nil, nil)
}
