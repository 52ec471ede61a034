package server_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/impl/api"
	"tribune/internal/testenv"
	"tribune/netmodel"
)

// createSession creates a session through server i. Its node is s1, unless change sets another.
func (w *world) createSession(i int, change func(*api.Session)) string {
	w.Helper()
	s := api.Session{Node: "s1", NodeChecks: []string{api.SerfCheckID}}
	if change != nil {
		change(&s)
	}
	resp, err := w.server(i).SessionApply(w.Context(), api.SessionApplyRequest{Op: api.SessionCreate, Session: s})
	if err != nil {
		w.Fatal(err)
	}
	return resp.ID
}

func (w *world) lock(i int, key, session string) bool {
	w.Helper()
	resp, err := w.server(i).KVApply(w.Context(), api.KVApplyRequest{Op: api.KVLock, Entry: api.DirEntry{Key: key,
		Session: session}})
	if err != nil {
		w.Fatal(err)
	}
	return resp.OK
}

// lockHolder returns the session that has locked a key.
func (w *world) lockHolder(i int, key string) string {
	w.Helper()
	resp, err := w.server(i).KVGet(w.Context(), api.KVRequest{Key: key, QueryOptions: consistent()})
	if err != nil || len(resp.Entries) != 1 {
		w.Fatalf("KVGet(%q) = %+v, %v; want one entry", key, resp, err)
	}
	return resp.Entries[0].Session
}

// waitForNode waits until server i's catalog has a server's node at its address, such as s2 at 10.0.0.2, with a passing serfHealth.
func (w *world) waitForNode(i int, node string) {
	w.Helper()
	address := "10.0.0." + strings.TrimPrefix(node, "s")
	w.waitFor(time.Minute, node+" in the catalog", func() bool {
		return strings.Contains(w.catalog(i), node+"@"+address+" serfHealth=passing")
	})
}

func TestInvalidSessions(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.waitForNode(1, "s1")
		for want, s := range map[string]api.Session{
			"Must provide Node":                           {},
			"Invalid Behavior setting 'explode'":          {Node: "s1", Behavior: "explode"},
			"Session TTL 'soon' invalid":                  {Node: "s1", TTL: "soon"},
			"must be between [10s=24h0m0s]":               {Node: "s1", TTL: "1s"},
			"Missing node registration":                   {Node: "unknown"},
			"Missing check 'nothing' registration":        {Node: "s1", NodeChecks: []string{"nothing"}},
			"Missing check 'of a service' registration":   {Node: "s1", ServiceChecks: []api.ServiceCheck{{ID: "of a service"}}},
			"Invalid Session TTL '172800000000000', must": {Node: "s1", TTL: "48h"},
		} {
			if _, err := w.server(1).SessionApply(w.Context(), api.SessionApplyRequest{Op: api.SessionCreate,
				Session: s}); err == nil || !strings.Contains(err.Error(), want) {
				w.Errorf("creating session %+v = %v, want an error containing %q", s, err, want)
			}
		}
		if _, err := w.server(1).KVApply(w.Context(), api.KVApplyRequest{Op: api.KVLock,
			Entry: api.DirEntry{Key: "k", Session: "none"}}); err == nil ||
			err.Error() != `raft apply failed: invalid session "none"` {
			w.Errorf(`lock with an unknown session = %v, want raft apply failed: invalid session "none"`, err)
		}
	})
}

