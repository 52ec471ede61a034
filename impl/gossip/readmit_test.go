package gossip_test

import (
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

// The padded pool has 40 members, two of which are servers.
const (
	paddedSize   = 40
	firstServer  = 8
	secondServer = 9
)

// startPadded starts an agent with long tags, so that a pool of 40 takes as long to gossip as one of a hundred. The
// agents below 10 have the shortest, which memberlist sends last.
func (w *world) startPadded(i int) {
	port := ""
	if i == firstServer || i == secondServer {
		port = "8300"
	}
	w.tags = gossip.Tags("dc1", name(i), "1.0.0", netip.AddrPortFrom(addr(i), 8301), port)
	if i >= 10 {
		w.tags["padding"] = strings.Repeat("x", 280)
	}
	w.start(i)
}

func (w *world) startPaddedPool() {
	for i := 1; i <= paddedSize; i++ {
		w.startPadded(i)
		if i > 1 {
			w.join(i, 1)
		}
	}
	time.Sleep(20 * time.Second)
}

// serversListing returns how many servers of the padded pool list an agent as alive.
func (w *world) serversListing(agent int) (n int) {
	isAlive := func(m api.Member) bool { return m.Name == name(agent) && m.Status == gossip.StatusAlive }
	for _, server := range []int{firstServer, secondServer} {
		if slices.ContainsFunc(w.pool(server).Members(), isAlive) {
			n++
		}
	}
	return n
}

// fail closes agents, and waits until the servers of the padded pool have noticed.
func (w *world) fail(agents ...int) {
	for _, i := range agents {
		w.close(i)
	}
	for slices.ContainsFunc(agents, func(i int) bool { return w.serversListing(i) > 0 }) {
		time.Sleep(time.Second)
	}
}

func TestServersReadmitAtOnceInLargePool(t *testing.T) {
	inWorld(t, func(w *world) {
		const limit = 100 * time.Millisecond // less than a round of gossip
		wantReadmitted := func(i int, how string) {
			w.Helper()
			time.Sleep(limit)
			if n := w.serversListing(i); n != 2 {
				w.Errorf("%v after %s restarted %s, %d servers list it as alive, want 2", limit, name(i), how, n)
			}
		}
		w.startPaddedPool()
		for era := range uint64(5) { // each change of its tags raises the incarnation number
			w.pool(2).SetEra(1 + era)
			time.Sleep(2 * time.Second)
		}
		w.fail(1, 2, 3)

		w.startPadded(1)
		wantReadmitted(1, "with its peers file")

		w.startPadded(2) // joins its first peer, which does not know of the failure
		time.Sleep(limit)
		stopRecalls := w.recallAt(firstServer)
		wantReadmitted(2, "through a member that has just restarted, and was recalled once")
		stopRecalls()

		if err := w.machine(3).Disk().RemoveAll(peersFile); err != nil {
			w.Fatal(err)
		}
		w.startPadded(3)
		w.join(3, paddedSize)
		wantReadmitted(3, "without a peers file")
	})
}

// TestUnreachableOwnPortDelaysLittle restarts a member of a large pool whose requests to Config.Bind get no response.
func TestUnreachableOwnPortDelaysLittle(t *testing.T) {
	inWorld(t, func(w *world) {
		const agent, silent = 1, 99
		w.startPaddedPool()
		w.fail(agent)
		w.machine(silent).Cut()

		w.machine(agent).Enter()
		own := netip.AddrPortFrom(addr(agent), 8301)
		transport, err := gossip.Listen(w.Context(), own.String(), own)
		if err != nil {
			w.Fatal(err)
		}
		begin := time.Now()
		w.pools[agent], err = gossip.Start(w.Context(), gossip.Config{
			Name: name(agent), Advertise: own, Tags: gossip.Tags("dc1", name(agent), "1.0.0", own, ""),
			Transport: transport, Bind: netip.AddrPortFrom(addr(silent), 8301).String(),
			PeersFile: peersFile, Logger: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			w.Fatal(err)
		}
		w.join(agent, paddedSize)
		if took, limit := time.Since(begin), 1500*time.Millisecond; took > limit {
			w.Errorf("Start and Join took %v, want at most %v", took, limit)
		}
		time.Sleep(10 * time.Second)
		if n := w.serversListing(agent); n != 2 {
			w.Errorf("10s after the join, %d servers list %s as alive, want 2", n, name(agent))
		}
	})
}
