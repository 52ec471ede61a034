package consensus_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/consensus"
	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/sim/simdisk"
)

// group is a raft group of simulated servers, each with its own disk.
type group struct {
	t         *testing.T
	lab       *lab.Lab
	configure func(*consensus.Config)
	servers   []*server
}

// server is a host with a disk, and the process that runs on it.
type server struct {
	group      *group
	id         string
	address    string
	machine    *lab.Machine
	disk       *simdisk.Disk
	node       *consensus.Node
	fsm        *recordingFSM
	isNonvoter bool          // it is not in the first group, and waits to be added
	quit       chan struct{} // closed to end the process
	done       chan struct{} // closed when it has ended
}

func newGroup(t *testing.T, l *lab.Lab, servers int, configure func(*consensus.Config)) *group {
	g := &group{t: t, lab: l, configure: configure}
	for i := range servers {
		n := len(l.Nodes())
		ip := fmt.Sprintf("10.0.%d.%d", n/250, n%250+1)
		m := l.Machine(fmt.Sprint("m", n), ip)
		g.servers = append(g.servers, &server{group: g, id: fmt.Sprintf("s%d", i+1), machine: m,
			disk: m.Disk(), address: ip + ":8300"})
	}
	return g
}

// start opens the server, and bootstraps it if it has no state.
func (s *server) start() error {
	s.machine.Enter()
	listener, err := net.Listen("tcp", s.address)
	if err != nil {
		s.group.t.Fatal(err)
	}
	s.fsm = &recordingFSM{}
	c := consensus.Config{
		ID: s.id, NewID: true, Dir: "/data/raft", FSM: s.fsm, Stream: tcpLayer{listener},
		Logger: slog.New(slog.DiscardHandler), Compaction: consensus.Compaction{Threshold: 1 << 40}, SegmentSize: 2048,
	}
	if s.group.configure != nil {
		s.group.configure(&c)
	}
	s.node, err = consensus.Open(c)
	if err != nil {
		_ = listener.Close() // Open closes it only after handing it to raft
		return err
	}
	node := s.node
	quit := make(chan struct{})
	done := make(chan struct{})
	s.quit, s.done = quit, done
	go func() {
		defer close(done)
		select {
		case <-node.Failed():
		case <-quit:
		}
		_ = node.Close() // may return the injected disk error
	}()
	if !s.node.HadState() && !s.isNonvoter {
		var group []consensus.Server
		for _, o := range s.group.servers {
			if !o.isNonvoter {
				group = append(group, consensus.Server{ID: o.id, Address: o.address, Voter: true})
			}
		}
		return s.node.Bootstrap(group)
	}
	return nil
}

func (s *server) stop() {
	if s.node != nil {
		close(s.quit)
		<-s.done
		s.node = nil
	}
}

// awaitLeadership waits until the server is the leader. It returns false if the process ends first or five
// minutes pass.
func (s *server) awaitLeadership() bool {
	select {
	case <-s.node.Leadership():
		return true
	case <-s.done:
		return false
	case <-time.After(5 * time.Minute):
		return false
	}
}

// runWorkload starts a single server, applies commands numbered from first, and takes a snapshot halfway.
// It stops the server at the end or at the first failure, and returns the acknowledged commands.
func (s *server) runWorkload(first, commands int) (acknowledged []string) {
	defer s.stop()
	if s.start() != nil || !s.awaitLeadership() {
		return nil
	}
	for i := range commands {
		command := fmt.Sprintf("command %d %s", first+i, strings.Repeat("x", (first+i)%7*60))
		if _, _, err := s.node.Apply(context.Background(), []byte(command)); err != nil {
			return acknowledged
		}
		acknowledged = append(acknowledged, command)
		if i == commands/2 && s.node.Snapshot() != nil {
			return acknowledged
		}
	}
	return acknowledged
}

