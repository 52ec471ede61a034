package consensus_test

import (
	"testing"
	"time"

	"tribune/harness/lab"
)

// After a replay, raft delivers the log again, and gives a snapshot the index of the last entry that it has delivered. If
// the state were ahead of that index, the next start would apply the entries in between twice.
func TestSnapshotAfterReplayHasTheIndexOfItsState(t *testing.T) {
	for _, delivered := range []uint64{2, 4} {
		lab.Test(t, func(t *testing.T, _ *lab.Lab) {
			want := []string{"1 of 2", "2 of 2", "3 of 2", "4 of 2"}
			n, f, leader := startFollowerIn(t, "/raft")
			leader.append(2, 0, 0, 4, entries(2, 1, 4))
			f.waitFor(t, want...)
			stop(t, n)

			n, _, leader = startFollowerIn(t, "/raft")
			leader.append(2, delivered, 2, delivered, nil)
			time.Sleep(time.Second)
			if err := n.Snapshot(); err != nil && delivered == 4 {
				t.Errorf("Snapshot() = %v once raft has delivered the whole log, want nil", err)
			}
			stop(t, n)

			n, f, _ = startFollowerIn(t, "/raft")
			defer stop(t, n)
			f.waitFor(t, want...)
		})
	}
}
