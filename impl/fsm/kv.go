package fsm

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/kv"
	"tribune/impl/store"
)

// applyKVS applies a write of a key. A lock needs a session that exists; package kv checks which
// session holds the lock.
func applyKVS(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var r api.KVApplyRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode a KV command: %w", err)
	}
	if r.Op == api.KVLock {
		if err := checkSession(tx, r.Entry.Session); err != nil {
			return applyFailed(err)
		}
	}
	ok, err := kv.Apply(tx, index, r)
	if err != nil {
		return applyFailed(err)
	}
	if ok && r.Op == api.KVLock {
		f.endLockDelay(r.Entry.Key)
	}
	return ok
}

// applyFailed returns Consul's error for a refused write of a key or a prepared query.
func applyFailed(err error) error { return fmt.Errorf("raft apply failed: %w", err) }

func reapTombstones(f *FSM, tx *store.Txn, _ uint64, body []byte) any {
	var r ReapRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode a tombstone command: %w", err)
	}
	if err := kv.Reap(tx, r.UpTo); err != nil {
		return err
	}
	return nil
}
