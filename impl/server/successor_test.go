package server_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/client/aclcache"
	"tribune/impl/request"
	"tribune/impl/rpc"
	"tribune/impl/server"
	"tribune/netmodel"
	"tribune/sim/simdisk"
	"tribune/sim/simnet"
)

// deposeBehindClosedPort closes the leader's port, and waits until it has had the time to find its successor.
func (w *world) deposeBehindClosedPort(leader int, followers []int) (successor int, open func()) {
	w.Helper()
	open = w.closePort(leader, followers...)
	successor = w.leader(leader)
	time.Sleep(3 * time.Second)
	return successor, open
}

func TestDeposedLeaderForwardsStaleReads(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		blocking := stale()
		blocking.MinQueryIndex = w.mustPut(leader, "k", "old")
		watch := w.startRead(leader, "k", blocking)
		successor, open := w.deposeBehindClosedPort(leader, followers)

		w.mustPut(successor, "k", "new")
		w.wantGet(leader, "k", stale(), "new")
		time.Sleep(time.Second)
		select {
		case <-watch.done:
			if watch.err != nil || watch.value != "new" {
				w.Errorf("a stale blocking query from before the deposition = %q, %v; want the successor's value", watch.value, watch.err)
			}
		default:
			w.Error("a stale blocking query from before the deposition still waits, want the successor's value")
		}

		// Its clients must not see the old value again while it catches up.
		w.mustPut(leader, "k", "newer")
		open()
		for range 300 {
			w.wantGet(leader, "k", stale(), "newer")
			time.Sleep(10 * time.Millisecond)
		}
	})
}

// A client that hangs up is no failure of the successor, so other reads must not wait for the next search.
func TestClientThatHangsUpDelaysNoStaleRead(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		successor, open := w.deposeBehindClosedPort(leader, followers)
		defer open()
		blocking := api.KVRequest{Key: "k", QueryOptions: stale()}
		blocking.MinQueryIndex = w.mustPut(successor, "k", "new")
		for range 10 {
			ctx, hangUp := context.WithCancel(w.Context())
			time.AfterFunc(110*time.Millisecond, hangUp)
			_, _ = w.server(leader).KVGet(ctx, blocking) // nobody gets this result
			start := time.Now()
			w.wantGet(leader, "k", stale(), "new")
			if took, limit := time.Since(start), 10*time.Millisecond; took > limit {
				w.Errorf("a stale read after another client hung up took %v, want at most %v", took, limit)
			}
		}
	})
}

// A deposed leader forwards its stale reads, whose clients have seen the last write of the new leader's predecessor.
func TestNewLeaderAppliesItsLogBeforeAForwardedStaleRead(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		w.mustPut(leader, "k", "old")
		time.Sleep(time.Second)
		w.mustPut(leader, "k", "new")
		w.machine(leader).Cut() // before the followers learn of the commit
		defer w.machine(leader).Heal()
		for _, i := range followers {
			w.slowSyncs(i, 200*time.Millisecond, func() bool { return true })
		}
		elected := -1
		for elected < 0 {
			time.Sleep(time.Millisecond)
			elected = slices.IndexFunc(followers, func(i int) bool { return w.server(i).Raft().IsLeader() })
		}

		w.machine(followers[1-elected]).Enter()
		client := rpc.NewClient()
		defer client.Close()
		address := addr(followers[elected]).String() + ":8300"
		got, err := rpc.Call[api.KVResponse](w.Context(), client, address, "Forwarded.KV.Get", api.KVRequest{Key: "k", QueryOptions: stale()})
		w.must(err)
		if value := string(got.Entries[0].Value); value != "new" {
			w.Errorf("a stale read that is forwarded to a new leader = %q, want \"new\"", value)
		}
	})
}

// slowSyncs delays each sync of a server that begins while isSlow returns true.
func (w *world) slowSyncs(i int, delay time.Duration, isSlow func() bool) {
	w.machine(i).Disk().Observe(func(o simdisk.Operation) <-chan struct{} {
		if o.Op != "sync" || o.After || !isSlow() {
			return nil
		}
		done := make(chan struct{})
		time.AfterFunc(delay, func() { close(done) })
		return done
	})
}

