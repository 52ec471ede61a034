package consensus_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/consensus"
	"tribune/internal/testenv"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// recordingFSM is a state machine that records the applied commands.
type recordingFSM struct{ applied []string }

func (f *recordingFSM) Apply(l *raft.Log) any {
	f.applied = append(f.applied, string(l.Data))
	return len(f.applied)
}

func (f *recordingFSM) Snapshot() (raft.FSMSnapshot, error) {
	return recordingSnapshot(strings.Join(f.applied, "\n")), nil
}

func (f *recordingFSM) Restore(r io.ReadCloser) error {
	b, err := io.ReadAll(r)
	f.applied = strings.Split(string(b), "\n")
	return err
}

type recordingSnapshot string

func (s recordingSnapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write([]byte(s)); err != nil {
		return err
	}
	return sink.Close()
}

func (recordingSnapshot) Release() {}

// tcpLayer is a raft.StreamLayer on a TCP port.
type tcpLayer struct{ net.Listener }

func (tcpLayer) Dial(a raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", string(a), timeout)
}

func open(t *testing.T, dir string, fsm raft.FSM) (*consensus.Node, string, error) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n, err := consensus.Open(consensus.Config{
		ID: "s1", NewID: true, Dir: dir, FSM: fsm, Stream: tcpLayer{l},
		Logger: slog.New(slog.DiscardHandler), Compaction: consensus.Compaction{Threshold: 1 << 40},
		Admit: func(id, _ string) error {
			if id == refusedID {
				return errors.New("not admitted")
			}
			return nil
		},
	})
	if err != nil {
		_ = l.Close() // Open closes it only after handing it to raft
	}
	return n, l.Addr().String(), err
}

// waitForLeadership waits until the server is the leader.
func waitForLeadership(t *testing.T, n *consensus.Node) {
	t.Helper()
	select {
	case leads := <-n.Leadership():
		if !leads {
			t.Fatal("Leadership() delivered false, want true")
		}
	case <-time.After(30 * time.Second):
		t.Fatal("Leadership() delivered nothing within 30s, want true")
	}
}

func apply(t *testing.T, n *consensus.Node, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		if _, response, err := n.Apply(context.Background(),
			fmt.Appendf(nil, "command %d", i)); err != nil || response != i+1 {
			t.Fatalf("Apply(command %d) = %v, %v; want %d", i, response, err, i+1)
		}
	}
}

func stop(t *testing.T, n *consensus.Node) {
	t.Helper()
	if n.Closed() {
		t.Error("Closed() before Close() = true, want false")
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if !n.Closed() {
		t.Error("Closed() after Close() = false, want true")
	}
}

// dirWithCommands returns a directory with the log of a server that applied some commands.
func dirWithCommands(t *testing.T, commands int, snapshot bool) string {
	t.Helper()
	dir := t.TempDir()
	n, address, err := open(t, dir, &recordingFSM{})
	if err != nil {
		t.Fatal(err)
	}
	if n.HadState() {
		t.Error("HadState() in an empty directory = true, want false")
	}
	if err := n.Bootstrap([]consensus.Server{{ID: "s1", Address: address, Voter: true}}); err != nil {
		t.Fatal(err)
	}
	waitForLeadership(t, n)
	apply(t, n, 0, commands)
	if snapshot {
		if err := n.Snapshot(); err != nil {
			t.Fatal(err)
		}
	}
	stop(t, n)
	return dir
}

func TestLongReopenedServerHasEveryCommand(t *testing.T) {
	testenv.Long(t)
	for _, snapshot := range []bool{false, true} {
		dir := dirWithCommands(t, 50, snapshot)
		var f recordingFSM
		n, _, err := open(t, dir, &f)
		if err != nil {
			t.Fatal(err)
		}
		if !n.HadState() {
			t.Error("HadState() after reopening = false, want true")
		}
		if v := n.Vote(); v.Term == 0 || v.For == "" {
			t.Errorf("Vote() after reopening = %+v, want a term and a candidate", v)
		}
		waitForLeadership(t, n)
		apply(t, n, 50, 60)
		if s := n.Status(); !s.Leader || s.Applied < 60 || s.Committed < s.Applied {
			t.Errorf("Status() = %+v, want a leader with 60 <= Applied <= Committed", s)
		}
		e, err := n.Entry(n.Status().Last)
		if err != nil || e.Term != n.Status().Term || !e.Command || string(e.Data) != "command 59" {
			t.Errorf("Entry(last) = %q in term %d, %v; want command 59 in the current term", e.Data, e.Term, err)
		}
		if _, self := n.Leader(); n.Vote() != (consensus.Vote{Term: n.Status().Term, For: self}) {
			t.Errorf("Vote() = %+v, want term %d for %s", n.Vote(), n.Status().Term, self)
		}
		stop(t, n)
		if len(f.applied) != 60 || f.applied[7] != "command 7" {
			t.Errorf("snapshot %t: applied = %q, want 60 commands with command 7 at index 7", snapshot, f.applied)
		}
	}
}

// damage flips a byte of the only file that matches the pattern, and returns the file's path. offset returns the
// byte's position, given the file's size without trailing zeros.
func damage(t *testing.T, pattern string, offset func(size int) int) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) != 1 {
		t.Fatalf("Glob(%s) = %v, %v; want one file", pattern, files, err)
	}
	b, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	b[offset(len(bytes.TrimRight(b, "\x00")))] ^= 0xff
	if err := os.WriteFile(files[0], b, 0o600); err != nil {
		t.Fatal(err)
	}
	return files[0]
}