func TestEndOfSession(t *testing.T) {
	register := func(w *world, status string) {
		_, err := w.server(1).Register(w.Context(), api.RegisterRequest{
			Node: "ext", Address: "192.0.2.1", Service: &api.NodeService{Service: "web"},
			Checks: []api.HealthCheck{{CheckID: "up", Status: status}, {CheckID: "web-up", Status: "passing", ServiceID: "web"}},
		})
		if err != nil {
			w.Fatal(err)
		}
	}
	deregister := func(w *world, r api.DeregisterRequest) {
		if _, err := w.server(1).Deregister(w.Context(), r); err != nil {
			w.Fatal(err)
		}
	}
	for name, end := range map[string]func(w *world, id string){
		"a check turns critical": func(w *world, _ string) { register(w, "critical") },
		"a check is removed": func(w *world, _ string) {
			deregister(w, api.DeregisterRequest{Node: "ext", CheckID: "up"})
		},
		"a service is removed": func(w *world, _ string) {
			deregister(w, api.DeregisterRequest{Node: "ext", ServiceID: "web"})
		},
		"the node is removed": func(w *world, _ string) { deregister(w, api.DeregisterRequest{Node: "ext"}) },
		"it is destroyed": func(w *world, id string) {
			if _, err := w.server(1).SessionApply(w.Context(), api.SessionApplyRequest{Op: api.SessionDestroy,
				Session: api.Session{ID: id}}); err != nil {
				w.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.start(1)
				w.leader()
				register(w, "warning") // a warning does not end the session
				onExternalNode := func(s *api.Session) {
					s.Node = "ext"
					s.NodeChecks = []string{"up"}
					s.ServiceChecks = []api.ServiceCheck{{ID: "web-up"}}
				}
				id := w.createSession(1, onExternalNode)
				if !w.lock(1, "k", id) || w.lockHolder(1, "k") != id {
					w.Fatal("locking the free key k failed, want success")
				}
				end(w, id)
				if holder := w.lockHolder(1, "k"); holder != "" {
					w.Errorf("the lock is held by %q, want it released", holder)
				}
				if resp, err := w.server(1).SessionRead(w.Context(), api.SessionRequest{ID: id}); err != nil ||
					len(resp.Items) != 0 {
					w.Errorf("SessionRead() = %+v, %v; want no session", resp, err)
				}
			})
		})
	}
}

// TestLockDelaySurvivesNewLeader ends a session that holds a lock. Acquiring the lock must fail during the
// lock-delay, both before and after a change of leader.
func TestLockDelaySurvivesNewLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.waitForNode(1, "s1")
		withLockDelay := func(s *api.Session) {
			s.LockDelay = 30 * time.Second
			s.NodeChecks = nil
		}
		first := w.createSession(1, withLockDelay)
		second := w.createSession(1, func(s *api.Session) { s.NodeChecks = nil })
		if !w.lock(1, "k", first) {
			w.Fatal("locking the free key k failed, want success")
		}
		if _, err := w.server(1).SessionApply(w.Context(), api.SessionApplyRequest{Op: api.SessionDestroy,
			Session: api.Session{ID: first}}); err != nil {
			w.Fatal(err)
		}
		ended := time.Now()
		leader := w.leader()
		if w.lock(leader, "k", second) {
			w.Error("lock within the lock-delay succeeded, want a refusal")
		}
		w.close(leader)
		next := w.leader()
		if w.lock(next, "k", second) {
			w.Errorf("the new leader granted the lock %v after the session ended, want a refusal", time.Since(ended))
		}
		time.Sleep(31 * time.Second) // longer than the lock-delay
		if !w.lock(next, "k", second) {
			w.Error("lock after the lock-delay was refused, want success")
		}
	})
}

