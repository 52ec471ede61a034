package server_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/request"
	"tribune/impl/server"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

// earliestSuccessor is the silence before an early election, less the time between a leader's messages.
const earliestSuccessor = 650 * time.Millisecond

func TestLeaderThatEndsIsSucceededWithinASecond(t *testing.T) {
	for _, servers := range []int{3, 5} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d servers, restart: %t", servers, restarts), func(t *testing.T) {
				inWorld(t, servers, func(w *world) {
					leader, followers := w.startDefaultCluster(servers)
					w.close(leader)
					if restarts {
						w.start(leader, defaultTiming)
					}
					w.wantElection(followers, 0, time.Second)
				})
			})
		}
	}
}

func TestNoEarlyElectionBesideAnOldVoter(t *testing.T) {
	for release, want := range map[string]time.Duration{"": defaultTimeout, "0.6.0": defaultTimeout, "0.10.0": time.Second} {
		t.Run(release, func(t *testing.T) {
			inWorld(t, 5, func(w *world) {
				leader, followers := w.startDefaultCluster(5)
				w.close(followers[3])
				w.start(followers[3], func(c *server.Config) {
					defaultTiming(c)
					c.Release = release
				})
				time.Sleep(5 * time.Second)
				w.close(leader)
				w.wantElection(followers, want-time.Second, want+time.Second)
			})
		})
	}
}

func TestEarlyElectionOnASlowLinkSplitsNoVote(t *testing.T) {
	for _, latency := range []time.Duration{100 * time.Millisecond, 300 * time.Millisecond, 500 * time.Millisecond} {
		t.Run(latency.String(), func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				defer w.lab.Net().Add(simnet.Slow("long", w.links(followers[0], followers[1]), netmodel.Constant(latency)))()
				defer w.lab.Net().Add(simnet.Reject("firewall", w.links(leader, followers...)))()
				w.wantElection(followers, earliestSuccessor, time.Second+6*latency) // a connection, a pre-vote and a vote
			})
		})
	}
}

func TestLeaderBehindAFirewallHidesNoStaleness(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		index := w.mustPut(leader, "k", "old")
		var reads sync.WaitGroup
		wantError := func(name string, read func(context.Context) error) {
			reads.Go(func() {
				w.machine(leader).Enter()
				ctx, cancel := context.WithTimeout(w.Context(), 3*time.Second)
				defer cancel()
				if err := read(ctx); err == nil {
					w.Errorf("%s at the deposed leader succeeded, want an error", name)
				}
			})
		}
		get := func(options api.QueryOptions) func(context.Context) error {
			return func(ctx context.Context) error {
				_, err := w.server(leader).KVGet(ctx, api.KVRequest{Key: "k", QueryOptions: options})
				return err
			}
		}
		wantError("a blocking query that times out", get(api.QueryOptions{MinQueryIndex: index, MaxQueryTime: 2 * time.Second}))
		defer w.lab.Net().Add(simnet.Reject("firewall", w.links(leader, followers...)))()
		w.wantElection(followers, earliestSuccessor, time.Second)
		w.mustPut(followers[0], "k", "new")
		overwritten := time.Now()
		time.Sleep(300 * time.Millisecond)

		if !w.server(leader).Raft().IsLeader() {
			w.Error("the deposed leader has stepped down, want it to lead until its timeout")
		}
		if age, meta := time.Since(overwritten), w.wantGet(leader, "k", stale(), "old"); meta.LastContact < age {
			w.Errorf("a stale read has LastContact %v, want at least %v", meta.LastContact, age)
		}
		wantError("a default read", get(api.QueryOptions{}))
		wantError("a consistent read", get(consistent()))
		wantError("a read with max_stale", get(api.QueryOptions{AllowStale: true, MaxStaleDuration: 200 * time.Millisecond}))
		wantError("a read of the raft group", func(ctx context.Context) error {
			_, err := request.RaftConfiguration().Do(ctx, w.server(leader), api.QueryOptions{})
			return err
		})
		reads.Wait()
	})
}

// The holder of a lock uses the leader behind the firewall. An operator destroys its session right after the election.
func TestHolderBehindAFirewallLearnsOfItsLossInTime(t *testing.T) {
	// The first suffices in any case. The second suffices only if the session outlasts the skipped timeout.
	for _, lockDelay := range []time.Duration{15 * time.Second, 11 * time.Second} {
		t.Run(lockDelay.String(), func(t *testing.T) { testHolderBehindAFirewall(t, lockDelay) })
	}
}