func TestDeposedLeaderServesStaleReadsWithoutASuccessor(t *testing.T) {
	for name, lose := range unfitServers() {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				w.mustPut(leader, "k", "old")
				successor, open := w.deposeBehindClosedPort(leader, followers)
				defer open()
				w.machine(leader).Enter() // the test must not hang with the successor
				defer lose(w, successor)()
				for range 30 {
					start := time.Now()
					w.wantGet(leader, "k", stale(), "old")
					if took, limit := time.Since(start), 1500*time.Millisecond; took > limit {
						w.Errorf("a stale read after the loss of the successor took %v, want at most %v", took, limit)
					}
					time.Sleep(100 * time.Millisecond)
				}
			})
		})
	}
}

func TestLeaderDeposedForItsDiskServesCurrentStaleReads(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		defer w.keepWriting(followers[0])()
		var isSlow atomic.Bool
		isSlow.Store(true)
		w.slowSyncs(leader, 3*time.Second, isSlow.Load)
		successor := w.leader(leader)
		time.Sleep(15 * time.Second)
		// One slow search for the successor must not pass for a slow link.
		endDelay := w.lab.Net().Add(simnet.Slow("hiccup", w.links(leader, followers...), netmodel.Constant(3*time.Second)))
		time.Sleep(3 * time.Second)
		endDelay()
		time.Sleep(5 * time.Second)
		for i := range 20 {
			isSlow.Store(i < 10)
			w.mustPut(successor, "k", strconv.Itoa(i))
			time.Sleep(500 * time.Millisecond)
			w.wantGet(leader, "k", stale(), strconv.Itoa(i))
		}
	})
}

// Behind a slow link, a follower's state is always some round trips old, and a forwarded read takes one.
func TestDistantFormerLeaderServesItsOwnStaleReads(t *testing.T) {
	for _, delay := range []time.Duration{400 * time.Millisecond, time.Second} {
		t.Run(delay.String(), func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				successor, open := w.deposeBehindClosedPort(leader, followers)
				w.mustPut(successor, "k", "new")
				defer w.keepWriting(successor)()
				defer w.lab.Net().Add(simnet.Slow("far", w.links(leader, followers...), netmodel.Constant(delay)))()
				_, _, err := w.get(leader, "k", stale()) // this one takes the new delay for silence
				w.must(err)
				time.Sleep(10 * time.Second)
				w.wantGet(leader, "k", stale(), "new") // it gets no entries yet, so it must wait for its successor

				open()
				time.Sleep(30 * time.Second)
				start := time.Now()
				w.wantGet(leader, "k", stale(), "new")
				if took, limit := time.Since(start), 10*time.Millisecond; took > limit {
					w.Errorf("a stale read at a former leader that gets entries again took %v, want at most %v", took, limit)
				}
			})
		})
	}
}

func TestDistantLeaderBehindAClosedPortForwardsStaleReads(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		defer w.lab.Net().Add(simnet.Slow("far", w.links(leader, followers...), netmodel.Constant(100*time.Millisecond)))()
		successor, open := w.deposeBehindClosedPort(leader, followers)
		defer open()
		time.Sleep(5 * time.Second) // twenty round trips, and the handshakes
		w.mustPut(successor, "k", "new")
		w.wantGet(leader, "k", stale(), "new")
	})
}

// The link's largest probe takes over half a second here.
func TestLeaderBehindAClosedPortForwardsStaleReadsOverANarrowLink(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		defer w.lab.Net().Add(simnet.Throttle("narrow", w.links(leader, followers...), 256_000))()
		successor, open := w.deposeBehindClosedPort(leader, followers)
		defer open()
		time.Sleep(5 * time.Second)
		w.mustPut(successor, "k", "new")
		w.wantGet(leader, "k", stale(), "new")
	})
}

func TestFormerLeaderThatLagsForwardsWhateverRaftKnows(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		defer w.keepWriting(followers[0])()
		var isSlow atomic.Bool
		isSlow.Store(true)
		defer isSlow.Store(false)
		w.slowSyncs(leader, 3*time.Second, isSlow.Load)

		// Raft hears of the successor before a search finds it.
		name := w.machine(leader).Name()
		endOutbound := w.lab.Net().Add(simnet.Reject("outbound", func(p *simnet.Packet) bool { return p.From == name && p.ToPort == 8300 }))
		time.Sleep(20 * time.Second)
		endOutbound()
		time.Sleep(5 * time.Second)
		w.mustPut(followers[0], "k", "heard")
		w.wantGet(leader, "k", stale(), "heard")

		// Raft forgets the successor.
		defer w.closePort(leader, followers...)()
		time.Sleep(4 * defaultTimeout)
		w.mustPut(followers[0], "k", "forgotten")
		w.wantGet(leader, "k", stale(), "forgotten")
	})
}

