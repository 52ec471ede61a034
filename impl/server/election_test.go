package server_test

import (
	"testing"
	"time"

	"tribune/impl/request/cutoff"
	"tribune/impl/server"
)

// startWithDefaultTiming starts a cluster with an agent's default raft_multiplier.
func (w *world) startWithDefaultTiming(n int) {
	w.startMeasured(n, func(_ int, c *server.Config) { c.Raft.Multiplier = 5 })
}

// watchLock starts the query with which a client watches its lock.
func (w *world) watchLock(i int) *pendingRead {
	o := consistent()
	o.MinQueryIndex = w.mustPut(i, "lock", "held")
	r := w.startRead(i, "lock", o)
	time.Sleep(2 * time.Second)
	return r
}

func TestBlockingQueryOutlastsSlowElection(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startMeasured(3, func(_ int, c *server.Config) { c.Raft.Multiplier = 10 }) // elections outlast cutoff.Bound
		follower := w.follower()
		r := w.watchLock(follower)
		w.close(w.leader())
		w.mustPut(w.leader(), "lock", "free")
		<-r.done
		if r.err != nil || r.value != "free" {
			w.Errorf("blocking read = %q, %v; want the value written after the election", r.value, r.err)
		}
	})
}

func TestBlockingQueryOutlastsTransfers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		r := w.watchLock(1)
		for range 6 {
			if err := w.transfer(w.leader(), ""); err != nil {
				w.Error(err)
			}
			time.Sleep(3 * time.Second)
		}
		w.mustPut(1, "lock", "free")
		<-r.done
		if r.err != nil || r.value != "free" {
			w.Errorf("blocking read = %q, %v; want the value written after the transfers", r.value, r.err)
		}
	})
}

func TestBlockingQueryFailsOnIsolatedLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startWithDefaultTiming(3)
		leader := w.leader()
		r := w.watchLock(leader)
		w.machine(leader).Cut()
		cut := time.Now()
		<-r.done
		if took := time.Since(cut); r.err == nil || took > cutoff.Bound {
			w.Errorf("blocking read = %v, %v after the partition; want an error within %v", r.err, took, cutoff.Bound)
		}
	})
}