func testHolderBehindAFirewall(t *testing.T, lockDelay time.Duration) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		w.waitForNode(leader, "s1")
		withLockDelay := func(s *api.Session) {
			s.LockDelay = lockDelay
			s.NodeChecks = nil
		}
		holder := w.createSession(leader, withLockDelay)
		rival := w.createSession(leader, withLockDelay)
		if !w.lock(leader, "lock", holder) {
			w.Fatal("locking a free key failed, want success")
		}
		watch := w.watchLock(leader)

		defer w.lab.Net().Add(simnet.Reject("firewall", w.links(leader, followers...)))()
		w.wantElection(followers, earliestSuccessor, time.Second)
		if w.lock(followers[0], "lock", rival) {
			w.Fatal("the rival got the held lock after the election, want a refusal")
		}
		destroy := api.SessionApplyRequest{Op: api.SessionDestroy, Session: api.Session{ID: holder}}
		_, err := w.server(followers[0]).SessionApply(w.Context(), destroy)
		w.must(err)

		var renewal sync.WaitGroup
		defer renewal.Wait()
		renewal.Go(func() {
			w.machine(leader).Enter()
			if resp, err := w.server(leader).SessionRenew(w.Context(), api.SessionRequest{ID: holder}); err == nil {
				w.Errorf("SessionRenew() at the deposed leader = %+v, want an error", resp.Items)
			}
		})
		w.waitFor(2*lockDelay, "the rival's lock", func() bool { return w.lock(followers[0], "lock", rival) })
		select {
		case <-watch.done:
			if watch.err == nil {
				w.Errorf("the holder's blocking query = %q, want an error", watch.value)
			}
		default:
			w.Error("the rival has the lock while the holder's blocking query still waits, want that query to fail first")
		}
	})
}

// holdLock returns a session that holds the key "lock" without a lock-delay, as for the slot of a semaphore.
func (w *world) holdLock(leader int, ttl string) string {
	w.Helper()
	w.waitForNode(leader, "s1")
	holder := w.createSession(leader, func(s *api.Session) {
		s.NodeChecks = nil
		s.TTL = ttl
	})
	if !w.lock(leader, "lock", holder) {
		w.Fatal("locking a free key failed, want success")
	}
	return holder
}

// wantDestroyAfterTimeout destroys a session at once, which must take until the default timeout after an early election.
func (w *world) wantDestroyAfterTimeout(i int, id string, refused time.Time) {
	w.Helper()
	_, err := w.server(i).SessionApply(w.Context(), api.SessionApplyRequest{Op: api.SessionDestroy, Session: api.Session{ID: id}})
	earliest := earliestSuccessor + defaultTimeout
	if took := time.Since(refused); err != nil || took < earliest || took > earliest+time.Second {
		w.Errorf("destroying the holder = %v, %v after the first refusal; want success in the second after %v", err, took, earliest)
	}
}

func TestLockOutlastsTheTimeoutOfAVoterWithAHigherMultiplier(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		winner := followers[0]
		w.close(winner)
		w.start(winner, func(c *server.Config) { c.Raft.Multiplier = 2 })
		holder := w.holdLock(leader, "")
		time.Sleep(10 * time.Second)

		defer w.lab.Net().Add(simnet.Reject("firewall", w.links(leader, followers...)))()
		refused := time.Now()
		w.wantElection([]int{winner}, earliestSuccessor, time.Second)
		w.mustPut(winner, "lock", "value")
		if took := time.Since(refused); took > 2*time.Second {
			w.Errorf("a write that takes no lock returned %v after the first refusal, want at most 2s", took)
		}
		w.wantDestroyAfterTimeout(winner, holder, refused)
	})
}

func TestLockOutlastsTheTimeoutAfterASecondElection(t *testing.T) {
	inWorld(t, 5, func(w *world) {
		leader, followers := w.startDefaultCluster(5)
		holder := w.holdLock(leader, "")
		voters, absent := followers[:3], followers[3]
		w.close(absent)
		time.Sleep(time.Second)

		defer w.lab.Net().Add(simnet.Reject("firewall", w.links(leader, followers...)))()
		refused := time.Now()
		w.wantElection(voters, earliestSuccessor, time.Second)
		w.start(absent, defaultTiming)
		time.Sleep(time.Second)
		w.must(w.transfer(voters[0], id(absent)))
		if took := time.Since(refused); took > defaultTimeout {
			w.Fatalf("the transfer ended %v after the first refusal, want it within the timeout", took)
		}
		w.wantDestroyAfterTimeout(absent, holder, refused)
	})
}

func TestTTLBeginsAfterTheSkippedTimeout(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		const ttl = 10 * time.Second
		leader, followers := w.startDefaultCluster(3)
		w.holdLock(leader, ttl.String())
		rival := w.createSession(leader, func(s *api.Session) { s.NodeChecks = nil })

		defer w.lab.Net().Add(simnet.Reject("firewall", w.links(leader, followers...)))()
		w.wantElection(followers, earliestSuccessor, time.Second)
		elected := time.Now()
		w.waitFor(3*ttl, "the rival's lock", func() bool { return w.lock(followers[0], "lock", rival) })
		if got, want := time.Since(elected).Round(time.Second), defaultTimeout+2*ttl; got < want {
			w.Errorf("the rival got the lock %v after the election, want at least %v", got, want)
		}
	})
}
