package consensus_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
	"tribune/impl/consensus"
	"tribune/sim/simdisk"
)

// fakeLeader leads a group in which the tested server follows. The test decides which messages it
// sends.
type fakeLeader struct {
	t         *testing.T
	target    raft.ServerAddress
	transport *raft.NetworkTransport
	header    raft.RPCHeader
}

// startFollower opens a server without a leader, and a fake leader for it. Both end with the test.
func startFollower(t *testing.T) (*lockedFSM, fakeLeader) {
	t.Helper()
	n, f, leader := startFollowerIn(t, t.TempDir())
	t.Cleanup(func() { stop(t, n) })
	return f, leader
}

// startFollowerIn is like startFollower, but uses dir. The test stops the server.
func startFollowerIn(t *testing.T, dir string) (*consensus.Node, *lockedFSM, fakeLeader) {
	t.Helper()
	f := &lockedFSM{}
	n, leader := startFollowerWith(t, dir, f)
	return n, f, leader
}

// startFollowerWith is like startFollowerIn, but uses the given state machine.
func startFollowerWith(t *testing.T, dir string, f raft.FSM) (*consensus.Node, fakeLeader) {
	t.Helper()
	n, address, err := open(t, dir, f)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	leader := fakeLeader{t: t, target: raft.ServerAddress(address), transport: raft.NewNetworkTransport(tcpLayer{l}, 1,
		10*time.Second, io.Discard)}
	leader.header = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("leader"),
		Addr: []byte(l.Addr().String())}
	t.Cleanup(func() {
		leader.transport.CloseStreams() // Close leaves them open, and the server's goroutines would wait for more
		if err := leader.transport.Close(); err != nil {
			t.Error(err)
		}
	})
	return n, leader
}

// entries returns commands with the indexes from first to last, written in a term.
func entries(term, first, last uint64) []*raft.Log {
	var all []*raft.Log
	for i := first; i <= last; i++ {
		all = append(all, &raft.Log{Index: i, Term: term, Type: raft.LogCommand, Data: fmt.Appendf(nil, "%d of %d", i, term)})
	}
	return all
}

// append sends entries that follow the entry at index previous, and reports whether they were accepted.
func (leader fakeLeader) append(term, previous, previousTerm, commit uint64, entries []*raft.Log) bool {
	leader.t.Helper()
	ok, err := leader.tryAppend(term, previous, previousTerm, commit, entries)
	if err != nil {
		leader.t.Fatal(err)
	}
	return ok
}

func (leader fakeLeader) tryAppend(term, previous, previousTerm, commit uint64, entries []*raft.Log) (bool, error) {
	var response raft.AppendEntriesResponse
	err := leader.transport.AppendEntries("s1", leader.target, &raft.AppendEntriesRequest{
		RPCHeader: leader.header, Term: term, PrevLogEntry: previous, PrevLogTerm: previousTerm, Entries: entries,
		LeaderCommitIndex: commit,
	}, &response)
	return response.Success, err
}

// install sends a snapshot, and reports whether the server accepted it.
func (leader fakeLeader) install(term, index, indexTerm uint64, state string) bool {
	leader.t.Helper()
	ok, err := leader.tryInstall(term, index, indexTerm, state)
	if err != nil {
		leader.t.Fatal(err)
	}
	return ok
}

func (leader fakeLeader) tryInstall(term, index, indexTerm uint64, state string) (bool, error) {
	var response raft.InstallSnapshotResponse
	err := leader.transport.InstallSnapshot("s1", leader.target, &raft.InstallSnapshotRequest{
		RPCHeader: leader.header, SnapshotVersion: raft.SnapshotVersionMax, Term: term, LastLogIndex: index,
		LastLogTerm:   indexTerm,
		Configuration: raft.EncodeConfiguration(raft.Configuration{}), Size: int64(len(state)),
	}, &response, strings.NewReader(state))
	return response.Success, err
}

// lockedFSM is a recordingFSM that the test may read while raft writes to it.
type lockedFSM struct {
	mu sync.Mutex
	recordingFSM
}

func (f *lockedFSM) Apply(l *raft.Log) any {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.recordingFSM.Apply(l)
}

func (f *lockedFSM) Restore(r io.ReadCloser) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.recordingFSM.Restore(r)
}

// waitFor waits until exactly these commands were applied.
func (f *lockedFSM) waitFor(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		f.mu.Lock()
		got = slices.Clone(f.applied)
		f.mu.Unlock()
		if slices.Equal(got, want) {
			return
		}
	}
	t.Fatalf("applied commands = %q, want %q", got, want)
}

