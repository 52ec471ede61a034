package consensus

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// Regression test for the scenarios snapshots-and-watches, seed 4, and bit-rot, seed 2.
func TestOnlyCurrentLeaderSendsSnapshots(t *testing.T) {
	for name, r := range map[string]raft.InstallSnapshotRequest{
		"snapshot from a later term": {Term: 4, LastLogTerm: 5, LastLogIndex: 1337},
		"sender is not the leader":   {Term: 4, LastLogTerm: 4, LastLogIndex: 1337},
	} {
		serial := serialTransport{node: &Node{stored: stored{log: &guard{}}}}
		if err := serial.InstallSnapshot("s3", "10.0.0.3:8300", &r, nil, nil); !errors.Is(err, errStaleSnapshotSender) {
			t.Errorf("InstallSnapshot(%s) = %v, want errStaleSnapshotSender", name, err)
		}
	}
}
