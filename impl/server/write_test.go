package server_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/server"
	"tribune/internal/testenv"
)

func TestInvalidWrites(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1, func(c *server.Config) { c.Limits.MaxValueSize = 10 })
		w.leader()
		for _, c := range []struct {
			name string
			r    api.KVApplyRequest
			kind fault.Kind
			text string
		}{
			{"too large", api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "k", Value: make([]byte, 11)}},
				fault.TooLarge, "Value exceeds 10 byte limit"},
			{"no key", api.KVApplyRequest{Op: api.KVSet}, fault.Invalid, "Must provide key"},
			{"no such operation", api.KVApplyRequest{Op: "swap", Entry: api.DirEntry{Key: "k"}}, fault.Internal,
				`raft apply failed: kv: unknown operation "swap"`},
			{"another datacenter", api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "k"},
				WriteOptions: api.WriteOptions{Datacenter: "dc2"}}, fault.Internal, "No path to datacenter"},
		} {
			if _, err := w.server(1).KVApply(w.Context(), c.r); fault.Of(err) != c.kind || err.Error() != c.text {
				w.Errorf("KVApply(%s) = %v: %v; want %v: %s", c.name, fault.Of(err), err, c.kind, c.text)
			}
		}
		if _, err := w.server(1).KVGet(w.Context(), api.KVRequest{Key: "k",
			QueryOptions: api.QueryOptions{Datacenter: "dc2"}}); err == nil || err.Error() != fault.TextNoPath {
			w.Errorf("KVGet() in another datacenter = %v, want %q", err, fault.TextNoPath)
		}
		if _, err := w.put(w.Context(), 1, "k", "0123456789"); err != nil {
			w.Errorf("put() with a value of the maximum size = %v, want success", err)
		}
	})
}

func TestCheckAndSetOnAllServers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		index := w.mustPut(1, "key", "0")
		var mu sync.Mutex
		succeeded := 0
		var wg sync.WaitGroup
		for i := 1; i <= 3; i++ {
			wg.Go(func() {
				resp, err := w.server(i).KVApply(w.Context(), api.KVApplyRequest{Op: api.KVCAS,
					Entry: api.DirEntry{Key: "key", Value: []byte{byte('0' + i)},
						RaftIndex: api.RaftIndex{ModifyIndex: index}}})
				if err != nil {
					w.Error(err)
				}
				mu.Lock()
				defer mu.Unlock()
				if resp.OK {
					succeeded++
				}
			})
		}
		wg.Wait()
		if succeeded != 1 {
			w.Errorf("%d of 3 writes succeeded, want 1", succeeded)
		}
	})
}

// A write with an unknown outcome returns an error and is not retried: only the client knows whether
// a retry is safe.
func TestWriteOfIsolatedLeaderHasUnknownOutcome(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		old := w.leader()
		w.machine(old).Cut()
		_, err := w.put(w.Context(), old, "key", "lost")
		if fault.Of(err) != fault.Unknown {
			w.Errorf("put() = %v: %v; want fault.Unknown", fault.Of(err), err)
		}
		time.Sleep(10 * time.Second) // two servers elect a leader
		w.machine(old).Heal()
		time.Sleep(10 * time.Second)
		w.wantGet(w.leader(), "key", consistent(), "")
	})
}

func TestForwardedWriteToIsolatedLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		follower := w.follower()
		w.mustPut(follower, "warm", "1") // opens the connection
		w.machine(leader).Cut()
		start := time.Now()
		if _, err := w.put(w.Context(), follower, "key", "lost"); fault.Of(err) != fault.Unknown {
			w.Errorf("put() = %v: %v; want fault.Unknown", fault.Of(err), err)
		}
		if took := time.Since(start); took > 20*time.Second {
			w.Errorf("the write returned after %v, want at most 20s", took)
		}
		w.machine(leader).Heal()
		time.Sleep(10 * time.Second)
	})
}

func TestUnsentWriteWaitsForNextLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		follower := w.follower()
		w.mustPut(follower, "warm", "1")
		w.close(w.leader())
		w.lab.Quiesce() // the follower notices the end of the connection
		w.mustPut(follower, "key", "kept")
		w.wantGet(follower, "key", consistent(), "kept")
	})
}

func TestRequestWithoutLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.close(3)
		w.close(2)
		time.Sleep(5 * time.Second)
		start := time.Now()
		_, err := w.put(w.Context(), 1, "key", "v")
		if fault.Of(err) != fault.NoLeader || !strings.HasPrefix(err.Error(), "No cluster leader") {
			w.Errorf("put() = %v: %v; want fault.NoLeader with the prefix \"No cluster leader\"", fault.Of(err), err)
		}
		if took := time.Since(start); took < 5*time.Second || took > 7*time.Second {
			w.Errorf("the request was held for %v, want 5s to 7s", took)
		}
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		start = time.Now()
		if _, err := w.put(ctx, 1, "key", "v"); err == nil || time.Since(start) > time.Second {
			w.Errorf("put() with a timeout of 1s = %v after %v, want an error within 1s", err, time.Since(start))
		}
	})
}