// wrongJumboMTU stops a stream for good at its first segment of jumbo size. Gray would not do: simulated machines have an
// ordinary MTU, so they retransmit such a segment in smaller parts.
func wrongJumboMTU(links simnet.Match) simnet.Rule {
	const (
		mtu     = 9000
		ackSize = 40
	)
	return simnet.Rule{Name: "jumbo", Match: links, Start: func() simnet.Decide {
		isStuck := map[simnet.Packet]bool{}
		return func(p *simnet.Packet, _ time.Duration, _ *rand.Rand) simnet.Verdict {
			stream := simnet.Packet{From: p.From, To: p.To, FromPort: p.FromPort, ToPort: p.ToPort}
			if p.Size > mtu {
				isStuck[stream] = true
			}
			if isStuck[stream] && p.Size > ackSize {
				return simnet.Drop()
			}
			return simnet.Pass()
		}
	}}
}

// Forwarded over such a link, reads would take seconds, and often return to the older state.
func TestFormerLeaderBehindABadLinkServesItsOwnStaleReads(t *testing.T) {
	for name, rule := range map[string]func(links simnet.Match) simnet.Rule{
		"loss": func(links simnet.Match) simnet.Rule { return simnet.Lose("loss", links, netmodel.Bernoulli(0.5)) },
		"flapping": func(links simnet.Match) simnet.Rule {
			return simnet.Flap("flap", links, 0, 8200*time.Millisecond, 9*time.Second)
		},
		"wrong MTU":       func(links simnet.Match) simnet.Rule { return simnet.Gray("mtu", links, 400) },
		"wrong jumbo MTU": wrongJumboMTU,
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				w.mustPut(leader, "large", strings.Repeat("x", largeSize))
				defer w.lab.Net().Add(rule(w.links(leader, followers...)))()
				defer w.keepWritingLargeValues(leader, followers)()
				hasLagged := false
				for range 80 {
					time.Sleep(500 * time.Millisecond)
					start := time.Now()
					_, _, err := w.get(leader, "large", stale())
					if took, limit := time.Since(start), 10*time.Millisecond; err != nil || took > limit {
						w.Fatalf("a stale read = %v after %v, want success within %v", err, took, limit)
					}
					node := w.server(leader).Raft()
					if !node.IsLeader() && time.Since(node.Fresh()) > 2*time.Second {
						hasLagged = true
					}
				}
				if !hasLagged {
					w.Error("the server has never lagged as a former leader, so the test shows nothing")
				}
			})
		})
	}
}

// The test of the link gets stuck. That must not look like a slow successor.
func TestWrongJumboMTUDelaysNoProbeOfTheSuccessor(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers, value := w.startMeasuredDefaultCluster()
		defer w.lab.Net().Add(wrongJumboMTU(w.links(leader, followers...)))()
		defer w.keepWritingLargeValues(leader, followers)()
		w.leader(leader)
		var longest float64
		for range 20 {
			time.Sleep(500 * time.Millisecond)
			longest = max(longest, value(leader, "consul_raft_leader_delay"))
		}
		if longest > 100 {
			w.Errorf("the former leader reports a delay of %v ms for its successor, want at most 100", longest)
		}
	})
}

// largeSize is the size of a value that fills a jumbo frame.
const largeSize = 10000

// keepWritingLargeValues writes one large value at the leader, and further ones at the followers until stop is called.
// Behind a wrong MTU, the first deposes the leader, and the others keep it from catching up.
func (w *world) keepWritingLargeValues(leader int, followers []int) (stop func()) {
	large := strings.Repeat("x", largeSize)
	var write sync.WaitGroup
	write.Go(func() { _, _ = w.put(w.Context(), leader, "first", large) }) // the fault may fail it
	stopFirst := w.keepWritingPadded(followers[0], large)
	stopSecond := w.keepWritingPadded(followers[1], large)
	return func() {
		stopFirst()
		stopSecond()
		write.Wait()
	}
}

