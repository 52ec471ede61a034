package gossip_test

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tribune/impl/gossip"
	"tribune/sim/simnet"
)

// recallAt makes an agent recall the failed members, as a leader does, until stop is called.
func (w *world) recallAt(i int) (stop func()) {
	ctx, cancel := context.WithCancel(w.Context())
	pool := w.pool(i)
	var running sync.WaitGroup
	running.Go(func() { pool.Recall(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// count returns a counter of the packets that match from now on.
func (w *world) count(match simnet.Match) *atomic.Int64 {
	n := new(atomic.Int64)
	w.lab.Net().Add(simnet.Rule{Name: "count", Match: match, Start: func() simnet.Decide {
		return func(*simnet.Packet, time.Duration, *rand.Rand) simnet.Verdict {
			n.Add(1)
			return simnet.Pass()
		}
	}})
	return n
}

// partitionAfter separates the agents up to last from the others.
func (w *world) partitionAfter(last int) (heal func()) {
	return w.lab.Net().Add(simnet.Block("partition", func(p *simnet.Packet) bool {
		return (p.From <= name(last)) != (p.To <= name(last))
	}))
}

func (w *world) wantReunited(i int) {
	w.Helper()
	if len(w.pool(i).Reunited()) == 0 {
		w.Errorf("%s: Reunited() has not received, want a signal after the partition", name(i))
	}
}

func TestRecallAfterPartition(t *testing.T) {
	// After the shorter ones memberlist still holds the verdicts, and after the longest it has forgotten the members.
	for _, length := range []time.Duration{15300 * time.Millisecond, 40700 * time.Millisecond, 5 * time.Minute} {
		inWorld(t, func(w *world) {
			w.startJoined(4)
			defer w.recallAt(1)()
			time.Sleep(5 * time.Second)
			heal := w.partitionAfter(3)
			time.Sleep(length)
			heal()
			time.Sleep(1200 * time.Millisecond)
			if got := w.view(1); !strings.Contains(got, alive(4)) {
				w.Errorf("Members() 1.2s after a partition of %v = %q, want %q in it", length, got, alive(4))
			}
			w.wantReunited(4)
			time.Sleep(4 * time.Second)
			for i := 1; i <= 4; i++ {
				w.wantView(i, alive(1, 2, 3, 4))
			}
		})
	}
}

func TestClientAgentRecallsServers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.tags = gossip.Tags("dc1", "1", "", netip.AddrPortFrom(addr(1), 8301), "8300")
		w.start(1)
		w.tags = nil
		w.start(2)
		w.join(2, 1)
		heal := w.partitionAfter(1)
		time.Sleep(time.Minute)
		w.wantView(2, "node01:failed node02:alive")
		w.lab.Net().Add(simnet.Block("no exchange of lists", simnet.Of(simnet.TCP, nil)))
		heal()
		time.Sleep(1200 * time.Millisecond)
		w.wantView(2, alive(1, 2))
		w.wantReunited(2)
	})
}

func TestRecallOfManyMembers(t *testing.T) {
	const size = 41 // more than one batch
	inWorld(t, func(w *world) {
		w.start(1)
		defer w.recallAt(1)()
		// Each member fails before the next joins, so that the pool stays small and the test fast.
		for i := 2; i <= size; i++ {
			w.start(i)
			w.join(i, 1)
			w.machine(i).Cut()
			time.Sleep(20 * time.Second)
		}
		time.Sleep(time.Minute)
		w.lab.Net().Add(simnet.Block("no exchange of lists", simnet.Of(simnet.TCP, nil)))
		if got := w.view(1); strings.Count(got, "failed") != size-1 {
			w.Fatalf("Members() = %q, want all others failed", got)
		}
		for i := 2; i <= size; i++ {
			w.machine(i).Heal()
		}
		time.Sleep(1500 * time.Millisecond)
		if got := w.view(1); strings.Contains(got, "failed") {
			w.Errorf("Members() 1.5s after the partition = %q, want none failed", got)
		}
	})
}

func TestCostOfRecalls(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(4)
		defer w.recallAt(1)()
		time.Sleep(5 * time.Second)
		w.close(4)
		time.Sleep(2 * time.Minute)
		packets := w.count(simnet.Of(simnet.UDP, func(p *simnet.Packet) bool { return p.To == name(4) }))
		time.Sleep(time.Minute)
		if n := packets.Load(); n < 59 || n > 61 {
			w.Errorf("a dead member was sent %d packets in a minute, want one a second", n)
		}
	})
}

func TestStrangerIgnoresRecall(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(2)
		w.pool(1).SetCluster(1)
		w.pool(2).SetCluster(1)
		defer w.recallAt(1)()
		heal := w.partitionAfter(1)
		time.Sleep(2 * time.Minute)
		w.pool(2).SetCluster(2)
		packets := w.count(simnet.Of(simnet.UDP, func(p *simnet.Packet) bool { return p.From == name(2) }))
		heal()
		time.Sleep(10 * time.Second)
		if n := packets.Load(); n > 0 {
			w.Errorf("an agent of another cluster responded with %d packets, want none", n)
		}
	})
}
