package consensus_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
	"tribune/impl/consensus"
	"tribune/sim/simdisk"
)

const (
	raftDir      = "/raft"
	firstEraTerm = 1_000_000_000 // the first term after a recovery
)

// onMachine runs a test on a simulated machine.
func onMachine(t *testing.T, name string, f func(t *testing.T, m *lab.Machine)) {
	t.Run(name, func(t *testing.T) {
		lab.Test(t, func(t *testing.T, l *lab.Lab) {
			m := l.Machine("m", "10.0.0.1")
			m.Enter()
			f(t, m)
		})
	})
}

// applyTen leaves in raftDir the data of a stopped follower that has applied the entries 1 to 10 of term 2.
func applyTen(t *testing.T, snapshot bool) {
	t.Helper()
	n, _, leader := startFollowerIn(t, raftDir)
	if snapshot {
		leader.install(2, 10, 2, "ten")
	} else {
		leader.append(2, 0, 0, 10, entries(2, 1, 10))
	}
	time.Sleep(time.Second)
	stop(t, n)
}

// wantFailure checks that a Node has failed with an error that contains text.
func wantFailure(t *testing.T, n *consensus.Node, text string) {
	t.Helper()
	select {
	case err := <-n.Failed():
		if !strings.Contains(err.Error(), text) {
			t.Errorf("Failed() delivered %q, want an error with %q", err, text)
		}
	case <-time.After(time.Second):
		t.Errorf("Failed() delivered nothing, want an error with %q", text)
	}
}

func wantNoStart(t *testing.T, fsm raft.FSM, text string) {
	t.Helper()
	n, _, err := open(t, raftDir, fsm)
	if err == nil {
		stop(t, n)
	}
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("Open() = %v, want an error with %q", err, text)
	}
}

func TestServerWithAnotherHistoryStops(t *testing.T) {
	for name, send := range map[string]func(fakeLeader) (bool, error){
		"an applied entry is replaced": func(l fakeLeader) (bool, error) { return l.tryAppend(3, 5, 2, 6, entries(3, 6, 6)) },
		"the last one is replaced":     func(l fakeLeader) (bool, error) { return l.tryAppend(3, 9, 2, 12, entries(3, 10, 12)) },
		"the previous entry differs":   func(l fakeLeader) (bool, error) { return l.tryAppend(3, 10, 3, 11, entries(3, 11, 11)) },
		"a shorter snapshot differs":   func(l fakeLeader) (bool, error) { return l.tryInstall(3, 8, 3, "other") },
	} {
		for _, snapshot := range []bool{false, true} {
			onMachine(t, fmt.Sprintf("%s, snapshot %t", name, snapshot), func(t *testing.T, _ *lab.Machine) {
				applyTen(t, snapshot)
				n, _, leader := startFollowerIn(t, raftDir)
				if ok, err := send(leader); ok || err == nil {
					t.Errorf("the leader's request = %t, %v; want an error", ok, err)
				}
				wantFailure(t, n, "differ from its cluster's")
				stop(t, n)
				wantNoStart(t, &lockedFSM{}, "differ from its cluster's")
				if d, err := consensus.Inspect(raftDir, nil); err != nil || d.LastIndex != 10 || d.LastTerm != 2 {
					t.Errorf("Inspect() = %+v, %v; want the old data, up to entry 10 of term 2", d, err)
				}
			})
		}
	}
}

func TestLaterEraIsRefusedAndStopsNoServer(t *testing.T) {
	onMachine(t, "follower", func(t *testing.T, _ *lab.Machine) {
		applyTen(t, false)
		n, _, leader := startFollowerIn(t, raftDir)
		defer stop(t, n)
		if ok, err := leader.tryAppend(firstEraTerm+1, 10, 2, 11, entries(firstEraTerm+1, 11, 11)); ok || err == nil {
			t.Errorf("AppendEntries() of a later era = %t, %v; want an error", ok, err)
		}
		if !leader.append(2, 10, 2, 11, entries(2, 11, 11)) {
			t.Error("AppendEntries() of the server's own leader was refused afterwards, want success")
		}
	})
}

// raft has passed the entries to the state machine, which is still busy with the first.
func TestQueuedEntryIsNotReplaced(t *testing.T) {
	onMachine(t, "follower", func(t *testing.T, _ *lab.Machine) {
		f := &blockedFSM{release: make(chan struct{})}
		n, leader := startFollowerWith(t, raftDir, f)
		defer stop(t, n)
		defer close(f.release)
		leader.append(2, 0, 0, 10, entries(2, 1, 10))
		if leader.append(3, 5, 2, 6, entries(3, 6, 6)) {
			t.Error("AppendEntries() that replaces a committed entry succeeded, want a refusal")
		}
		wantFailure(t, n, "the leader replaces entry 6")
	})
}