// Regression test for the scenario interrupted-snapshots, seed 3, where a snapshot delayed by a partition arrived
// after a newer one.
func TestOldSnapshotIsNotInstalled(t *testing.T) {
	f, leader := startFollower(t)
	if !leader.append(2, 0, 0, 3, entries(2, 1, 3)) {
		t.Fatal("AppendEntries() of the first entries was refused, want success")
	}
	f.waitFor(t, "1 of 2", "2 of 2", "3 of 2")
	if !leader.install(2, 2, 2, "old state") {
		t.Error("InstallSnapshot() below the applied index was refused, want success")
	}
	if !leader.append(2, 3, 2, 4, entries(2, 4, 4)) {
		t.Error("AppendEntries() of entry 4 was refused, want success")
	}
	f.waitFor(t, "1 of 2", "2 of 2", "3 of 2", "4 of 2")
}

// Regression test for the scenario lost-answers, where the response to a snapshot was lost and the leader
// resent the snapshot forever.
func TestDuplicateSnapshotIsAcknowledged(t *testing.T) {
	f, leader := startFollower(t)
	for range 3 {
		if !leader.install(2, 10, 2, "one\ntwo") {
			t.Fatal("InstallSnapshot() at index 10 was refused, want success each time")
		}
	}
	if !leader.append(2, 10, 2, 12, entries(2, 11, 12)) {
		t.Error("AppendEntries() of the entries after the snapshot was refused, want success")
	}
	f.waitFor(t, "one", "two", "11 of 2", "12 of 2")
}

func TestEntriesOverlappingSnapshotAreAppended(t *testing.T) {
	for name, r := range map[string]struct {
		first, last uint64
		want        []string
	}{
		"from the first entry on": {1, 12, []string{"one", "11 of 2", "12 of 2"}},
		"from the middle on":      {6, 12, []string{"one", "11 of 2", "12 of 2"}},
		"all within the snapshot": {3, 8, []string{"one"}},
		"up to its last entry":    {3, 10, []string{"one"}},
		"after the snapshot":      {11, 12, []string{"one", "11 of 2", "12 of 2"}},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := startFollower(t)
			if !leader.install(2, 10, 2, "one") {
				t.Fatal("InstallSnapshot() at index 10 was refused, want success")
			}
			previousTerm := uint64(2)
			if r.first == 1 {
				previousTerm = 0
			}
			if !leader.append(2, r.first-1, previousTerm, r.last, entries(2, r.first, r.last)) {
				t.Fatalf("AppendEntries() of entries %d to %d was refused, want success", r.first, r.last)
			}
			f.waitFor(t, r.want...)
		})
	}
}

func TestEntriesAfterSnapshotCanBeResent(t *testing.T) {
	f, leader := startFollower(t)
	if !leader.install(2, 10, 2, "one") {
		t.Fatal("InstallSnapshot() at index 10 was refused, want success")
	}
	for _, last := range []uint64{13, 12, 10} {
		if !leader.append(2, 10, 2, 11, entries(2, 11, last)) {
			t.Fatalf("AppendEntries() of entries 11 to %d was refused, want success", last)
		}
	}
	f.waitFor(t, "one", "11 of 2")
	if !leader.append(3, 10, 2, 12, append(entries(2, 11, 11), entries(3, 12, 12)...)) {
		t.Fatal("AppendEntries() by the leader of term 3 was refused, want success")
	}
	f.waitFor(t, "one", "11 of 2", "12 of 3")
}

// refusedID is the ID of a server whose messages the tested server does not admit.
const refusedID = "stranger"

func TestSnapshotOfRefusedServerChangesNothing(t *testing.T) {
	n, f, leader := startFollowerIn(t, t.TempDir())
	defer stop(t, n)
	refused := leader
	refused.header.ID = []byte(refusedID)
	if ok, err := refused.tryInstall(9, 10, 9, "one"); ok || err == nil ||
		!strings.Contains(err.Error(), "not admitted") {
		t.Errorf("InstallSnapshot() = %t, %v; want the error of Admit", ok, err)
	}
	if id, _ := n.Leader(); id != "" || n.Status().Term != 0 {
		t.Errorf("after InstallSnapshot(): leader %q in term %d, want none in term 0", id, n.Status().Term)
	}
	f.waitFor(t)
}

// After its log has failed, a server may take a while to close. Meanwhile it must refuse entries and snapshots.
func TestServerWithFailedLogRefusesReplication(t *testing.T) { lab.Test(t, testFailedLog) }

