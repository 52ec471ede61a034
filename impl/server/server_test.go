package server_test

import (
	"testing"
	"time"

	"tribune/impl/api"
)

func TestSingleServer(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.mustPut(1, "a", "1")
		for _, c := range []struct {
			o     api.QueryOptions
			level string
		}{{api.QueryOptions{}, "leader"}, {consistent(), "consistent"}, {stale(), "stale"}} {
			m := w.wantGet(1, "a", c.o, "1")
			if m.ConsistencyLevel != c.level || !m.KnownLeader || m.Index == 0 || m.LastContact != 0 {
				w.Errorf("metadata of a %s read = %+v, want that level, a known leader, an index and LastContact 0",
					c.level, m)
			}
		}
	})
}

func TestThreeServers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		start := time.Now()
		w.startCluster(3)
		w.Logf("a leader after %v", time.Since(start))
		for i := 1; i <= 3; i++ {
			w.mustPut(i, "key", string(rune('0'+i)))
			for j := 1; j <= 3; j++ {
				w.wantGet(j, "key", consistent(), string(rune('0'+i)))
				w.wantGet(j, "key", api.QueryOptions{}, string(rune('0'+i)))
			}
			if n := w.groupSize(i); n != 3 {
				w.Errorf("server %d has %d servers in its raft group, want 3", i, n)
			}
		}
	})
}
