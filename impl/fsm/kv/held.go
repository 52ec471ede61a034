package kv

import (
	"fmt"
	"strings"

	"tribune/impl/store"
)

// Held returns the index for a blocking query, and the sorted keys that each session has locked, by session
// ID in lower case. Only changes of locked keys wake ws.
func Held(tx *store.Txn, ws store.WatchSet) (uint64, map[string][]string, error) {
	rows, err := tx.Get(entries, "session_prefix", "")
	if err != nil {
		return 0, nil, fmt.Errorf("kv: list locks: %w", err)
	}
	ws.Add(rows.WatchCh())
	held := map[string][]string{}
	for row := rows.Next(); row != nil; row = rows.Next() {
		e := row.(*entry)
		id := strings.ToLower(e.Session)
		held[id] = append(held[id], e.Key)
	}
	index, err := tx.Index(entries)
	return index, held, err
}

// AnyHeld reports whether any key is locked.
func AnyHeld(tx *store.Txn) (bool, error) {
	_, row, err := tx.First(entries, "session_prefix", "")
	if err != nil {
		return false, fmt.Errorf("kv: find a lock: %w", err)
	}
	return row != nil, nil
}

// An EndedLock is a lock that a session no longer holds.
type EndedLock struct {
	Session   string
	IsDeleted bool // the key was deleted with it
}

// EndedLocks returns the locks that a write transaction has ended so far.
func EndedLocks(tx *store.Txn) []EndedLock {
	var ended []EndedLock
	for _, change := range tx.Changes() {
		before, _ := change.Before.(*entry)
		if before == nil || before.Session == "" {
			continue
		}
		after, _ := change.After.(*entry)
		isDeleted := after == nil || after.CreateIndex != before.CreateIndex // it may have been created again
		if isDeleted || after.Session != before.Session {
			ended = append(ended, EndedLock{Session: before.Session, IsDeleted: isDeleted})
		}
	}
	return ended
}