// appliedAfterRestart starts a single server, applies one more command, and returns all applied commands.
func (s *server) appliedAfterRestart() []string {
	t := s.group.t
	t.Helper()
	if err := s.start(); err != nil {
		t.Fatalf("start() = %v, want nil", err)
	}
	defer s.stop()
	if !s.awaitLeadership() {
		t.Fatal("awaitLeadership() = false after a restart, want true")
	}
	if err := s.node.Barrier(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.node.Apply(t.Context(), []byte("one more")); err != nil {
		t.Fatalf("Apply() after a restart = %v, want nil", err)
	}
	return slices.Clone(s.fsm.applied)
}

// containsInOrder reports whether all of want are in got, in order.
func containsInOrder(got, want []string) bool {
	for _, c := range got {
		if len(want) > 0 && c == want[0] {
			want = want[1:]
		}
	}
	return len(want) == 0
}

// TestLongPowerFailureLosesNoAcknowledgedCommand makes the disk fail everything but reads from the nth operation
// on, for each n in turn. In about half the cases the process then restarts with the page cache intact, as after
// kill -9, and the disk fails again at a random operation. Finally the power fails.
func TestLongPowerFailureLosesNoAcknowledgedCommand(t *testing.T) {
	testenv.Long(t)
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		for failAt, completed := 0, false; !completed; failAt++ {
			g := newGroup(t, l, 1, func(c *consensus.Config) { c.Compaction.Trailing = 4 })
			s := g.servers[0]
			r := rand.New(rand.NewPCG(uint64(failAt), 7))
			ops := 0
			heal := func() {}
			failAfter := func(limit int) {
				heal()
				ops = 0
				heal = s.disk.Fail(simdisk.FailRule{Choose: func(op, _ string) bool {
					ops++
					return ops > limit && op != "read"
				}})
			}
			failAfter(failAt)
			acknowledged := s.runWorkload(0, 24)
			completed = ops <= failAt
			if r.IntN(2) == 0 {
				failAfter(r.IntN(40))
				acknowledged = append(acknowledged, s.runWorkload(1000, 4)...)
			}
			heal()
			s.disk.Crash()
			if got := s.appliedAfterRestart(); !containsInOrder(got, acknowledged) {
				t.Fatalf("disk set to fail after %d operations: applied after the restart:\n%q\n"+
					"want all acknowledged commands:\n%q", failAt, got, acknowledged)
			}
		}
	})
}

// TestServerRecoversFromDiskFailures starts a server repeatedly, and each time makes its disk fail from a
// random operation on. In about half the rounds the power then fails too.
func TestServerRecoversFromDiskFailures(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		for seed := range uint64(30) {
			r := rand.New(rand.NewPCG(seed, 8))
			g := newGroup(t, l, 1, func(c *consensus.Config) { c.Compaction.Trailing = 4 })
			s := g.servers[0]
			var acknowledged []string
			for round := range 8 {
				ops := 0
				limit := r.IntN(120)
				heal := s.disk.Fail(simdisk.FailRule{Choose: func(op, _ string) bool {
					ops++
					return ops > limit && op != "read"
				}})
				acknowledged = append(acknowledged, s.runWorkload(round*100, 12)...)
				heal()
				if r.IntN(2) == 0 {
					s.disk.Crash()
				}
			}
			if got := s.appliedAfterRestart(); !containsInOrder(got, acknowledged) {
				t.Fatalf("seed %d: applied after the restart:\n%q\nwant all acknowledged commands:\n%q",
					seed, got, acknowledged)
			}
		}
	})
}

// lastFile returns the last file of a directory with the suffix.
func lastFile(t *testing.T, fsys host.FS, dir, suffix string) string {
	t.Helper()
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range slices.Backward(entries) {
		if strings.HasSuffix(e.Name(), suffix) {
			return path.Join(dir, e.Name())
		}
	}
	t.Fatalf("ReadDir(%s) has no %s file, want at least one", dir, suffix)
	return ""
}

// corruptByte changes a byte of a file.
func corruptByte(t *testing.T, fsys host.FS, name string, offset int64) {
	t.Helper()
	f, err := fsys.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b := make([]byte, 1)
	if _, err := f.ReadAt(b, offset); err != nil && err != io.EOF {
		t.Fatal(err)
	}
	b[0] ^= 0x55
	if _, err := f.WriteAt(b, offset); err != nil {
		t.Fatal(err)
	}
}

