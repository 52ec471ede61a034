package server_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/metrics"
	"tribune/impl/rpc"
	"tribune/impl/server"
)

// startMeasured starts a cluster, and returns a function that reports how many reads of keys a server has handled.
func (w *world) startMeasured(n int, change func(i int, c *server.Config)) (handled func(i int) int) {
	registries := map[int]*metrics.Registry{}
	for i := 1; i <= n; i++ {
		registries[i] = metrics.New()
		w.start(i, func(c *server.Config) {
			c.Metrics = registries[i]
			change(i, c)
		})
		if i > 1 {
			w.join(i, 1)
		}
	}
	w.leader()
	time.Sleep(time.Second)
	return func(i int) (count int) {
		var text strings.Builder
		if err := registries[i].WriteText(&text); err != nil {
			w.Fatal(err)
		}
		_, value, _ := strings.Cut(text.String(), `consul_rpc_handled{method="KV.Get"}`)
		if _, err := fmt.Sscan(value, &count); err != nil {
			w.Fatal(err)
		}
		return count
	}
}

func TestFollowerServesReadsOnlyFromTheLeadersState(t *testing.T) {
	for _, size := range []int{3, 5} {
		inWorld(t, size, func(w *world) {
			handled := w.startMeasured(size, func(int, *server.Config) {})
			leader, follower := w.leader(), w.follower()
			for level, mode := range map[string]api.QueryOptions{"leader": {}, "consistent": consistent()} {
				w.mustPut(leader, "key", level)
				want := w.wantGet(follower, "key", mode, level) // the follower has not learned of the commit yet
				time.Sleep(time.Second)
				atLeader, atFollower := handled(leader), handled(follower)
				if got := w.wantGet(follower, "key", mode, level); got != want || got.ConsistencyLevel != level {
					w.Errorf("%d servers: metadata of a %s read from an idle follower = %+v, want %+v", size, level, got, want)
				}
				if l, f := handled(leader)-atLeader, handled(follower)-atFollower; l != 0 || f != 1 {
					w.Errorf("%d servers: a %s read was handled %d times by the leader and %d times by the idle follower, "+
						"want 0 and 1", size, level, l, f)
				}
			}
		})
	}
}

func TestFollowerServesReadsBesideWrites(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		const reads = 50
		handled := w.startMeasured(3, func(int, *server.Config) {})
		leader, follower := w.leader(), w.follower()
		for i := range reads {
			w.mustPut(leader, "key", fmt.Sprint(i))
			time.Sleep(500 * time.Microsecond) // the follower has the entry, but no notice of its commit yet
			w.wantGet(follower, "key", api.QueryOptions{RequireConsistent: i%2 == 0}, fmt.Sprint(i))
		}
		if n := handled(follower); n != reads {
			w.Errorf("the follower handled %d reads, want all %d", n, reads)
		}
	})
}

func TestEqualBlockingQueriesReachTheLeaderOnce(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		handled := w.startMeasured(3, func(int, *server.Config) {})
		leader, follower := w.leader(), w.follower()
		index, before := w.mustPut(leader, "key", "old"), handled(leader)
		var wg sync.WaitGroup
		for range 10 {
			wg.Go(func() { w.wantGet(follower, "key", api.QueryOptions{MinQueryIndex: index}, "new") })
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(time.Second)
		w.mustPut(leader, "key", "new")
		wg.Wait()
		if n := handled(leader) - before; n != 1 {
			w.Errorf("the leader handled %d queries, want 1", n)
		}
	})
}

func TestFollowerWithOtherACLSettingsForwards(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		handled := w.startMeasured(3, func(i int, c *server.Config) {
			c.ACL.KeyListPolicy, c.ACL.DefaultAllow = i == 1, i == 2
		})
		follower := w.follower()
		before := handled(follower)
		w.wantGet(follower, "key", api.QueryOptions{}, "")
		if n := handled(follower) - before; n != 0 {
			w.Errorf("a follower with other settings handled %d reads, want 0", n)
		}
	})
}

// Without the other servers, the question of a follower confirms the leadership only if the two are a majority in one term.
func TestQuestionAsConfirmation(t *testing.T) {
	for _, c := range []struct {
		size      int
		stranger  bool
		laterTerm uint64
		confirmed bool
	}{{3, false, 0, true}, {3, true, 0, false}, {3, false, 1, false}, {5, false, 0, false}} {
		inWorld(t, c.size, func(w *world) {
			w.startCluster(c.size)
			leader, follower := w.leader(), w.follower()
			question := map[string]any{
				"Consistent": true, "ID": w.server(follower).Raft().ID(), "Term": w.server(leader).Raft().Status().Term + c.laterTerm,
			}
			if c.stranger {
				question["ID"] = id(9)
			}
			for i := 1; i <= c.size; i++ {
				if i != leader {
					w.close(i)
				}
			}
			client := rpc.NewClient()
			defer client.Close()
			_, err := rpc.Call[uint64](w.Context(), client, fmt.Sprint(addr(leader), ":8300"), "Raft.Index", question)
			if c.confirmed && err != nil || !c.confirmed && fault.Of(err) != fault.NotLeader {
				w.Errorf("%+v: Raft.Index = %v, want success only if confirmed, and otherwise fault.NotLeader", c, err)
			}
		})
	}
}