type blockedFSM struct {
	recordingFSM
	release chan struct{}
}

func (f *blockedFSM) Apply(*raft.Log) any { return <-f.release }

func TestDeposedLeaderStopsNoServer(t *testing.T) {
	onMachine(t, "follower", func(t *testing.T, _ *lab.Machine) {
		n, f, leader := startFollowerIn(t, raftDir)
		defer stop(t, n)
		leader.append(3, 0, 0, 2, entries(3, 1, 2))
		f.waitFor(t, "1 of 3", "2 of 3")
		if leader.append(2, 0, 0, 0, entries(2, 1, 3)) {
			t.Error("AppendEntries() of term 2 succeeded in term 3, want a refusal")
		}
		if !leader.append(3, 2, 3, 3, entries(3, 3, 3)) {
			t.Error("AppendEntries() of the current leader was refused, want success")
		}
	})
}

// recoverWithPeers writes a peers.json with the tested server and two others.
func recoverWithPeers(t *testing.T) {
	t.Helper()
	group := []consensus.Server{{ID: "s1", Address: "a:1", Voter: true}, {ID: "leader", Address: "b:1", Voter: true}}
	if _, err := consensus.WritePeers(raftDir, group); err != nil {
		t.Fatal(err)
	}
}

// Two servers are recovered together. The one with 10 entries follows the one with 8.
func TestLongerRecoveredStateGivesWayToTheLeaders(t *testing.T) {
	onMachine(t, "follower", func(t *testing.T, _ *lab.Machine) {
		const term = firstEraTerm + 1
		applyTen(t, false)
		recoverWithPeers(t)
		n, f, leader := startFollowerIn(t, raftDir)
		if leader.append(term, 8, 2, 9, entries(term, 9, 9)) {
			t.Error("AppendEntries() of an entry within the recovered snapshot succeeded, want a refusal")
		}
		if !leader.install(term, 8, 2, "eight") || !leader.append(term, 8, 2, 9, entries(term, 9, 9)) {
			t.Error("the leader's snapshot or the entry after it was refused, want success")
		}
		f.waitFor(t, "eight", "9 of 1000000001")
		stop(t, n)
		n, f, _ = startFollowerIn(t, raftDir)
		defer stop(t, n)
		f.waitFor(t, "eight", "9 of 1000000001")
	})
}

func TestRecoveryBeginsOneEra(t *testing.T) {
	onMachine(t, "repeated", func(t *testing.T, _ *lab.Machine) {
		applyTen(t, false)
		for range 2 { // as after a crash before peers.json was removed
			recoverWithPeers(t)
			n, _, leader := startFollowerIn(t, raftDir)
			if got := n.Status().Term; got != firstEraTerm {
				t.Errorf("Status().Term after a recovery = %d, want %d", got, firstEraTerm)
			}
			if _, err := leader.tryAppend(900, 0, 0, 0, nil); err == nil || !strings.Contains(err.Error(), "before a recovery") {
				t.Errorf("AppendEntries() of an old leader = %v, want an error about the recovery", err)
			}
			stop(t, n)
		}
	})
	onMachine(t, "of a server that has stopped", func(t *testing.T, _ *lab.Machine) {
		applyTen(t, false)
		n, _, leader := startFollowerIn(t, raftDir)
		_, _ = leader.tryAppend(3, 5, 2, 6, entries(3, 6, 6))
		wantFailure(t, n, "differ from its cluster's")
		stop(t, n)
		recoverWithPeers(t)
		for range 2 {
			n, _, _ = startFollowerIn(t, raftDir)
			stop(t, n)
		}
	})
}

func TestIncompleteRecoveryPreventsTheStart(t *testing.T) {
	onMachine(t, "full disk", func(t *testing.T, m *lab.Machine) {
		applyTen(t, false)
		recoverWithPeers(t)
		isSnapshot := func(_, name string) bool { return strings.Contains(name, "snapshots") }
		heal := m.Disk().Fail(simdisk.FailRule{Op: "write", Choose: isSnapshot, Err: syscall.ENOSPC})
		wantNoStart(t, &lockedFSM{}, "no space left")
		heal()
		if err := os.Remove(raftDir + "/peers.json"); err != nil {
			t.Fatal(err)
		}
		wantNoStart(t, &lockedFSM{}, "write peers.json again")
		if _, err := consensus.Inspect(raftDir, &lockedFSM{}); err != nil {
			t.Errorf("Inspect() = %v, want nil, since tribune recover needs it", err)
		}
		recoverWithPeers(t)
		for range 2 { // the second start has no peers.json
			n, _, _ := startFollowerIn(t, raftDir)
			stop(t, n)
		}
	})
}

