package server_test

import (
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/sim/simdisk"
)

// stallSyncs blocks server i's syncs of files whose names end in suffix, until resume is called.
func (w *world) stallSyncs(i int, suffix string) (resume func()) {
	end := make(chan struct{})
	w.machine(i).Disk().Observe(func(o simdisk.Operation) <-chan struct{} {
		if o.Op == "sync" && !o.After && strings.HasSuffix(o.Name, suffix) {
			return end
		}
		return nil
	})
	return func() { close(end) }
}

func TestStalledDiskEndsLeadership(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		old := w.leader()
		follower := w.follower()
		w.mustPut(follower, "key", "before")
		resume := w.stallSyncs(old, "")
		writeErr := make(chan error, 1)
		go func() {
			_, err := w.put(w.Context(), old, "key", "stuck")
			writeErr <- err
		}()
		time.Sleep(20 * time.Second)
		next := w.leader(old)
		w.mustPut(next, "key", "after")
		w.mustPut(follower, "another", "after")
		if _, _, err := w.get(old, "key", api.QueryOptions{}); fault.Of(err) != fault.NoLeader {
			w.Errorf("read on the stalled leader = %v, want fault.NoLeader", err)
		}
		if len(writeErr) > 0 {
			w.Errorf("the write returned %v during the stall, want it to block", <-writeErr)
		}
		resume()
		if err := <-writeErr; fault.Of(err) != fault.Unknown {
			w.Errorf("stalled write = %v: %v; want fault.Unknown", fault.Of(err), err)
		}
		time.Sleep(10 * time.Second)
		w.wantGet(old, "key", consistent(), "after")
		w.mustPut(old, "key", "later")
		w.waitForEqualStates(1, 2, 3)
	})
}

func TestDiskStallsDuringElection(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		old := w.leader()
		w.mustPut(old, "key", "before")
		w.close(old)
		time.Sleep(200 * time.Millisecond) // let the followers write the entries in flight
		resume := map[int]func(){}
		leader := 0
		for i := range w.servers {
			resume[i] = w.stallSyncs(i, ".wal") // stall only the log, so that votes can still be stored
		}
		w.waitFor(20*time.Second, "a new raft leader", func() bool {
			for i, s := range w.servers {
				if s.Raft().IsLeader() {
					leader = i
				}
			}
			return leader != 0
		})
		for i := range w.servers {
			if i != leader {
				resume[i]()
			}
		}
		w.start(old)
		w.join(old, 6-old-leader) // the third server
		w.mustPut(w.leader(leader), "key", "after")
		resume[leader]()
		time.Sleep(10 * time.Second)
		w.wantGet(leader, "key", consistent(), "after")
		w.waitForEqualStates(1, 2, 3)
	})
}

func TestSingleServerKeepsLeadershipOnStalledDisk(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		resume := w.stallSyncs(1, "")
		go func() {
			time.Sleep(time.Minute)
			resume()
		}()
		start := time.Now()
		w.mustPut(1, "key", "v")
		if took := time.Since(start); took < time.Minute {
			w.Errorf("put() on a stalled disk took %v, want at least 1m", took)
		}
		w.wantGet(1, "key", consistent(), "v") // still the leader: no other server could take over
	})
}

func TestOnlyVoterKeepsLeadershipOnStalledDisk(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.must(w.server(1).Raft().AddNonvoter(id(2), addr(2).String()+":8300"))
		resume := w.stallSyncs(1, "")
		time.AfterFunc(time.Minute, resume)
		w.mustPut(1, "key", "stalled")
		w.mustPut(1, "key", "after") // the non-voter could not take over
		if n := w.groupSize(1); n != 2 {
			w.Errorf("the group has %d servers, want the voter and the non-voter", n)
		}
	})
}