// An isolated leader must fail a renewal or a lock request: a new leader may have ended the session,
// or changed the holder of the lock.
func TestIsolatedLeaderRefusesRenewalsAndLocks(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.waitForNode(1, "s1")
		withLockDelay := func(s *api.Session) {
			s.LockDelay = 30 * time.Second
			s.NodeChecks = nil
		}
		first := w.createSession(1, withLockDelay)
		second := w.createSession(1, withLockDelay)
		if !w.lock(1, "k", first) {
			w.Fatal("locking the free key k failed, want success")
		}
		if _, err := w.server(1).SessionApply(w.Context(), api.SessionApplyRequest{Op: api.SessionDestroy,
			Session: api.Session{ID: first}}); err != nil {
			w.Fatal(err)
		}
		old := w.leader()
		w.machine(old).Cut()
		var wg sync.WaitGroup
		wg.Go(func() {
			if resp, err := w.server(old).SessionRenew(w.Context(), api.SessionRequest{ID: second}); err == nil {
				w.Errorf("SessionRenew() on the old leader = %+v, want an error", resp.Items)
			}
		})
		wg.Go(func() {
			if resp, err := w.server(old).KVApply(w.Context(),
				api.KVApplyRequest{Op: api.KVLock, Entry: api.DirEntry{Key: "k", Session: second}}); err == nil {
				w.Errorf("KVApply(lock) on the old leader = %t, want an error", resp.OK)
			}
		})
		wg.Go(func() {
			lock := &api.TxnKVOp{Verb: api.TxnLock, Key: "k", Session: second}
			if resp, err := w.server(old).TxnApply(w.Context(), api.TxnRequest{Ops: []api.TxnOp{{KV: lock}}}); err == nil {
				w.Errorf("TxnApply(lock) on the old leader = %+v, want an error", resp)
			}
		})
		wg.Wait()
	})
}

// A server that starts from a snapshot restarts the lock-delays in it, so expired ones must be removed from the state.
func TestOldLockDelaysAreRemoved(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.waitForNode(1, "s1")
		withLockDelay := func(s *api.Session) {
			s.LockDelay = time.Minute
			s.NodeChecks = nil
		}
		first := w.createSession(1, withLockDelay)
		second := w.createSession(1, withLockDelay)
		if !w.lock(1, "k", first) {
			w.Fatal("locking the free key k failed, want success")
		}
		if _, err := w.server(1).SessionApply(w.Context(), api.SessionApplyRequest{Op: api.SessionDestroy,
			Session: api.Session{ID: first}}); err != nil {
			w.Fatal(err)
		}
		time.Sleep(17 * time.Minute)
		if err := w.server(1).Raft().Snapshot(); err != nil {
			w.Fatal(err)
		}
		w.close(1)
		w.start(1)
		w.leader()
		if !w.lock(1, "k", second) {
			w.Error("lock(k) after a restart = false, want true: its lock-delay expired long ago")
		}
	})
}

// TestLongSessionExpires checks that a session ends one to two TTLs after its last renewal, or up to 2 s later.
func TestLongSessionExpires(t *testing.T) {
	testenv.Long(t)
	const ttl = 20 * time.Second
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.waitForNode(1, "s1")
		id := w.createSession(1, func(s *api.Session) {
			s.TTL = ttl.String()
			s.NodeChecks = nil
		})
		follower := w.follower()
		for range 10 {
			time.Sleep(ttl)
			if resp, err := w.server(follower).SessionRenew(w.Context(), api.SessionRequest{ID: id}); err != nil ||
				len(resp.Items) != 1 {
				w.Fatalf("timely SessionRenew() = %+v, %v; want the session", resp, err)
			}
		}
		renewed := time.Now()
		w.waitFor(3*ttl, "the end of the session", func() bool {
			resp, err := w.server(follower).SessionRead(w.Context(),
				api.SessionRequest{ID: id, QueryOptions: consistent()})
			return err == nil && len(resp.Items) == 0
		})
		if elapsed := time.Since(renewed); elapsed < ttl || elapsed > 2*ttl+2*time.Second {
			w.Errorf("the session ended %v after its renewal, want between one TTL and two TTLs plus 2s", elapsed)
		}
		if resp, err := w.server(follower).SessionRenew(w.Context(), api.SessionRequest{ID: id}); err != nil ||
			len(resp.Items) != 0 {
			w.Errorf("SessionRenew() after the expiry = %+v, %v; want no session", resp, err)
		}
		w.waitForEqualStates(1, 2, 3)
	})
}