func testFailedLog(t *testing.T, l *lab.Lab) {
	m := l.Machine("m", "10.0.0.1")
	m.Enter()
	n, f, leader := startFollowerIn(t, "/raft")
	defer stop(t, n)
	if !leader.append(2, 0, 0, 3, entries(2, 1, 3)) {
		t.Fatal("AppendEntries() of the first entries was refused, want success")
	}
	f.waitFor(t, "1 of 2", "2 of 2", "3 of 2")
	heal := m.Disk().Fail(simdisk.FailRule{Op: "sync", Glob: "*.wal"})
	if ok, err := leader.tryAppend(2, 3, 2, 4, entries(2, 4, 4)); ok {
		t.Errorf("AppendEntries() while syncs fail = true, %v; want false", err)
	}
	heal()
	const reason = "cannot be written"
	if ok, err := leader.tryAppend(2, 3, 2, 3, nil); ok || err == nil || !strings.Contains(err.Error(), reason) {
		t.Errorf("AppendEntries() without entries = %t, %v; want the log's error", ok, err)
	}
	for range 2 { // a retry is refused too
		if ok, err := leader.tryInstall(2, 10, 2, "one"); ok || err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("InstallSnapshot() = %t, %v; want the log's error", ok, err)
		}
	}
	f.waitFor(t, "1 of 2", "2 of 2", "3 of 2")
	if err := <-n.Failed(); !errors.Is(err, syscall.EIO) {
		t.Errorf("Failed() delivered %v, want EIO", err)
	}
}

// Regression test for the scenario storm, seed 34420 with 60 s of faults.
func TestRestartAfterInterruptedSnapshotInstallation(t *testing.T) {
	for name, r := range map[string]struct {
		snapshotTerm uint64 // term of the snapshot, which covers entries 1 to 10
		lastIndex    uint64 // last index of the log, whose entries all have term 2
	}{
		"the log ends before the snapshot":    {2, 5},
		"the log conflicts with the snapshot": {3, 12},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			n, _, leader := startFollowerIn(t, dir)
			if !leader.append(2, 0, 0, 0, entries(2, 1, r.lastIndex)) {
				t.Fatal("AppendEntries() of the first entries was refused, want success")
			}
			stop(t, n)
			oldLog := t.TempDir()
			if err := os.CopyFS(oldLog, os.DirFS(filepath.Join(dir, "wal"))); err != nil {
				t.Fatal(err)
			}
			n, _, leader = startFollowerIn(t, dir)
			if !leader.install(3, 10, r.snapshotTerm, "one") {
				t.Fatal("InstallSnapshot() at index 10 was refused, want success")
			}
			stop(t, n)
			// Put the old log back, as if the process had ended after storing the snapshot and before dropping the log.
			if err := errors.Join(os.RemoveAll(filepath.Join(dir, "wal")), os.CopyFS(filepath.Join(dir, "wal"),
				os.DirFS(oldLog))); err != nil {
				t.Fatal(err)
			}
			n, f, leader := startFollowerIn(t, dir)
			defer stop(t, n)
			if !leader.append(3, 10, r.snapshotTerm, 12, entries(3, 11, 12)) {
				t.Fatal("AppendEntries() of the entries after the snapshot was refused, want success")
			}
			f.waitFor(t, "one", "11 of 3", "12 of 3")
		})
	}
}

// The entries of an old leader are still in the log when a new leader resends those that both logs have.
func TestFollowerCommitsOnlyEntriesOfItsLeader(t *testing.T) {
	f, leader := startFollower(t)
	if !leader.append(2, 0, 0, 2, entries(2, 1, 5)) {
		t.Fatal("AppendEntries() of the first entries was refused, want success")
	}
	f.waitFor(t, "1 of 2", "2 of 2")
	if !leader.append(3, 0, 0, 9, entries(2, 1, 3)) {
		t.Fatal("AppendEntries() of entries that are already in the log was refused, want success")
	}
	if !leader.append(3, 3, 2, 9, entries(3, 4, 6)) {
		t.Fatal("AppendEntries() of entries that replace older ones was refused, want success")
	}
	f.waitFor(t, "1 of 2", "2 of 2", "3 of 2", "4 of 3", "5 of 3", "6 of 3")
}

func TestNodeMustReopenIfSnapshotDoesNotEndAfterItsLog(t *testing.T) {
	for last, want := range map[uint64]error{0: nil, 9: nil, 10: consensus.ErrMustReopen, 11: consensus.ErrMustReopen} {
		lab.Test(t, func(t *testing.T, _ *lab.Lab) {
			n, _, leader := startFollowerIn(t, "/raft")
			defer stop(t, n)
			if !leader.append(2, 0, 0, 0, entries(2, 1, last)) || !leader.install(3, 10, 3, "one") {
				t.Fatal("AppendEntries() or InstallSnapshot() was refused, want success")
			}
			var got error
			select {
			case got = <-n.Failed():
			case <-time.After(time.Second):
			}
			if !errors.Is(got, want) {
				t.Errorf("Failed() = %v after snapshot 10 replaced a log of %d entries, want %v", got, last, want)
			}
		})
	}
}