func TestAcknowledgedWritesSurviveLeaderFailures(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		acknowledged := 0
		for round := range 4 {
			stopped := w.leader()
			follower := w.follower()
			var wg sync.WaitGroup
			ctx, cancel := context.WithCancel(w.Context())
			wg.Go(func() {
				for ctx.Err() == nil {
					if _, err := w.put(ctx, follower, fmt.Sprintf("key/%04d", acknowledged), "v"); err == nil {
						acknowledged++
					}
					time.Sleep(10 * time.Millisecond)
				}
			})
			time.Sleep(time.Second)
			w.close(stopped)
			time.Sleep(5 * time.Second)
			cancel()
			wg.Wait()
			w.start(stopped)
			if resp, err := w.server(follower).KVKeys(w.Context(), api.KVKeysRequest{Prefix: "key/",
				QueryOptions: consistent()}); err != nil || len(resp.Keys) < acknowledged {
				w.Fatalf("round %d: KVKeys() = %d keys, %v; want at least %d", round, len(resp.Keys), err, acknowledged)
			}
			w.waitFor(20*time.Second, "the restarted server to catch up", func() bool {
				resp, err := w.server(stopped).KVKeys(w.Context(),
					api.KVKeysRequest{Prefix: "key/", QueryOptions: stale()})
				return err == nil && len(resp.Keys) >= acknowledged
			})
		}
		if acknowledged < 400 {
			w.Errorf("%d writes were acknowledged, want at least 400", acknowledged)
		}
		w.waitForEqualStates(1, 2, 3)
	})
}

// waitForEqualStates waits until the servers have equal states.
func (w *world) waitForEqualStates(servers ...int) {
	w.Helper()
	digests := map[string]string{}
	w.waitFor(10*time.Second, "equal state machines", func() bool {
		clear(digests)
		for _, i := range servers {
			d, err := w.server(i).StateDigest()
			if err != nil {
				w.Fatal(err)
			}
			digests[d] = fmt.Sprint(i)
		}
		return len(digests) == 1
	})
}

func TestRestartOfAllServers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.mustPut(1, "key", "v")
		for i := 1; i <= 3; i++ {
			w.close(i)
		}
		time.Sleep(time.Hour)
		for _, i := range []int{3, 1, 2} {
			w.start(i) // without a new join
		}
		w.leader()
		for i := 1; i <= 3; i++ {
			w.wantGet(i, "key", consistent(), "v")
		}
		time.Sleep(10 * time.Second)
		if m := w.server(1).Members(); len(m) != 3 {
			w.Errorf("server 1 sees %d members, want 3", len(m))
		}
	})
}

func TestLongTombstoneReapingWritesOneLogEntry(t *testing.T) {
	testenv.Long(t)
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.mustPut(1, "key", "v")
		if _, err := w.server(1).KVApply(w.Context(), api.KVApplyRequest{Op: api.KVDelete,
			Entry: api.DirEntry{Key: "key"}}); err != nil {
			w.Fatal(err)
		}
		time.Sleep(time.Second) // lets the deletion reach server 1, which may be a follower
		index := w.server(1).Raft().Status().Last
		time.Sleep(14 * time.Minute)
		if last := w.server(1).Raft().Status().Last; last != index {
			w.Errorf("an idle cluster wrote %d entries, want 0", last-index)
		}
		time.Sleep(3 * time.Minute)
		if last := w.server(1).Raft().Status().Last; last != index+1 {
			w.Errorf("reaping wrote %d entries, want 1", last-index)
		}
		w.waitForEqualStates(1, 2, 3)
		time.Sleep(20 * time.Minute)
		if last := w.server(1).Raft().Status().Last; last != index+1 {
			w.Errorf("20m after reaping, the log has grown by %d entries in total, want 1", last-index)
		}
	})
}

func TestErrorTextOfLeaderIsForwarded(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		_, err := w.server(w.follower()).KVApply(w.Context(), api.KVApplyRequest{Op: "swap",
			Entry: api.DirEntry{Key: strings.Repeat("k", 1000)}})
		if fault.Of(err) != fault.Internal || err.Error() != `raft apply failed: kv: unknown operation "swap"` {
			w.Errorf("KVApply(swap) = %v: %v; want the leader's error", fault.Of(err), err)
		}
	})
}
