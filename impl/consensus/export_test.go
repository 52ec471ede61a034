package consensus

import "github.com/hashicorp/raft"

// ErrStaleSnapshotSender is the error of a snapshot that a server may not send.
var ErrStaleSnapshotSender = errStaleSnapshotSender

// SendSnapshot passes a request to the node's transport, without a network behind it.
func (n *Node) SendSnapshot(to raft.ServerID, r *raft.InstallSnapshotRequest) error {
	return serialTransport{node: n}.InstallSnapshot(to, "", r, nil, nil)
}
