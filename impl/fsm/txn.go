package fsm

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/kv"
	"tribune/impl/store"
)

// applyTxn applies a transaction in its own store transaction, which is aborted if an operation fails.
func (f *FSM) applyTxn(_ *store.Txn, index uint64, r api.TxnRequest) any {
	tx := f.store.Write()
	defer tx.Abort()
	resp := f.applyOps(tx, index, r.Ops, r.AsOf)
	if len(resp.Errors) > 0 {
		f.delayChanges = nil
		return resp
	}
	f.commit(tx)
	return resp
}

// ReadTxn serves a read-only transaction. It rejects write operations up front, because tx rejects only those that
// change a row. A repeated lock may change no row, yet it appends to delayChanges, which would race with Apply.
func (f *FSM) ReadTxn(tx *store.Txn, ops []api.TxnOp) api.TxnResponse {
	var refused []api.TxnError
	for i, op := range ops {
		if !op.Reads() {
			refused = append(refused, api.TxnError{OpIndex: i, What: "a read-only transaction allows only reads"})
		}
	}
	if len(refused) > 0 {
		return api.TxnResponse{Errors: refused}
	}
	return f.applyOps(tx, 0, ops, 0)
}

func (f *FSM) applyOps(tx *store.Txn, index uint64, ops []api.TxnOp, asOf uint64) api.TxnResponse {
	var resp api.TxnResponse
	for i, op := range ops {
		results, err := f.applyOp(tx, index, op, asOf)
		if err != nil {
			resp.Errors = append(resp.Errors, api.TxnError{OpIndex: i, What: err.Error()})
		}
		resp.Results = append(resp.Results, results...)
	}
	if len(resp.Errors) > 0 {
		resp.Results = nil
	}
	return resp
}

func (f *FSM) applyOp(tx *store.Txn, index uint64, op api.TxnOp, asOf uint64) ([]api.TxnResult, error) {
	switch {
	case op.KV != nil:
		if op.KV.Verb == api.TxnLock { // applyKVS has the same check
			if err := checkSession(tx, op.KV.Session); err != nil {
				return nil, err
			}
		}
		entries, err := kv.Step(tx, index, *op.KV, asOf)
		if err == nil && op.KV.Verb == api.TxnLock {
			f.endLockDelay(op.KV.Key)
		}
		var results []api.TxnResult
		for i := range entries {
			results = append(results, api.TxnResult{KV: &entries[i]})
		}
		return results, err
	case op.Session != nil && op.Session.Verb == api.TxnDelete:
		return nil, f.endSession(tx, index, op.Session.Session.ID)
	case op.Session != nil:
		return nil, fmt.Errorf("unknown Session verb %q", op.Session.Verb)
	}
	var w catalog.Writer
	results, err := w.ApplyTxnOp(tx, index, op)
	if err != nil || op.Reads() {
		return results, err
	}
	w.Affected = append(w.Affected, nodeOf(op))
	return results, f.removeDependents(tx, index, &w)
}

// nodeOf returns the node that a catalog operation names.
func nodeOf(op api.TxnOp) string {
	switch {
	case op.Node != nil:
		return op.Node.Node.Node
	case op.Service != nil:
		return op.Service.Node
	}
	return op.Check.Check.Node
}
