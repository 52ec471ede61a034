package server_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/server"
)

// writePeers gives the stopped server i a peers.json with the given servers.
func (w *world) writePeers(i int, servers ...int) {
	w.Helper()
	var group []consensus.Server
	for _, j := range servers {
		group = append(group, consensus.Server{ID: id(j), Address: addr(j).String() + ":8300", Voter: true})
	}
	_, err := consensus.WritePeers(w.dataPath(i, "raft"), group)
	w.must(err)
}

func (w *world) putMany(i int, prefix string, n int) {
	w.Helper()
	for k := range n {
		w.mustPut(i, fmt.Sprint(prefix, k), "v")
	}
}

// wantStaysOut checks that the running server i fails because of a recovery, and cannot start again.
func (w *world) wantStaysOut(i int) {
	w.Helper()
	const want = "before a recovery"
	select {
	case err := <-w.server(i).Failed():
		if !strings.Contains(err.Error(), want) {
			w.Errorf("server %d failed with %q, want an error with %q", i, err, want)
		}
	case <-time.After(10 * time.Second):
		w.Fatalf("server %d still runs after 10s, want an error with %q", i, want)
	}
	w.close(i)
	if _, err := server.New(w.Context(), w.config(i)); err == nil || !strings.Contains(err.Error(), want) {
		w.Fatalf("New() of server %d = %v, want an error with %q", i, err, want)
	}
}

// loseTwo stops the survivor, writes keys on the other two servers, and stops those too. It returns the survivor, and
// the others with their leader first.
func (w *world) loseTwo(keys int, snapshot bool) (survivor int, lost []int) {
	w.startCluster(3)
	leader := w.leader()
	survivor = w.follower()
	lost = []int{leader, 6 - leader - survivor}
	w.mustPut(leader, "before", "v")
	time.Sleep(time.Second)
	w.close(survivor)
	w.putMany(leader, "old", keys)
	time.Sleep(time.Second)
	for _, i := range lost {
		if snapshot {
			w.must(w.server(i).Raft().Snapshot())
		}
		w.close(i)
	}
	return survivor, lost
}

func TestServersFromBeforeRecoveryStayOut(t *testing.T) {
	for name, c := range map[string]struct {
		oldKeys, returning int
		snapshot           bool
	}{
		"a shorter log": {oldKeys: 0, returning: 1},
		"a longer log":  {oldKeys: 40, returning: 1},
		"a snapshot":    {oldKeys: 40, returning: 1, snapshot: true},
		"a majority":    {oldKeys: 5, returning: 2},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				survivor, lost := w.loseTwo(c.oldKeys, c.snapshot)
				w.writePeers(survivor, survivor)
				w.start(survivor)
				w.putMany(w.leader(), "new", 10)
				returning := lost[:c.returning]
				for _, i := range returning {
					w.start(i)
				}
				for _, i := range returning {
					w.wantStaysOut(i)
				}
				if n := w.groupSize(survivor); n != 1 {
					w.Errorf("the recovered group has %d servers, want 1", n)
				}
				// The error's advice works.
				w.must(os.Rename(w.dataPath(lost[0], "raft"), w.dataPath(lost[0], "raft.old")))
				w.start(lost[0])
				w.waitFor(time.Minute, "a transfer", func() bool { return w.transfer(survivor, "") == nil })
				w.wantGet(lost[0], "new9", consistent(), "v")
				w.wantGet(lost[0], "old0", consistent(), "")
			})
		})
	}
}

// The lost servers return first and elect a leader. Its entries would have the same indexes and terms as those of the
// recovered cluster, if a recovery did not begin an era.
func TestOldLeaderStopsWhenItMeetsRecoveredCluster(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		survivor, lost := w.loseTwo(0, false)
		w.machine(survivor).Cut()
		w.start(lost[0])
		w.start(lost[1])
		w.putMany(w.leader(), "old", 5)
		w.writePeers(survivor, survivor)
		w.start(survivor)
		w.putMany(w.leader(lost...), "new", 5)
		w.machine(survivor).Heal()
		w.join(survivor, lost[0])
		w.wantStaysOut(lost[0])
		w.wantStaysOut(lost[1])
		w.wantGet(survivor, "new4", consistent(), "v")
		w.wantGet(survivor, "old0", consistent(), "")
	})
}

// The old server's raft group has only dead servers, so no raft message tells it of the recovery.
func TestOldServerStopsAfterSurvivorWasReplaced(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		survivor, lost := w.loseTwo(1, false)
		w.writePeers(survivor, survivor)
		w.start(survivor)
		w.start(4)
		w.join(4, survivor)
		w.waitFor(time.Minute, "a transfer", func() bool { return w.transfer(survivor, "") == nil })
		w.must(w.server(survivor).Leave(w.Context()))
		w.close(survivor)
		w.start(lost[0])
		w.join(lost[0], 4)
		w.wantStaysOut(lost[0])
	})
}

// As Consul's documentation says, all servers get the same peers.json. The one with the longest log starts last.
func TestServersRecoveredTogetherAgree(t *testing.T) {
	inWorld(t, 5, func(w *world) {
		w.startCluster(5)
		longest := w.leader()
		time.Sleep(time.Second)
		group := []int{longest}
		for range 2 {
			group = append(group, w.follower())
			w.close(w.follower())
		}
		w.putMany(longest, "old", 20)
		for i := 1; i <= 5; i++ {
			if w.servers[i] != nil {
				w.close(i)
			}
		}
		for _, i := range group {
			w.writePeers(i, group...)
		}
		w.start(group[1])
		w.start(group[2])
		w.putMany(w.leader(), "new", 5)
		w.start(longest)
		w.waitFor(30*time.Second, "a transfer", func() bool { return w.transfer(longest, id(longest)) == nil })
		w.wantGet(longest, "new0", consistent(), "v")
		w.wantGet(longest, "old0", consistent(), "")
		w.waitForEqualStates(group...)
	})
}

// An operator rehearses a recovery on a copy of a server, which finds the running cluster.
func TestRecoveredCopyStopsNoServer(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		time.Sleep(time.Second)
		w.close(1)
		w.copyFiles(1, 4, dataDir)
		w.start(1)
		w.leader()
		time.Sleep(5 * time.Second)
		_, err := consensus.WritePeers(w.dataPath(4, "raft"), []consensus.Server{{ID: id(1), Address: "10.0.0.4:8300", Voter: true}})
		w.must(err)
		w.start(4, func(c *server.Config) { c.NodeID = id(1) })
		_, _ = w.server(4).Join(w.Context(), []string{addr(2).String()}) // gossip may refuse the copy
		time.Sleep(time.Minute)
		for i := 1; i <= 3; i++ {
			w.mustPut(i, "key", "v")
		}
	})
}
