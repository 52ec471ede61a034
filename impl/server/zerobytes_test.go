package server

import (
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"

	"tribune/impl/api"
	"tribune/impl/fsm"
)

func TestZeroBytesNeedWriteRules(t *testing.T) {
	requests := func(name string) []any {
		txn := func(op api.TxnOp) any { return &api.TxnRequest{Ops: []api.TxnOp{op}} }
		return []any{
			&api.RegisterRequest{Service: &api.NodeService{ID: name}},
			&api.RegisterRequest{Service: &api.NodeService{Service: name}},
			&api.RegisterRequest{Checks: []api.HealthCheck{{CheckID: name}}},
			&api.DeregisterRequest{Node: name},
			&api.DeregisterRequest{ServiceID: name},
			txn(api.TxnOp{Node: &api.TxnNodeOp{Node: api.Node{Node: name}}}),
			txn(api.TxnOp{Service: &api.TxnServiceOp{Service: api.NodeService{ID: name}}}),
			txn(api.TxnOp{Check: &api.TxnCheckOp{Check: api.HealthCheck{ServiceID: name}}}),
		}
	}
	f, err := fsm.New(slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{fsm: f}
	check := func(when, name string, wantErr bool) {
		for i, r := range requests(name) {
			if err := s.checkZeroBytes(r); (err != nil) != wantErr {
				t.Errorf("%s the write rules: checkZeroBytes(request %d with %q) = %v, want an error: %t", when, i, name,
					err, wantErr)
			}
		}
	}
	check("before", "db", false)
	check("before", "db\x00x", true)
	enable, err := f.Encode(fsm.WriteRulesType, struct{}{})
	if err != nil {
		t.Fatal(err)
	}
	f.Apply(&raft.Log{Index: 1, Data: enable})
	check("with", "db\x00x", false)
}
