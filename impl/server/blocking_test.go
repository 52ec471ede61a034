package server_test

import (
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

func TestReadWithoutIndexDoesNotBlock(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.mustPut(1, "key", "v")
		for _, key := range []string{"key", "absent"} {
			r := w.startRead(1, key, api.QueryOptions{MaxQueryTime: time.Hour})
			<-r.done
			if r.err != nil || r.took != 0 {
				t.Errorf("read of %s = %+v, want immediate success", key, r)
			}
		}
	})
}

// A client may have an index greater than the server's if the cluster was restored or rebuilt.
// It gets the lower index when its wait expires.
func TestIndexAheadOfStore(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		index := w.mustPut(1, "key", "v")
		r := w.startRead(1, "key", api.QueryOptions{MinQueryIndex: index + 1000, MaxQueryTime: 10 * time.Second})
		time.Sleep(time.Second)
		changed := w.mustPut(1, "key", "w")
		<-r.done
		if r.err != nil || r.took < 10*time.Second || r.took > 11*time.Second || r.meta.Index != changed || r.value != "w" {
			t.Errorf("blocking read = %+v, want the value w and index %d after 10s to 11s", r, changed)
		}
	})
}

// A client that has seen a key on one server queries a lagging server, which then applies the key's
// creation and deletion together. The blocking query must return. The test simulates this on one server: the
// query has a future index, and one transaction creates and deletes the key.
func TestDeletionReachesClientOfLaggingServer(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		index := w.mustPut(1, "other", "v")
		r := w.startRead(1, "key", api.QueryOptions{MinQueryIndex: index + 1, MaxQueryTime: time.Minute})
		time.Sleep(time.Second)
		// Use up the next index.
		if _, err := w.server(1).Register(w.Context(),
			api.RegisterRequest{Node: "n", Address: "10.0.0.1"}); err != nil {
			w.Fatal(err)
		}
		kv := func(verb string) api.TxnOp { return api.TxnOp{KV: &api.TxnKVOp{Verb: verb, Key: "key"}} }
		if _, err := w.server(1).TxnApply(w.Context(),
			api.TxnRequest{Ops: []api.TxnOp{kv(api.TxnSet), kv(api.TxnDelete)}}); err != nil {
			w.Fatal(err)
		}
		<-r.done
		if r.err != nil || r.took > 2*time.Second || r.value != "" {
			w.Errorf("blocking read = %+v, want it to return within 2s, without a value", r)
		}
	})
}

func TestUnknownDatacenter(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		for _, o := range []api.QueryOptions{{Datacenter: "dc2"}, {Datacenter: "dc2", AllowStale: true}} {
			if _, _, err := w.get(1, "key", o); err == nil || err.Error() != fault.TextNoPath {
				t.Errorf("get(%+v) = %v, want %q", o, err, fault.TextNoPath)
			}
		}
		w.wantGet(1, "key", api.QueryOptions{Datacenter: "dc1"}, "")
	})
}

// A blocking query for a missing entry must not return when other entries change. Like a real client,
// the test repeats each query with the index of the last response.
func TestWatchOfMissingEntryIgnoresOthers(t *testing.T) {
	reads := map[string]func(*world, api.QueryOptions) (uint64, error){
		"a service": func(w *world, o api.QueryOptions) (uint64, error) {
			resp, err := w.server(1).HealthOfService(w.Context(),
				api.CatalogRequest{Service: "awaited", QueryOptions: o})
			return resp.Index, err
		},
		"a node": func(w *world, o api.QueryOptions) (uint64, error) {
			resp, err := w.server(1).NodeServices(w.Context(), api.CatalogRequest{Node: "awaited", QueryOptions: o})
			return resp.Index, err
		},
		"the checks of a node": func(w *world, o api.QueryOptions) (uint64, error) {
			resp, err := w.server(1).NodeChecks(w.Context(), api.CatalogRequest{Node: "awaited", QueryOptions: o})
			return resp.Index, err
		},
		"a coordinate": func(w *world, o api.QueryOptions) (uint64, error) {
			resp, err := w.server(1).CoordinateNode(w.Context(),
				api.CoordinateRequest{Node: "awaited", QueryOptions: o})
			return resp.Index, err
		},
	}
	for what, read := range reads {
		t.Run(what, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.start(1)
				w.leader()
				w.waitForNode(1, "s1")
				addNode := func(name string) {
					r := api.RegisterRequest{Node: name, Address: "192.0.2.1", Service: &api.NodeService{Service: name},
						Check: &api.HealthCheck{Name: "c"}}
					_, err := w.server(1).Register(w.Context(), r)
					if err == nil {
						_, err = w.server(1).CoordinateUpdate(w.Context(), coordinateAt(name, 1))
					}
					if err != nil {
						w.Error(err)
					}
					time.Sleep(6 * time.Second) // until the coordinate is stored
				}
				addNode("first")
				index, err := read(w, api.QueryOptions{})
				if err != nil {
					w.Fatal(err)
				}
				for i := range 3 {
					addNode(string(rune('a' + i)))
					start := time.Now()
					go addNode(string(rune('x' + i)))
					if index, err = read(w, api.QueryOptions{MinQueryIndex: index,
						MaxQueryTime: 10 * time.Second}); err != nil || time.Since(start) < 10*time.Second {
						w.Fatalf("blocking read %d returned after %v with error %v, want success after at least 10s",
							i, time.Since(start), err)
					}
				}
				start := time.Now()
				go addNode("awaited")
				if _, err = read(w, api.QueryOptions{MinQueryIndex: index, MaxQueryTime: time.Minute}); err != nil ||
					time.Since(start) > 10*time.Second {
					w.Errorf("blocking read of the new entry returned after %v with error %v, want success within 10s",
						time.Since(start), err)
				}
				time.Sleep(10 * time.Second)
			})
		})
	}
}
