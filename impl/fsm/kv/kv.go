package kv

import (
	"bytes"
	"fmt"
	"strings"

	"tribune/impl/api"
	"tribune/impl/store"
)

// entry is a row of the table of entries. Rows never change once inserted.
type entry = api.DirEntry

// Apply applies a write at an index and reports whether it succeeded. It fails if a
// check-and-set finds a different ModifyIndex, or if a lock cannot be acquired or released (lock.go). Other
// writes ignore locks. The caller must check that the session of a lock exists. An invalid request returns
// an error and changes nothing.
func Apply(tx *store.Txn, index uint64, r api.KVApplyRequest) (bool, error) {
	op, e := r.Op, r.Entry
	if e.Key == "" && op != api.KVDeleteTree {
		return false, fmt.Errorf("kv: %s needs a key", op)
	}
	switch op {
	case api.KVSet:
		return true, set(tx, index, e)
	case api.KVCAS:
		return cas(tx, index, e)
	case api.KVDelete:
		return true, remove(tx, index, e.Key)
	case api.KVDeleteCAS:
		return removeCAS(tx, index, e)
	case api.KVDeleteTree:
		return true, removeTree(tx, index, e.Key)
	case api.KVLock:
		return acquire(tx, index, e, r.AsOf)
	case api.KVUnlock:
		return release(tx, index, e)
	}
	return false, fmt.Errorf("kv: unknown operation %q", op)
}

func find(tx *store.Txn, key string) (*entry, <-chan struct{}, error) {
	watch, row, err := tx.First(entries, "id", key)
	if err != nil {
		return nil, nil, fmt.Errorf("kv: find %q: %w", key, err)
	}
	e, _ := row.(*entry)
	return e, watch, nil
}

func set(tx *store.Txn, index uint64, e api.DirEntry) error {
	old, _, err := find(tx, e.Key)
	if err != nil {
		return err
	}
	e.CreateIndex, e.ModifyIndex = index, index
	e.LockIndex, e.Session = 0, ""
	if old != nil {
		e.CreateIndex, e.LockIndex, e.Session = old.CreateIndex, old.LockIndex, old.Session
		if old.Flags == e.Flags && bytes.Equal(old.Value, e.Value) {
			return nil
		}
	}
	if err := tx.Insert(entries, &e); err != nil {
		return fmt.Errorf("kv: set %q: %w", e.Key, err)
	}
	return tx.SetIndex(entries, index)
}

func cas(tx *store.Txn, index uint64, e api.DirEntry) (bool, error) {
	old, _, err := find(tx, e.Key)
	if err != nil {
		return false, err
	}
	if old == nil && e.ModifyIndex != 0 || old != nil && old.ModifyIndex != e.ModifyIndex {
		return false, nil
	}
	return true, set(tx, index, e)
}

func remove(tx *store.Txn, index uint64, key string) error {
	old, _, err := find(tx, key)
	if err != nil || old == nil {
		return err
	}
	if err := tx.Delete(entries, old); err != nil {
		return fmt.Errorf("kv: delete %q: %w", key, err)
	}
	return putTombstone(tx, index, key)
}

// removeCAS succeeds for a missing key, as in Consul.
func removeCAS(tx *store.Txn, index uint64, e api.DirEntry) (bool, error) {
	old, _, err := find(tx, e.Key)
	if err != nil || old == nil || old.ModifyIndex != e.ModifyIndex {
		return old == nil, err
	}
	return true, remove(tx, index, e.Key)
}

func removeTree(tx *store.Txn, index uint64, prefix string) error {
	deleted, err := tx.DeletePrefix(entries, prefix)
	if err != nil {
		return fmt.Errorf("kv: delete prefix %q: %w", prefix, err)
	}
	if !deleted {
		return nil
	}
	// The new tombstone replaces all tombstones under the prefix.
	if _, err := tx.DeletePrefix(tombstones, prefix); err != nil {
		return fmt.Errorf("kv: delete prefix %q: %w", prefix, err)
	}
	return putTombstone(tx, index, prefix)
}

func putTombstone(tx *store.Txn, index uint64, key string) error {
	if err := tx.Insert(tombstones, &tombstone{key, index}); err != nil {
		return fmt.Errorf("kv: tombstone of %q: %w", key, err)
	}
	if err := tx.SetIndex(tombstones, index); err != nil {
		return err
	}
	return tx.SetIndex(entries, index)
}

// Get returns the entry of a key, nil if it does not exist, with the index for a blocking query:
// the entry's ModifyIndex, or the table's index for a missing key. It adds the channels to watch to
// ws, which may be nil.
func Get(tx *store.Txn, ws store.WatchSet, key string) (uint64, *api.DirEntry, error) {
	e, watch, err := find(tx, key)
	if err != nil {
		return 0, nil, err
	}
	ws.Add(watch)
	if e != nil {
		return e.ModifyIndex, e, nil
	}
	index, err := tx.Index(entries, tombstones)
	return index, nil, err
}

// List returns the entries with a key prefix, sorted, with the index for a blocking query: the
// highest index of an entry or tombstone under the prefix, or the table's index if there is neither or the
// prefix is empty. Callers must not change the entries, which belong to the store.
func List(tx *store.Txn, ws store.WatchSet, prefix string) (uint64, []*api.DirEntry, error) {
	rows, err := tx.Get(entries, "id_prefix", prefix)
	if err != nil {
		return 0, nil, fmt.Errorf("kv: list %q: %w", prefix, err)
	}
	ws.Add(rows.WatchCh())
	var found []*api.DirEntry
	var highest uint64
	for row := rows.Next(); row != nil; row = rows.Next() {
		e := row.(*entry)
		found = append(found, e)
		highest = max(highest, e.ModifyIndex)
	}
	tableIndex, err := tx.Index(entries, tombstones)
	if err != nil || prefix == "" {
		return tableIndex, found, err
	}
	tombstoneIndex, err := highestTombstoneIndex(tx, prefix)
	if err != nil {
		return 0, nil, err
	}
	if highest = max(highest, tombstoneIndex); highest != 0 {
		return highest, found, nil
	}
	return tableIndex, found, nil
}

// highestTombstoneIndex returns the highest index of the tombstones under a prefix, or 0 if there are none.
func highestTombstoneIndex(tx *store.Txn, prefix string) (uint64, error) {
	rows, err := tx.Get(tombstones, "id_prefix", prefix)
	if err != nil {
		return 0, fmt.Errorf("kv: tombstones of %q: %w", prefix, err)
	}
	var highest uint64
	for row := rows.Next(); row != nil; row = rows.Next() {
		highest = max(highest, row.(*tombstone).Index)
	}
	return highest, nil
}

// Keys returns the keys with a prefix, sorted. Each is cut after the first separator after the
// prefix, and duplicates are removed. An empty separator cuts nothing. The index is that of List.
func Keys(tx *store.Txn, ws store.WatchSet, prefix, separator string) (uint64, []string, error) {
	index, found, err := List(tx, ws, prefix)
	if err != nil {
		return 0, nil, err
	}
	return index, KeysOf(found, prefix, separator), nil
}

// KeysOf is like Keys, but takes the entries that List has returned.
func KeysOf(found []*api.DirEntry, prefix, separator string) []string {
	var keys []string
	for _, e := range found {
		key := e.Key
		if separator != "" {
			if i := strings.Index(key[len(prefix):], separator); i >= 0 {
				key = key[:len(prefix)+i+len(separator)]
			}
		}
		if len(keys) == 0 || keys[len(keys)-1] != key {
			keys = append(keys, key)
		}
	}
	return keys
}
