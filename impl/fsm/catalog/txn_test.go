package catalog_test

import (
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
)

// Deleting a service or a check with an empty ID must not delete the node.
func TestTxnOpWithoutIDDeletesNothing(t *testing.T) {
	for _, op := range []api.TxnOp{
		{Service: &api.TxnServiceOp{Verb: api.TxnDelete, Node: "n"}},
		{Check: &api.TxnCheckOp{Verb: api.TxnDelete, Check: api.HealthCheck{Node: "n"}}},
	} {
		s := newStore(t)
		if err := register(s, 5, api.RegisterRequest{Node: "n", Address: "10.0.0.1",
			Service: &api.NodeService{Service: "web"}}); err != nil {
			t.Fatal(err)
		}
		tx := s.Write()
		if _, _, err := catalog.ApplyTxnOp(tx, 6, op); err != nil {
			t.Error(err)
		}
		tx.Commit()
		_, node, services, err := catalog.Node(s.Read(), nil, "n")
		if err != nil || node == nil || len(services) != 1 {
			t.Errorf("after %+v: Node(n) = %v, %v, %v; want the node and its service", op, node, services, err)
		}
	}
}

// A check-and-set compares the index of the node with the given name, not of the node with the given ID.
func TestNodeIsComparedByName(t *testing.T) {
	const id = "5c8b1f0a-2d3e-4f5a-8b9c-0d1e2f3a4b5c"
	for _, c := range []struct {
		verb    string
		node    api.Node
		refused bool
	}{
		{api.TxnCAS, api.Node{Node: "other", ID: id, Address: "2"}, true},
		{api.TxnCAS, api.Node{Node: "other", ID: id, Address: "2", RaftIndex: api.RaftIndex{ModifyIndex: 6}}, false},
		{api.TxnDeleteCAS, api.Node{Node: "other", ID: "a", RaftIndex: api.RaftIndex{ModifyIndex: 5}}, true},
		{api.TxnDeleteCAS, api.Node{Node: "other", ID: "a", RaftIndex: api.RaftIndex{ModifyIndex: 6}}, false},
	} {
		s := newStore(t)
		for i, n := range []api.RegisterRequest{{Node: "first", ID: "a", Address: "1"}, {Node: "other", Address: "1"}} {
			if err := register(s, uint64(i+5), n); err != nil {
				t.Fatal(err)
			}
		}
		tx := s.Write()
		_, _, err := catalog.ApplyTxnOp(tx, 7, api.TxnOp{Node: &api.TxnNodeOp{Verb: c.verb, Node: c.node}})
		tx.Abort()
		if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "index is stale") {
			t.Errorf("ApplyTxnOp(%s %+v) = %v, want \"index is stale\": %t", c.verb, c.node, err, c.refused)
		}
	}
}