// olderFSM cannot apply entry 3.
type olderFSM struct{ recordingFSM }

func (f *olderFSM) TryApplyBatch(logs []*raft.Log) ([]any, error) {
	if logs[len(logs)-1].Index >= 3 {
		return nil, errors.New("must be upgraded")
	}
	return make([]any, len(logs)), nil
}

func TestUnknownEntryIsAnError(t *testing.T) {
	const text = "must be upgraded"
	onMachine(t, "from the leader", func(t *testing.T, _ *lab.Machine) {
		n, leader := startFollowerWith(t, raftDir, &olderFSM{})
		defer stop(t, n)
		leader.append(2, 0, 0, 2, entries(2, 1, 2))
		leader.append(2, 2, 2, 4, entries(2, 3, 4))
		wantFailure(t, n, text)
		if err := n.Snapshot(); err == nil || n.LastApplied().Index != 2 {
			t.Errorf("Snapshot() = %v at %+v, want an error at entry 2", err, n.LastApplied())
		}
	})
	onMachine(t, "on the disk", func(t *testing.T, _ *lab.Machine) {
		applyTen(t, false)
		wantNoStart(t, &olderFSM{}, text)
		if _, err := consensus.Inspect(raftDir, &olderFSM{}); err == nil {
			t.Error("Inspect() = nil, want the error of the state machine")
		}
		recoverWithPeers(t)
		wantNoStart(t, &olderFSM{}, text)
		if d, err := consensus.Inspect(raftDir, nil); err != nil || d.SnapshotIndex != 0 {
			t.Errorf("Inspect() after the failed recovery = %+v, %v; want the log and no snapshot", d, err)
		}
	})
}

// The disk fills up at each write of the start in turn.
func TestFullDiskLeavesStateMachineEmpty(t *testing.T) {
	onMachine(t, "start", func(t *testing.T, m *lab.Machine) {
		applyTen(t, false)
		for skip := 0; ; skip++ {
			heal := m.Disk().Fail(simdisk.FailRule{Op: "write", Skip: skip, Err: syscall.ENOSPC})
			f := &lockedFSM{}
			n, _, err := open(t, raftDir, f)
			heal()
			if err == nil {
				_ = n.Close() // may return the injected error
				if skip == 0 {
					t.Error("Open() on a full disk = nil, want an error")
				}
				return
			}
			if len(f.applied) > 0 {
				t.Fatalf("Open() = %v after it applied %q, want an empty state machine", err, f.applied)
			}
		}
	})
}

// startGroup starts three servers, and returns them with the leader first.
func startGroup(t *testing.T, l *lab.Lab) []*server {
	t.Helper()
	g := newGroup(t, l, 3, nil)
	for _, s := range g.servers {
		if err := s.start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.stop)
	}
	time.Sleep(10 * time.Second)
	i := slices.IndexFunc(g.servers, func(s *server) bool { return s.node.IsLeader() })
	if i < 0 {
		t.Fatal("no server leads after 10s, want one")
	}
	g.servers[0], g.servers[i] = g.servers[i], g.servers[0]
	return g.servers
}

// A server that replays its log accepts connections and closes them.
func TestFollowerCatchesUpAtOnceAfterSlowStart(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		servers := startGroup(t, l)
		leader, follower := servers[0], servers[1]
		for _, replay := range []time.Duration{24 * time.Second, 90 * time.Second} {
			follower.stop()
			follower.machine.Enter()
			port, err := net.Listen("tcp", follower.address)
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				for c, err := port.Accept(); err == nil; c, err = port.Accept() {
					c.Close()
				}
			}()
			leader.machine.Enter()
			index, _, err := leader.node.Apply(t.Context(), []byte("missed"))
			time.Sleep(replay)
			if err := errors.Join(err, port.Close(), follower.start()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			if got := follower.node.LastApplied().Index; got != index {
				t.Errorf("LastApplied().Index 1s after a start of %v = %d, want %d", replay, got, index)
			}
		}
	})
}

// Package server never transfers to such a server. If a caller does, the wait for that server must still end.
func TestTransfersToStoppedServerEnd(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		servers := startGroup(t, l)
		leader, stopped := servers[0], servers[1]
		stopped.stop()
		leader.machine.Enter()
		apply(t, leader.node, 0, 1)
		time.Sleep(3 * time.Second) // the leader now waits for the stopped server
		for range 2 {
			if err := leader.node.Transfer(t.Context(), consensus.Server{ID: stopped.id, Address: stopped.address}); err == nil {
				t.Error("Transfer() to a stopped server = nil, want an error")
			}
			time.Sleep(time.Second)
		}
		time.Sleep(time.Minute)
		apply(t, leader.node, 1, 2)
	})
}
