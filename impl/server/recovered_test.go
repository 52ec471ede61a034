package server_test

import (
	"fmt"
	"testing"
	"time"

	"tribune/impl/consensus"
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