func TestLongOpenRejectsDamagedFileWithoutChangingIt(t *testing.T) {
	testenv.Long(t)
	for _, c := range []struct {
		name, pattern string
		offset        func(int) int
		want          string
	}{
		{"segment header", "raft/wal/*.wal", func(int) int { return 1 }, "wal cannot be opened"},
		{"meta file", "raft/wal/meta.json", func(n int) int { return n / 2 },
			"meta.json is corrupt: checksum mismatch"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := dirWithCommands(t, 20, false)
			file := damage(t, filepath.Join(dir, strings.TrimPrefix(c.pattern, "raft/")), c.offset)
			before, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			n, _, err := open(t, dir, &recordingFSM{})
			if err == nil {
				stop(t, n)
				t.Fatal("Open() succeeded, want an error")
			}
			if text := err.Error(); !strings.Contains(text, c.want) || strings.Contains(text, "\n") {
				t.Errorf("Open() error:\n%s\nwant one line with %s", text, c.want)
			}
			after, err := os.ReadFile(file)
			if err != nil || !bytes.Equal(before, after) {
				t.Errorf("after Open(), %s differs or is unreadable (%v), want it unchanged", file, err)
			}
		})
	}
}

func TestDamagedSnapshotIsNotUsed(t *testing.T) {
	dir := dirWithCommands(t, 20, true)
	damage(t, filepath.Join(dir, "snapshots", "*.snap"), func(n int) int { return n - 20 })
	var f recordingFSM
	n, _, err := open(t, dir, &f)
	if err != nil {
		return // refused: better than a corrupt state
	}
	waitForLeadership(t, n)
	if err := n.Barrier(t.Context()); err != nil {
		t.Fatal(err)
	}
	stop(t, n)
	if len(f.applied) != 20 || f.applied[19] != "command 19" {
		t.Errorf("commands applied after the restart = %q, want commands 0 to 19", f.applied)
	}
}

func TestServerWithoutGroupRefusesCommands(t *testing.T) {
	n, _, err := open(t, t.TempDir(), &recordingFSM{})
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, n)
	if _, _, err := n.Apply(context.Background(), []byte("x")); err == nil {
		t.Error("Apply() without a group succeeded, want an error")
	}
	if err := n.VerifyLeader(); err == nil {
		t.Error("VerifyLeader() without a group succeeded, want an error")
	}
}

// slowFSM applies commands slowly.
type slowFSM struct{ recordingFSM }

func (s *slowFSM) Apply(l *raft.Log) any {
	time.Sleep(2 * time.Millisecond)
	return s.recordingFSM.Apply(l)
}

func TestCloseReleasesPendingCalls(t *testing.T) {
	n, address, err := open(t, t.TempDir(), &slowFSM{})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Bootstrap([]consensus.Server{{ID: "s1", Address: address, Voter: true}}); err != nil {
		t.Fatal(err)
	}
	waitForLeadership(t, n)
	const callers = 400
	started := make(chan bool, callers)
	returned := make(chan bool, callers)
	for i := range callers {
		go func() {
			started <- true
			_, _, _ = n.Apply(t.Context(), []byte(fmt.Sprint(i))) // any outcome is fine
			returned <- true
		}()
	}
	for range callers {
		<-started
	}
	<-returned
	stop(t, n)
	timeout := time.After(time.Minute)
	for i := 1; i < callers; i++ {
		select {
		case <-returned:
		case <-timeout:
			t.Fatalf("%d of %d Apply() calls still block a minute after Close(), want 0", callers-i, callers)
		}
	}
	if _, _, err := n.Apply(t.Context(), nil); !errors.Is(err, consensus.ErrNotLeader) {
		t.Errorf("Apply() after Close() = %v, want ErrNotLeader", err)
	}
}

func TestLongStatusWhileClosing(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	for range 40 {
		n, _, err := open(t, dir, &recordingFSM{})
		if err != nil {
			t.Fatal(err)
		}
		stopped := make(chan bool)
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				for {
					select {
					case <-stopped:
						return
					default:
						_ = n.Status()
					}
				}
			})
		}
		stop(t, n)
		close(stopped)
		wg.Wait()
	}
}
