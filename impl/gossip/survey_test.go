package gossip_test

import (
	"net/netip"
	"testing"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/gossip"
)

// startIn starts an agent of a cluster. port is that of a server, or "" for a client agent.
func (w *world) startIn(cluster clusterid.ID, i int, port string) {
	w.tags = gossip.Tags("dc1", name(i), "1.21.4", netip.AddrPortFrom(addr(i), 8301), port)
	w.start(i).SetCluster(cluster)
}

func TestSurvey(t *testing.T) {
	const first, second clusterid.ID = 1 << 40, 2 << 40
	inWorld(t, func(w *world) {
		w.startIn(first, 1, "8300")
		w.startIn(first, 2, "")
		w.join(2, 1)
		w.startIn(second, 3, "8300")
		w.startIn(second, 4, "") // without a server
		w.startIn(clusterid.None, 9, "")
		time.Sleep(time.Second)

		want := []struct {
			leads, isServer bool
			cluster         clusterid.ID
		}{{true, true, first}, {true, false, first}, {true, true, second}, {}, {}}
		start := time.Now()
		found := w.pool(9).Survey(w.Context(), []string{"10.0.0.1", "10.0.0.2", "10.0.0.1:8301", "10.0.0.3", "10.0.0.4", "10.0.0.5", "10.0.0.9"})
		if took := time.Since(start); len(found) != len(want) || took > 2*time.Second {
			w.Fatalf("Survey() = %+v after %v, want %d sightings within 2s", found, took, len(want))
		}
		for i, s := range found {
			if s.Leads() != want[i].leads || s.Leads() && (s.IsServer != want[i].isServer || s.Cluster != want[i].cluster) {
				w.Errorf("Survey()[%d] = %+v, want %+v", i, s, want[i])
			}
		}
		time.Sleep(time.Minute)
		w.wantView(9, alive(9))
		w.wantView(1, alive(1, 2))
	})
}

func FuzzDecodeList(f *testing.F) {
	f.Add([]byte("\x06\x81\xa5Nodes\x01\x82\xa4Name\xa1a\xa4Addr\xa4\x0a\x00\x00\x01"))
	f.Add([]byte("\x06\x81\xa5Nodes\xce\xff\xff\xff\xff"))
	f.Add([]byte("\x09\x81\xa3Buf\xa4\x00\x0d\x04\x04"))
	f.Fuzz(func(t *testing.T, message []byte) {
		if nodes, err := gossip.DecodeList(message); err != nil && nodes != nil {
			t.Errorf("DecodeList(%q) = %v, %v; want no nodes with an error", message, nodes, err)
		}
	})
}