// The former leader's own state is older than what its clients have seen, so it is only the last resort.
func TestStaleReadsDoNotGoBackWhileTheSuccessorResponds(t *testing.T) {
	t.Run("slow disk, and a short pause of the successor", func(t *testing.T) {
		inWorld(t, 3, func(w *world) {
			leader, followers := w.startDefaultCluster(3)
			defer w.keepWriting(followers[0])()
			defer w.machine(leader).Disk().Slow(netmodel.Constant(3 * time.Second))()
			successor := w.leader(leader)
			time.Sleep(15 * time.Second)
			w.mustPut(successor, "k", "new")
			w.wantGet(leader, "k", stale(), "new")

			time.AfterFunc(700*time.Millisecond, w.machine(successor).Pause())
			w.wantGet(leader, "k", stale(), "new")
		})
	})
	t.Run("stalled disk, and a successor that stops", func(t *testing.T) {
		inWorld(t, 5, func(w *world) {
			leader, followers := w.startDefaultCluster(5)
			disk := w.machine(leader).Disk()
			stopWriting := w.keepWriting(followers[0])
			defer disk.Slow(netmodel.Constant(3 * time.Second))()
			successor := w.leader(leader)
			time.Sleep(15 * time.Second)
			defer disk.Stall()()
			stopWriting()
			w.mustPut(successor, "k", "new")

			w.close(successor)
			w.leader(leader)
			time.Sleep(time.Second)
			w.wantGet(leader, "k", stale(), "new")
		})
	})
	t.Run("slow link, and a port that closes and opens", func(t *testing.T) {
		inWorld(t, 3, func(w *world) {
			leader, followers := w.startDefaultCluster(3)
			successor, open := w.deposeBehindClosedPort(leader, followers)
			defer w.lab.Net().Add(simnet.Slow("far", w.links(leader, followers...), netmodel.Constant(time.Second)))()
			time.Sleep(10 * time.Second)
			defer w.keepWriting(successor)()
			time.AfterFunc(40*time.Second, open)
			seen := w.mustPut(successor, "load", "") // the former leader lacks this write
			for start := time.Now(); time.Since(start) < 70*time.Second; time.Sleep(time.Second) {
				_, meta, err := w.get(leader, "load", stale())
				w.must(err)
				if meta.Index < seen {
					w.Errorf("a stale read after %v has the index %d, want at least %d", time.Since(start), meta.Index, seen)
				}
				seen = meta.Index
			}
		})
	})
}

func TestFormerLeaderForwardsStaleReadsAfterAFullDisk(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		defer w.keepWriting(followers[0])()
		disk := w.machine(leader).Disk()
		endSlow := disk.Slow(netmodel.Constant(3 * time.Second))
		successor := w.leader(leader)
		time.Sleep(15 * time.Second)

		free := disk.Fail(simdisk.FailRule{Name: "full", Op: "write", Err: syscall.ENOSPC})
		w.waitFor(time.Minute, "the end of its raft node", func() bool { return w.server(leader).Raft().Closed() })
		defer w.closePort(leader, followers...)()
		time.Sleep(time.Second)
		free()
		endSlow()
		w.waitFor(time.Minute, "a new raft node", func() bool { return !w.server(leader).Raft().Closed() })
		time.Sleep(time.Second)

		w.mustPut(successor, "k", "new")
		w.wantGet(leader, "k", stale(), "new")
	})
}

// The queries of a client agent are not forwarded to the successor, so they may miss what it does.
func TestSuccessorConfirmsNoClientAgentOfTheFormerLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		_, open := w.deposeBehindClosedPort(leader, followers)
		defer open()
		const wait = 10 * time.Second
		time.Sleep(wait)

		w.machine(leader).Enter()
		if age := w.server(leader).ConfirmationAge(w.Context()); age > time.Second {
			w.Errorf("ConfirmationAge() at the former leader = %v, want at most 1s", age)
		}
		client := rpc.NewClient()
		defer client.Close()
		address := addr(leader).String() + ":8300"
		age, err := rpc.Call[time.Duration](w.Context(), client, address, request.Confirmation().Name, api.QueryOptions{})
		if err != nil || age < wait {
			w.Errorf("the confirmation for a client agent = %v, %v; want an age of at least %v", age, err, wait)
		}
	})
}

