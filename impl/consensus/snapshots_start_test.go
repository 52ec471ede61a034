package consensus_test

import (
	"fmt"
	"slices"
	"testing"

	"tribune/harness/lab"
	"tribune/sim/simdisk"
)

// A start reads a snapshot several times. Whichever read fails, the server must not start without the snapshot's entries.
func TestServerNeverStartsWithoutItsSnapshot(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		m := l.Machine("m", "10.0.0.1")
		m.Enter()
		for skip := 0; ; skip++ {
			dir := fmt.Sprint("/raft", skip)
			n, _, leader := startFollowerIn(t, dir)
			if !leader.install(2, 10, 2, "one") { // this leaves the log empty
				t.Fatal("InstallSnapshot() at index 10 was refused, want success")
			}
			stop(t, n)

			failures := m.Disk().Activity().Failures
			heal := m.Disk().Fail(simdisk.FailRule{Op: "read", Glob: "*.snap", Skip: skip, Times: 1})
			f := &lockedFSM{}
			n, _, err := open(t, dir, f)
			heal()
			if err == nil {
				applied := n.Status().Applied
				stop(t, n)
				if applied != 10 || !slices.Equal(f.applied, []string{"one"}) {
					t.Fatalf("if read %d of the snapshot fails, Open() starts at index %d with the state %q; want an error, "+
						"or index 10 and the snapshot's state", skip+1, applied, f.applied)
				}
			}
			if m.Disk().Activity().Failures > failures {
				continue
			}
			if err != nil || skip == 0 {
				t.Fatalf("Open() without a failure, after %d runs with one = %v; want nil, after some runs", skip, err)
			}
			return
		}
	})
}
