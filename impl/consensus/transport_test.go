package consensus_test

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"tribune/impl/consensus"
)

// Regression test for the scenarios snapshots-and-watches, seed 4, and bit-rot, seed 2.
func TestOnlyCurrentLeaderSendsSnapshots(t *testing.T) {
	n, _, err := open(t, dirWithCommands(t, 1, false), &recordingFSM{})
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, n)
	waitForLeadership(t, n)
	term := n.Status().Term
	for _, c := range []struct {
		name              string
		to                raft.ServerID
		term, lastLogTerm uint64
	}{
		{"snapshot from a later term", "s1", term, term + 1},
		{"sender led an earlier term", "s1", term - 1, term - 1},
		{"receiver is not in the group", "s3", term, term},
	} {
		err := n.SendSnapshot(c.to, &raft.InstallSnapshotRequest{Term: c.term, LastLogTerm: c.lastLogTerm})
		if !errors.Is(err, consensus.ErrStaleSnapshotSender) {
			t.Errorf("%s: SendSnapshot() = %v, want %v", c.name, err, consensus.ErrStaleSnapshotSender)
		}
	}
}
