package kv

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/store"
)

// errNoSession is the error for a lock or unlock without a session. The tests of Consul's Go client expect this text.
var errNoSession = errors.New("missing session")

// sessionIndex indexes the entries by the session that holds their lock.
func sessionIndex() *memdb.IndexSchema {
	return &memdb.IndexSchema{Name: "session", AllowMissing: true,
		Indexer: store.ByName(func(e *entry) string { return e.Session })}
}

// lockDelayRecord records that a key's lock-delay began, because its holder's session ended or a snapshot was
// restored. The leader times the delay with its own clock, outside this package. The record lets acquire refuse
// a lock request that the leader proposed before it knew of the delay.
type lockDelayRecord struct {
	Key   string
	Index uint64
	Delay time.Duration
}

// acquire locks a key for a session. It returns false if another session holds the lock, or a lock-delay
// began after asOf. LockIndex grows each time the key is newly locked: by one, or past its LockMark. A repeated
// lock with the same value and flags leaves the entry unchanged.
func acquire(tx *store.Txn, index uint64, e api.DirEntry, asOf uint64) (bool, error) {
	if e.Session == "" {
		return false, errNoSession
	}
	old, _, err := find(tx, e.Key)
	if err != nil {
		return false, err
	}
	_, row, err := tx.First(lockDelayRecords, "id", e.Key)
	if err != nil {
		return false, fmt.Errorf("kv: lock-delay of %q: %w", e.Key, err)
	}
	record, _ := row.(*lockDelayRecord)
	if record != nil && record.Index > asOf {
		return false, nil
	}
	e.CreateIndex = index
	e.ModifyIndex = index
	e.LockIndex = 1
	if old != nil {
		e.CreateIndex, e.LockIndex = old.CreateIndex, old.LockIndex
		switch old.Session {
		case e.Session:
		case "":
			e.LockIndex++
		default:
			return false, nil
		}
	}
	if old == nil || old.Session == "" {
		if err := consumeLockMark(tx, &e); err != nil {
			return false, err
		}
	}
	if record != nil {
		if err := tx.Delete(lockDelayRecords, record); err != nil {
			return false, fmt.Errorf("kv: lock-delay of %q: %w", e.Key, err)
		}
	}
	if old != nil && old.Session == e.Session && old.Flags == e.Flags && bytes.Equal(old.Value, e.Value) {
		return true, nil
	}
	return true, replace(tx, index, e)
}

// release releases a session's lock, and returns false if the session does not hold it.
func release(tx *store.Txn, index uint64, e api.DirEntry) (bool, error) {
	if e.Session == "" {
		return false, errNoSession
	}
	old, _, err := find(tx, e.Key)
	if err != nil || old == nil || old.Session != e.Session {
		return false, err
	}
	e.CreateIndex, e.ModifyIndex, e.LockIndex, e.Session = old.CreateIndex, index, old.LockIndex, ""
	return true, replace(tx, index, e)
}

func replace(tx *store.Txn, index uint64, e api.DirEntry) error {
	if err := tx.Insert(entries, &e); err != nil {
		return fmt.Errorf("kv: set %q: %w", e.Key, err)
	}
	return tx.SetIndex(entries, index)
}

// EndLocks releases the locks of an ended session, or deletes the entries if the session's
// Behavior is api.SessionDelete, and returns the keys, sorted. If the session has a lock-delay,
// EndLocks stores a lockDelayRecord for each key.
func EndLocks(tx *store.Txn, index uint64, s api.Session) ([]string, error) {
	rows, err := tx.Get(entries, "session", s.ID)
	if err != nil {
		return nil, fmt.Errorf("kv: locks of %q: %w", s.ID, err)
	}
	var held []*entry
	for row := rows.Next(); row != nil; row = rows.Next() {
		held = append(held, row.(*entry))
	}
	var keys []string
	for _, old := range held {
		keys = append(keys, old.Key)
		if s.LockDelay > 0 {
			if err := tx.Insert(lockDelayRecords, &lockDelayRecord{old.Key, index, s.LockDelay}); err != nil {
				return nil, fmt.Errorf("kv: lock-delay of %q: %w", old.Key, err)
			}
		}
		if s.Behavior == api.SessionDelete {
			err = remove(tx, index, old.Key)
		} else {
			e := *old
			e.Session, e.ModifyIndex = "", index
			err = replace(tx, index, e)
		}
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}