func TestStalledPredecessorIsNoSuccessor(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		first, followers := w.startDefaultCluster(3)
		w.mustPut(first, "k", "old")
		defer w.keepWriting(first)()
		defer w.stallSyncs(first, "")()
		time.Sleep(defaultTimeout)
		second := w.leader(first)
		w.mustPut(second, "k", "new")
		w.close(followers[0] + followers[1] - second)
		w.waitFor(time.Minute, "the end of the second term", func() bool { return !w.server(second).Raft().IsLeader() })
		time.Sleep(2 * time.Second)
		w.wantGet(second, "k", stale(), "new")
	})
}

func TestDeposedLeaderRefusesARevokedToken(t *testing.T) {
	const management = "11111111-2222-3333-4444-555555555555"
	inWorld(t, 3, func(w *world) {
		for i := 1; i <= 3; i++ {
			w.start(i, func(c *server.Config) {
				c.ACL = server.ACLConfig{Enabled: true, DownPolicy: aclcache.ExtendCache, TTL: time.Hour, InitialManagement: management}
			})
		}
		w.join(2, 1)
		w.join(3, 1)
		apply := func(i int, op api.ACLOp, token api.ACLToken) *api.ACLToken {
			r := api.ACLApplyRequest{Op: op, ACLToken: &token, WriteOptions: api.WriteOptions{Token: management}}
			resp, err := request.ACLApply().Do(w.Context(), w.server(i), r)
			w.must(err)
			return resp.Token
		}
		leader := 0
		w.waitFor(30*time.Second, "a leader", func() bool {
			leader = leader%3 + 1
			return w.server(leader).Raft().IsLeader()
		})
		followers := []int{leader%3 + 1, (leader+1)%3 + 1}
		token := apply(leader, api.ACLCreate, api.ACLToken{})
		_, err := w.server(leader).Authorize(w.Context(), token.SecretID)
		w.must(err)

		defer w.closePort(leader, followers...)()
		time.Sleep(10 * time.Second)
		apply(followers[0], api.ACLDelete, api.ACLToken{AccessorID: token.AccessorID})
		if _, err := w.server(leader).Authorize(w.Context(), token.SecretID); !acl.IsNotFound(err) {
			w.Errorf("Authorize(a revoked token) at the deposed leader = %v, want %v", err, acl.ErrNotFound)
		}
		if _, _, err := w.get(leader, "k", api.QueryOptions{AllowStale: true, Token: token.SecretID}); !acl.IsNotFound(err) {
			w.Errorf("a stale read with a revoked token at the deposed leader = %v, want %v", err, acl.ErrNotFound)
		}

		// A handover leaves the deposed leader without a successor for a moment.
		for range 6 {
			var handover sync.WaitGroup
			handover.Go(func() {
				r := api.RaftPeerRequest{WriteOptions: api.WriteOptions{Token: management}}
				_, _ = request.TransferLeadership().Do(w.Context(), w.server(followers[0]), r) // the next round tries again
			})
			for start := time.Now(); time.Since(start) < 1100*time.Millisecond; time.Sleep(20 * time.Millisecond) {
				if _, err := w.server(leader).Authorize(w.Context(), token.SecretID); !acl.IsNotFound(err) {
					w.Fatalf("Authorize(a revoked token) during a handover = %v, want %v", err, acl.ErrNotFound)
				}
			}
			handover.Wait()
		}
	})
}

// The leader's disk stalls as it stores its successor's term. So raft has stepped down, and has not said so.
func TestSuccessorConfirmsNoServerAtWhichQueriesWait(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		watch := w.watchLock(leader)
		defer w.stallSyncs(leader, "meta.json.tmp")()
		name := w.machine(leader).Name()
		endCut := w.lab.Net().Add(simnet.Reject("cut", w.links(leader, followers...)))
		w.wantElection(followers, earliestSuccessor, time.Second)
		// It must hear of the term from its successor, and not in a response to its own entries.
		endOutbound := w.lab.Net().Add(simnet.Reject("outbound", func(p *simnet.Packet) bool { return p.From == name && p.ToPort == 8300 }))
		endCut()
		w.waitFor(2*time.Second, "the end of raft's leadership", func() bool { return !w.server(leader).Raft().IsLeader() })
		endOutbound()

		time.Sleep(20 * time.Second)
		select {
		case <-watch.done:
			if fault.Of(watch.err) != fault.NoLeader {
				w.Errorf("the holder's blocking query = %q, %v; want fault.NoLeader", watch.value, watch.err)
			}
		default:
			w.Error("the holder's blocking query still waits for a frozen state after the lock-delay, want an error")
		}
	})
}
