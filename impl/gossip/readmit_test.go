package gossip_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

// startPadded starts an agent with long tags, so that a pool of 40 takes as long to gossip as one of a hundred. The
// agents below 10 have the shortest, which memberlist sends last. The first two are servers.
func (w *world) startPadded(i int) {
	port := ""
	if i <= 2 {
		port = "8300"
	}
	w.tags = gossip.Tags("dc1", name(i), "1.0.0", netip.AddrPortFrom(addr(i), 8301), port)
	if i >= 10 {
		w.tags["padding"] = strings.Repeat("x", 280)
	}
	w.start(i)
}

func (w *world) listsAlive(observer, subject int) bool {
	return slices.ContainsFunc(w.pool(observer).Members(), func(m api.Member) bool {
		return m.Name == name(subject) && m.Status == gossip.StatusAlive
	})
}

func TestServersReadmitAtOnceInLargePool(t *testing.T) {
	const size = 40
	restarted := []int{5, 6, 7}
	inWorld(t, func(w *world) {
		for i := 1; i <= size; i++ {
			w.startPadded(i)
			if i > 1 {
				w.join(i, 1)
			}
		}
		time.Sleep(20 * time.Second)
		for _, hasPeers := range []bool{true, false} {
			for _, i := range restarted {
				w.close(i)
			}
			for slices.ContainsFunc(restarted, func(i int) bool { return w.listsAlive(1, i) || w.listsAlive(2, i) }) {
				time.Sleep(time.Second)
			}
			for _, i := range restarted {
				if hasPeers {
					w.startPadded(i)
					continue
				}
				if err := w.machine(i).Disk().RemoveAll(peersFile); err != nil {
					w.Fatal(err)
				}
				w.startPadded(i)
				w.join(i, size)
			}
			const limit = 100 * time.Millisecond // less than a round of gossip
			time.Sleep(limit)
			for _, i := range restarted {
				if !w.listsAlive(1, i) || !w.listsAlive(2, i) {
					w.Errorf("%v after its restart (with a peers file: %t), a server does not list %s as alive", limit, hasPeers, name(i))
				}
			}
			time.Sleep(5 * time.Second)
		}
	})
}
