package server_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"tribune/impl/server"
)

// dataPath returns a path in the data directory of a server. The test continues on that server's machine.
func (w *world) dataPath(i int, name string) string {
	w.machine(i).Enter()
	return path.Join(dataDir, name)
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// TestPeersFileRecoversALostMajority has one server of three continue alone. The other two then
// join it with empty disks.
func TestPeersFileRecoversALostMajority(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.mustPut(w.leader(), "a", "b")
		for i := 1; i <= 3; i++ {
			w.close(i)
		}
		w.must(os.RemoveAll(w.dataPath(2, "")))
		w.must(os.RemoveAll(w.dataPath(3, "")))
		peers := w.dataPath(1, "raft/peers.json")
		w.must(os.WriteFile(peers, []byte(`[{"id": "wrong", "address": "10.0.0.1:8300"}]`), 0o600))
		if _, err := server.New(w.Context(), w.config(1)); err == nil || !strings.Contains(err.Error(), id(1)) {
			w.Errorf("New() with a wrong ID in peers.json = %v, want an error with the server's ID", err)
		}
		w.must(os.WriteFile(peers, fmt.Appendf(nil, `[{"id": %q, "address": "10.0.0.1:8300"}]`, id(1)), 0o600))
		w.start(1)
		if leader := w.leader(); leader != 1 {
			w.Errorf("leader = %d, want 1", leader)
		}
		w.wantGet(1, "a", consistent(), "b")
		if _, err := os.Stat(peers); !errors.Is(err, fs.ErrNotExist) {
			w.Errorf("Stat(peers.json) = %v, want fs.ErrNotExist", err)
		}
		for i := 2; i <= 3; i++ {
			w.start(i)
			w.join(i, 1)
		}
		w.waitFor(2*time.Minute, "three servers", func() bool { return w.groupSize(1) == 3 })
	})
}

// TestServerWithoutItsNodeIDRemainsVoter restarts a server with a new node ID, as after the loss of the file node-id.
func TestServerWithoutItsNodeIDRemainsVoter(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		lost := w.follower()
		w.close(lost)
		w.start(lost, func(c *server.Config) {
			c.NodeID = id(99)
			c.Raft.NewID = true
		})
		w.join(lost, leader)
		time.Sleep(time.Minute)
		w.close(6 - leader - lost) // the third server
		w.mustPut(w.leader(), "a", "b")
	})
}

// TestSnapshotWithoutItsLogIsRefused removes the log, which holds the votes and the last entries.
func TestSnapshotWithoutItsLogIsRefused(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		s := w.start(1)
		w.mustPut(w.leader(), "a", "b")
		w.must(s.Raft().Snapshot())
		w.close(1)
		w.must(os.RemoveAll(w.dataPath(1, "raft/wal")))
		_, err := server.New(w.Context(), w.config(1))
		if err == nil || !strings.Contains(err.Error(), "has a snapshot up to entry") ||
			!strings.Contains(err.Error(), "peers.json") {
			w.Errorf("New() = %v, want an error about the snapshot that names peers.json", err)
		}
	})
}

// TestRejoinAge starts a server after a long absence. It must not rejoin if another server ran in the
// meantime, but it must rejoin after an outage of the whole group.
func TestRejoinAge(t *testing.T) {
	for _, otherRan := range []bool{true, false} {
		inWorld(t, 3, func(w *world) {
			w.startCluster(3)
			w.mustPut(w.leader(), "a", "b")
			withRejoinAge := func(c *server.Config) { c.Times.RejoinAge = 168 * time.Hour }
			for i := 1; i <= 3; i++ {
				w.close(i)
				downtime := 200 * time.Hour
				if otherRan && i == 2 {
					downtime = time.Hour
				}
				last := fmt.Appendf(nil, `{"last_seen_unix":%d}`, time.Now().Add(-downtime).Unix())
				w.must(os.WriteFile(w.dataPath(i, "server_metadata.json"), last, 0o600))
			}
			w.start(2, withRejoinAge)
			c := w.config(1)
			withRejoinAge(&c)
			s, err := server.New(w.Context(), c)
			if err == nil {
				w.setServer(1, s)
				w.start(3, withRejoinAge)
				w.join(1, 2)
				w.join(3, 2)
				w.wantGet(w.leader(), "a", consistent(), "b")
			}
			refused := err != nil && strings.Contains(err.Error(), "the server at 10.0.0.2:8300 ran")
			if refused != otherRan || !refused && err != nil {
				w.Errorf("otherRan = %t: New() = %v, want an error that names server 2 if it ran, else nil",
					otherRan, err)
			}
		})
	}
}
