package server_test

import (
	"fmt"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// queryNodes executes a query and returns the concatenated names of the nodes in its result.
func (w *world) queryNodes(i int, r api.QueryExecuteRequest) string {
	w.Helper()
	resp, err := w.server(i).QueryExecute(w.Context(), r)
	if err != nil {
		w.Fatal(err)
	}
	names := ""
	for _, n := range resp.Nodes {
		names += n.Node.Node
	}
	return names
}

// TestPreparedQueriesOnAllServers creates a query through a follower, and executes it on each server
// with various sources, limits and consistency modes.
func TestPreparedQueriesOnAllServers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		f := w.follower()
		s := w.server(f)
		for i, ms := range []float64{1, 9, 4} {
			node := string(rune('a' + i))
			_, err := s.Register(w.Context(), api.RegisterRequest{Node: node, Address: fmt.Sprint("192.0.2.", i),
				Service: &api.NodeService{Service: "web"}})
			if err == nil {
				_, err = s.CoordinateUpdate(w.Context(), coordinateAt(node, ms))
			}
			if err != nil {
				w.Fatal(err)
			}
		}
		created, err := s.QueryApply(w.Context(), api.QueryApplyRequest{Op: api.QueryCreate,
			Query: api.PreparedQuery{Name: "q", Service: api.ServiceQuery{Service: "web", Near: api.NearIP}}})
		if err != nil || len(created.ID) != 36 {
			w.Fatalf("QueryApply() = %+v, %v; want a UUID", created, err)
		}
		time.Sleep(10 * time.Second)
		for i := 1; i <= 3; i++ {
			for _, c := range []struct {
				r    api.QueryExecuteRequest
				want string
			}{
				{api.QueryExecuteRequest{QueryIDOrName: "q", Source: api.Source{IP: "192.0.2.1"}}, "bca"},
				{api.QueryExecuteRequest{QueryIDOrName: created.ID, Source: api.Source{IP: "192.0.2.0"}}, "acb"},
				{api.QueryExecuteRequest{QueryIDOrName: "q", Source: api.Source{Node: api.NearAgent}, Agent: "c"}, "cab"},
				{api.QueryExecuteRequest{QueryIDOrName: "q", Source: api.Source{Node: "c"}, Limit: 2}, "ca"},
				{api.QueryExecuteRequest{QueryIDOrName: "q", Source: api.Source{Node: "c"}, Limit: 9}, "cab"},
				{api.QueryExecuteRequest{QueryIDOrName: "q", Source: api.Source{Node: "c"}, QueryOptions: stale()}, "cab"},
				{api.QueryExecuteRequest{QueryIDOrName: "q", Source: api.Source{Node: "c"}, QueryOptions: consistent()}, "cab"},
			} {
				if got := w.queryNodes(i, c.r); got != c.want {
					w.Errorf("server %d: QueryExecute(%+v) = %s, want %s", i, c.r, got, c.want)
				}
			}
			if _, err := w.server(i).QueryExecute(w.Context(),
				api.QueryExecuteRequest{QueryIDOrName: "none"}); fault.Of(err) != fault.NotFound {
				w.Errorf("QueryExecute(none) on server %d = %v, want fault.NotFound", i, err)
			}
		}
		w.waitForEqualStates(1, 2, 3)
	})
}

func TestOrderWithoutSourceIsRandom(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		s := w.start(1)
		w.leader()
		for _, node := range []string{"a", "b", "c"} {
			if _, err := s.Register(w.Context(), api.RegisterRequest{Node: node, Address: "192.0.2.1",
				Service: &api.NodeService{Service: "web"}}); err != nil {
				w.Fatal(err)
			}
		}
		if _, err := s.QueryApply(w.Context(), api.QueryApplyRequest{Op: api.QueryCreate,
			Query: api.PreparedQuery{Name: "q", Service: api.ServiceQuery{Service: "web"}}}); err != nil {
			w.Fatal(err)
		}
		orders := map[string]bool{}
		for range 1000 { // the chance that one of the 6 orders is missing is below 1e-78
			orders[w.queryNodes(1, api.QueryExecuteRequest{QueryIDOrName: "q"})] = true
		}
		if len(orders) != 6 || !orders["abc"] || !orders["cba"] {
			w.Errorf("orders of the instances = %v, want all six", orders)
		}
	})
}
