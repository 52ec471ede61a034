package server_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"tribune/impl/server"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

func TestFormerLeaderReplicatesAfterSnapshotThatEndsBeforeItsLog(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		// Without latency, a leader and a follower that refuses its entries would keep virtual time from passing.
		w.lab.Net().Add(simnet.Slow("latency", nil, netmodel.Between(5*time.Millisecond, 10*time.Millisecond)))
		shortLog := func(c *server.Config) { c.Raft.Compaction.Trailing = 1 }
		w.startMeasured(3, func(_ int, c *server.Config) { shortLog(c) })
		former := w.leader()
		time.Sleep(5 * time.Second)
		w.machine(former).Cut()
		var writers sync.WaitGroup
		for range 50 {
			writers.Go(func() { _, _ = w.put(w.Context(), former, "lost", "") }) // they reach only its own log
		}
		writers.Wait()
		tail := w.server(former).Raft().Status().Last
		w.close(former)
		leader := w.leader()
		for i := range 5 {
			w.mustPut(leader, "key", fmt.Sprint(i))
		}
		// This leader's first request to the former one is still pending, and would truncate its log.
		w.must(w.transfer(leader, ""))
		leader = w.leader()
		w.mustPut(leader, "key", "")
		w.must(w.server(leader).Raft().Snapshot())
		if end := w.server(leader).Raft().Status().Last; end+10 > tail {
			w.Fatalf("the snapshot ends at %d and the former leader's log at %d, want a much longer log", end, tail)
		}
		w.machine(former).Heal()
		w.start(former, shortLog)
		time.Sleep(30 * time.Second)
		w.must(w.transfer(leader, id(former)))
		w.close(leader)
		w.mustPut(former, "key", "last")
	})
}

// By default, raft shuts down for good when a leader has committed its own removal.
func TestLeaderThatRemovedItselfCanReturn(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		removed := w.leader()
		w.must(w.server(removed).Raft().RemoveServer(id(removed)))
		leader := w.leader(removed)
		w.must(w.server(leader).Raft().AddVoter(id(removed), addr(removed).String()+":8300"))
		index := w.mustPut(leader, "key", "")
		w.waitFor(time.Minute, "the former leader to apply a new write", func() bool {
			return w.server(removed).Raft().LastApplied().Index >= index
		})
	})
}