// TestDamagedSnapshotIsErrorUnlessLogCoversIt damages the newest snapshot.
func TestDamagedSnapshotIsErrorUnlessLogCoversIt(t *testing.T) {
	for _, c := range []struct {
		name     string
		trailing uint64
		missing  bool // the older snapshot is missing
		want     string
	}{
		{"the log continues from the older snapshot", 1000, false, ""},
		{"the log begins at index 1", 1000, true, ""},
		{"the log begins after the older snapshot", 1, false, ".snap is corrupt or unreadable: checksum mismatch"},
	} {
		t.Run(c.name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				s := newGroup(t, l, 1, func(conf *consensus.Config) { conf.Compaction.Trailing = c.trailing }).servers[0]
				acknowledged := s.runWorkload(0, 24)
				if c.missing {
					if err := s.disk.Remove(lastFile(t, s.disk, "/data/raft/snapshots", ".snap")); err != nil {
						t.Fatal(err)
					}
				}
				acknowledged = append(acknowledged, s.runWorkload(24, 24)...)
				if len(acknowledged) != 48 {
					t.Fatalf("%d commands were acknowledged, want 48", len(acknowledged))
				}
				newest := lastFile(t, s.disk, "/data/raft/snapshots", ".snap")
				corruptByte(t, s.disk, newest, 300)
				if c.want == "" {
					if got := s.appliedAfterRestart(); !containsInOrder(got, acknowledged) {
						t.Errorf("applied after the restart:\n%q\nwant all acknowledged commands:\n%q", got, acknowledged)
					}
					return
				}
				err := s.start()
				if err == nil {
					s.stop()
					t.Fatal("start() = nil, want an error")
				}
				if text := err.Error(); !strings.Contains(text, c.want) || !strings.Contains(text, newest) ||
					strings.Contains(text, "\n") {
					t.Errorf("start() = %q, want one line with %q and %s", text, c.want, newest)
				}
			})
		})
	}
}

// TestCompactedLogNeedsSnapshot checks that a server does not start without the snapshot that replaced its
// first entries.
func TestCompactedLogNeedsSnapshot(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		s := newGroup(t, l, 1, func(c *consensus.Config) { c.Compaction.Trailing = 1 }).servers[0]
		if n := len(s.runWorkload(0, 10)); n != 10 {
			t.Fatalf("runWorkload(0, 10) acknowledged %d commands, want 10", n)
		}
		if err := s.disk.Remove(lastFile(t, s.disk, "/data/raft/snapshots", ".snap")); err != nil {
			t.Fatal(err)
		}
		if err := s.start(); err == nil || !strings.Contains(err.Error(), "holds no snapshot up to entry") {
			s.stop()
			t.Errorf("start() = %v, want an error about the missing snapshot", err)
		}
	})
}

// TestMissingMetaFileIsErrorAndKeepsLastSegment removes the file that names the segments.
func TestMissingMetaFileIsErrorAndKeepsLastSegment(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		s := newGroup(t, l, 1, nil).servers[0]
		if n := len(s.runWorkload(0, 10)); n != 10 {
			t.Fatalf("runWorkload(0, 10) acknowledged %d commands, want 10", n)
		}
		if err := s.disk.Remove("/data/raft/wal/meta.json"); err != nil {
			t.Fatal(err)
		}
		before := lastFile(t, s.disk, "/data/raft/wal", ".wal")
		if err := s.start(); err == nil || !strings.Contains(err.Error(), "meta.json is missing") {
			s.stop()
			t.Errorf("start() = %v, want an error about the missing meta.json", err)
		}
		if after := lastFile(t, s.disk, "/data/raft/wal", ".wal"); after != before {
			t.Errorf("the last segment is %s, want %s as before", after, before)
		}
	})
}

func TestSetCompactionChangesTrailingLog(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		s := newGroup(t, l, 1, nil).servers[0]
		if err := s.start(); err != nil || !s.awaitLeadership() {
			t.Fatalf("the server failed to start or to become the leader; start() = %v", err)
		}
		defer s.stop()
		for i := range 30 {
			if _, _, err := s.node.Apply(t.Context(), fmt.Appendf(nil, "command %d", i)); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.node.SetCompaction(consensus.Compaction{Interval: time.Millisecond}); err == nil {
			t.Error("SetCompaction() with an interval of 1ms = nil, want an error")
		}
		if err := s.node.SetCompaction(consensus.Compaction{Threshold: 1 << 40, Trailing: 4}); err != nil {
			t.Error(err)
		}
		if err := s.node.Snapshot(); err != nil {
			t.Error(err)
		}
		if st := s.node.Status(); st.Last < 30 || st.First != st.Last-3 {
			t.Errorf("the log holds entries %d to %d, want the last 4 of at least 30", st.First, st.Last)
		}
	})
}
