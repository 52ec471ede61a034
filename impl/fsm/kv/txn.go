package kv

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/store"
)

// opError is the error of a failed operation in a transaction. The texts are Consul's.
type opError string

func (e opError) Error() string { return string(e) }

func opErrorf(format string, args ...any) error { return opError(fmt.Sprintf(format, args...)) }

// Step applies a transaction's operation at an index and returns the resulting entries. They include
// the Value only for the get verbs. After an error the caller must abort the transaction. Step does not
// check that the session of a lock exists. A lock fails if its key's lock-delay began after the index asOf.
func Step(tx *store.Txn, index uint64, op api.TxnKVOp, asOf uint64) ([]api.DirEntry, error) {
	switch op.Verb {
	case api.TxnGet, api.TxnGetOrEmpty, api.TxnGetTree:
		return get(tx, op)
	case api.TxnCheckIndex, api.TxnCheckSession, api.TxnCheckNotExists:
		return check(tx, op)
	}
	if !op.Known() {
		return nil, opErrorf("unknown KV verb %q", op.Verb)
	}
	write := api.KVOp(op.Verb) // the verbs that write have the names of their operations
	ok, err := Apply(tx, index, api.KVApplyRequest{Op: write, AsOf: asOf, Entry: api.DirEntry{
		Key: op.Key, Value: op.Value, Flags: op.Flags, Session: op.Session, RaftIndex: api.RaftIndex{ModifyIndex: op.Index},
	}})
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, conflictError(write, op.Key)
	}
	switch write {
	case api.KVDelete, api.KVDeleteCAS, api.KVDeleteTree:
		return nil, nil
	}
	e, _, err := find(tx, op.Key)
	if err != nil {
		return nil, err
	}
	return []api.DirEntry{withoutValue(*e)}, nil
}

func withoutValue(e api.DirEntry) api.DirEntry {
	e.Value = nil
	return e
}

func conflictError(op api.KVOp, key string) error {
	switch op {
	case api.KVLock:
		return opErrorf("failed to lock key %q, lock is already held", key)
	case api.KVUnlock:
		return opErrorf("failed to unlock key %q, lock isn't held, or is held by another session", key)
	case api.KVDeleteCAS:
		return opErrorf("failed to delete key %q, index is stale", key)
	}
	return opErrorf("failed to set key %q, index is stale", key)
}

func get(tx *store.Txn, op api.TxnKVOp) ([]api.DirEntry, error) {
	if op.Verb == api.TxnGetTree {
		_, found, err := List(tx, nil, op.Key)
		var tree []api.DirEntry
		for _, e := range found {
			tree = append(tree, *e)
		}
		return tree, err
	}
	e, _, err := find(tx, op.Key)
	switch {
	case err != nil:
		return nil, err
	case e != nil:
		return []api.DirEntry{*e}, nil
	case op.Verb == api.TxnGetOrEmpty:
		return []api.DirEntry{{Key: op.Key}}, nil
	}
	return nil, opErrorf("key %q doesn't exist", op.Key)
}

func check(tx *store.Txn, op api.TxnKVOp) ([]api.DirEntry, error) {
	e, _, err := find(tx, op.Key)
	switch {
	case err != nil:
		return nil, err
	case op.Verb == api.TxnCheckNotExists && e != nil:
		return nil, opErrorf("key %q exists", op.Key)
	case op.Verb == api.TxnCheckNotExists:
		return nil, nil
	case op.Verb == api.TxnCheckSession && e == nil:
		return nil, opErrorf("failed to check session, key %q doesn't exist", op.Key)
	case op.Verb == api.TxnCheckSession && e.Session != op.Session:
		return nil, opErrorf("failed session check for key %q, current session %q != %q",
			op.Key, e.Session, op.Session)
	case op.Verb == api.TxnCheckIndex && e == nil:
		return nil, opErrorf("failed to check index, key %q doesn't exist", op.Key)
	case op.Verb == api.TxnCheckIndex && e.ModifyIndex != op.Index:
		return nil, opErrorf("failed index check for key %q, current modify index %d != %d",
			op.Key, e.ModifyIndex, op.Index)
	}
	return []api.DirEntry{withoutValue(*e)}, nil
}
