package server_test

import (
	"path"
	"strconv"
	"strings"
	"testing"
	"time"

	"tribune/impl/host"
	"tribune/impl/server"
)

// copyData copies the data directory of one server over that of another, which it stops first.
func (w *world) copyData(from, to int) {
	w.Helper()
	w.close(to)
	w.must(w.machine(to).Disk().RemoveAll(dataDir))
	w.copyFiles(from, to, dataDir)
}

// copyFiles copies a directory from one machine to another.
func (w *world) copyFiles(from, to int, dir string) {
	w.Helper()
	source, target := w.machine(from).Disk(), w.machine(to).Disk()
	w.must(target.MkdirAll(dir, 0o700))
	entries, err := source.ReadDir(dir)
	w.must(err)
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		if e.IsDir() {
			w.copyFiles(from, to, name)
			continue
		}
		w.must(host.ReplaceFile(target, name, source.Content(name)))
	}
}

// withID configures a server with the node ID of another one.
func withID(i int) func(*server.Config) {
	return func(c *server.Config) { c.NodeID = id(i) }
}

func TestServerOnCopiedDataIsRefused(t *testing.T) {
	for _, fromLeader := range []bool{true, false} {
		inWorld(t, 3, func(w *world) {
			w.startCluster(3)
			leader := w.leader()
			target := w.follower()
			source := leader
			if !fromLeader {
				source = 6 - leader - target
			}
			w.copyData(source, target)
			c := w.config(target)
			withID(source)(&c)
			_, err := server.New(w.Context(), c)
			if err == nil || !strings.Contains(err.Error(), addr(source).String()) ||
				!strings.Contains(err.Error(), addr(target).String()) {
				w.Errorf("New() with a copy of server %d's data on machine %d = %v, want an error with both addresses",
					source, target, err)
			}
			w.mustPut(leader, "a", "b")
		})
	}
}

// TestCopyStartedFirstKeepsLeaderStable starts a server on a copy of another's data while the original is down.
// When the original returns, writes must continue under the same leader.
func TestCopyStartedFirstKeepsLeaderStable(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		source := w.follower()
		target := 6 - leader - source
		w.copyData(source, target)
		w.close(source)
		w.start(target, withID(source))
		w.join(target, leader)
		w.waitFor(30*time.Second, "a write with the copy", func() bool {
			_, err := w.put(w.Context(), leader, "a", "1")
			return err == nil
		})
		leader = w.leader()
		w.start(source)
		w.join(source, leader)
		for i := range 50 {
			w.mustPut(leader, "a", strconv.Itoa(i))
			time.Sleep(200 * time.Millisecond)
		}
		if got := w.leader(source); got != leader {
			w.Errorf("leader = %d, want still %d", got, leader)
		}
	})
}