// createSessions creates sessions with a TTL, all at once, and returns their IDs in the order in which they will expire.
func (w *world) createSessions(i, n int, ttl time.Duration) []string {
	w.Helper()
	s := w.server(i)
	create := api.SessionApplyRequest{Op: api.SessionCreate, Session: api.Session{Node: "s1", TTL: ttl.String()}}
	ids := make([]string, n)
	var clients errgroup.Group
	clients.SetLimit(500)
	for k := range ids {
		clients.Go(func() error {
			resp, err := s.SessionApply(w.Context(), create)
			ids[k] = resp.ID
			return err
		})
	}
	if err := clients.Wait(); err != nil {
		w.Fatalf("SessionApply(%+v) = %v, want success", create, err)
	}
	slices.Sort(ids)
	return ids
}

// A new leader gives 3,000 abandoned sessions one deadline, and each sync takes 10 ms. The locks of dead holders are free
// within the two seconds of docs/agent/guarantees.md: that of the last of these sessions, and that of one that is due just after them.
func TestLockIsFreedAmongManyExpiredSessions(t *testing.T) {
	const (
		ttl      = 10 * time.Second
		promised = 2 * time.Second
	)
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		old := w.leader()
		w.waitForNode(old, "s1")
		abandoned := w.createSessions(old, 3000, ttl)
		holders := map[string]string{"last": abandoned[len(abandoned)-1], "later": abandoned[0]} // by key
		for key, id := range holders {
			if !w.lock(old, key, id) {
				w.Fatalf("lock(%s) = false, want true", key)
			}
		}
		for i := 1; i <= 3; i++ {
			w.machine(i).Disk().Slow(netmodel.Constant(10 * time.Millisecond))
		}
		w.close(old)
		leader := w.leader()
		time.Sleep(w.server(leader).Raft().SkippedTimeout()) // the leases begin after it
		due := map[string]time.Time{"last": time.Now().Add(2 * ttl)}
		time.Sleep(100 * time.Millisecond)
		if _, err := w.server(leader).SessionRenew(w.Context(), api.SessionRequest{ID: holders["later"]}); err != nil {
			w.Fatalf("SessionRenew() = %v, want success", err)
		}
		due["later"] = time.Now().Add(2 * ttl)
		time.Sleep(2*ttl - time.Second)
		for key, id := range holders {
			if got := w.lockHolder(leader, key); got != id {
				w.Errorf("before its session is due, the holder of %s is %q, want %s", key, got, id)
			}
		}
		w.waitFor(2*time.Minute, "the release of the locks", func() bool {
			for key := range holders {
				if w.lockHolder(leader, key) != "" {
					continue
				}
				if late := time.Since(due[key]); late > promised {
					w.Errorf("the lock %s was free %v after its session was due, want at most %v", key, late, promised)
				}
				delete(holders, key)
			}
			return len(holders) == 0
		})
	})
}

// More sessions expire together than the leader destroys at a time, and a stalled disk delays the end of the first ones.
// Meanwhile the last one can still be renewed, but the first one cannot.
func TestRenewalWhileOtherSessionEnds(t *testing.T) {
	const ttl = 10 * time.Second
	inWorld(t, 1, func(w *world) {
		s := w.start(1)
		w.leader()
		w.waitForNode(1, "s1")
		ids := w.createSessions(1, 300, ttl)
		first, last := ids[0], ids[len(ids)-1]
		time.Sleep(2*ttl - 2*time.Second)
		resume := w.stallSyncs(1, "")
		time.Sleep(4 * time.Second)
		time.AfterFunc(2*time.Second, resume)
		renew := func(id string) int {
			resp, err := s.SessionRenew(w.Context(), api.SessionRequest{ID: id})
			if err != nil {
				w.Errorf("SessionRenew(%s) = %v, want success", id, err)
			}
			return len(resp.Items)
		}
		if renew(last) != 1 {
			w.Error("SessionRenew(last) while the first session was being destroyed returned no session, want one")
		}
		if renew(first) != 0 {
			w.Error("SessionRenew(first) while it was being destroyed returned the session, want none")
		}
		time.Sleep(ttl)
		if renew(last) != 1 {
			w.Error("SessionRenew(last) one TTL after its renewal returned no session, want one")
		}
	})
}
