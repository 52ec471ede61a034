package fsm_test

import (
	"testing"

	"github.com/hashicorp/raft"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/kv"
)

// TestLogOrderDecidesRevocation applies the same guarded writes before and after a revocation of their token's
// permissions. Only the earlier ones may take effect.
func TestLogOrderDecidesRevocation(t *testing.T) {
	policy := api.ACLPolicy{ID: "p", Name: "p", Rules: `key "a" { policy = "write" }`}
	token := api.ACLToken{AccessorID: "t", SecretID: "s", ACLGrants: api.ACLGrants{Policies: []api.ACLLink{{ID: "p"}}}}
	for name, revocation := range map[string]aclstate.Batch{
		"token deleted":   {DeleteTokens: []string{"t"}},
		"accessor reused": {DeleteTokens: []string{"t"}, Tokens: []api.ACLToken{token}},
		"policy deleted":  {DeletePolicies: []string{"p"}},
		"policy emptied":  {Policies: []api.ACLPolicy{{ID: "p", Name: "p"}}},
	} {
		f := newFSM(t)
		encode := func(kind fsm.Type, body any) []byte {
			b, err := f.Encode(kind, body)
			if err != nil {
				t.Fatal(err)
			}
			return b
		}
		guarded := func(kind fsm.Type, body any) []byte {
			return encode(fsm.GuardedType, fsm.Guarded{Accessor: "t", CreateIndex: 1, Command: encode(kind, body)})
		}
		set := guarded(fsm.KVSType, api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a"}})
		txn := guarded(fsm.TxnType, api.TxnRequest{Ops: []api.TxnOp{{KV: &api.TxnKVOp{Verb: api.TxnSet, Key: "a", Flags: 1}}}})
		create := encode(fsm.ACLBatchType, aclstate.Batch{Policies: []api.ACLPolicy{policy}, Tokens: []api.ACLToken{token}})
		var logs []*raft.Log
		for i, data := range [][]byte{create, set, txn, encode(fsm.ACLBatchType, revocation), set, txn} {
			logs = append(logs, &raft.Log{Index: uint64(i + 1), Type: raft.LogCommand, Data: data})
		}
		responses := f.ApplyBatch(logs)
		if err, _ := responses[4].(error); fault.Of(err) != fault.Denied {
			t.Errorf("%s: response to a write after the revocation = %v, want a denial", name, responses[4])
		}
		_, entry, err := kv.Get(f.Store().Read(), nil, "a")
		if want := (api.RaftIndex{CreateIndex: 2, ModifyIndex: 3}); err != nil || entry == nil || entry.RaftIndex != want {
			t.Errorf("%s: kv.Get(a) = %+v, %v; want indexes %+v", name, entry, err, want)
		}
	}
}
