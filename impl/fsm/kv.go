package fsm

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/fsm/kv"
	"tribune/impl/store"
)

// applyKVS applies a write of a key. A lock needs a session that exists; package kv checks which
// session holds the lock.
func (f *FSM) applyKVS(tx *store.Txn, index uint64, r api.KVApplyRequest) any {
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

// ReapRequest removes the tombstones and lock-delay records at or below an index.
type ReapRequest struct {
	UpTo uint64
}

func reapTombstones(tx *store.Txn, _ uint64, r ReapRequest) error { return kv.Reap(tx, r.UpTo) }
