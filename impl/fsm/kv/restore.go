package kv

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/impl/store"
)

// LockMark records the highest LockIndex that a key had before a restore lowered it. The key's next
// holder continues from there, so that the restore does not cause a LockIndex to be reused.
type LockMark struct {
	Key       string
	LockIndex uint64
}

// PreserveLockGuarantees carries lock-delays and LockIndex values across a snapshot restore at an index. The
// transaction holds the restored state, and old is the state that it replaces. A holder that loses its lock in
// the restore is protected by its session's lock-delay, as if the session had ended; lockDelays holds the
// delays by lower-case session ID. It returns the lock-delays that begin.
func PreserveLockGuarantees(tx *store.Txn, index uint64, old Dump,
	lockDelays map[string]time.Duration) ([]Freed, error) {
	var delays []Freed
	marks := slices.Clone(old.LockMarks)
	for _, e := range old.Entries {
		if e.LockIndex == 0 {
			continue
		}
		marks = append(marks, LockMark{e.Key, e.LockIndex})
		restored, _, err := find(tx, e.Key)
		if err != nil {
			return nil, err
		}
		delay := lockDelays[strings.ToLower(e.Session)]
		if delay > 0 && (restored == nil || restored.Session != e.Session) {
			delays = append(delays, Freed{e.Key, index, delay})
		}
	}
	return delays, Import(tx, Dump{Freed: slices.Concat(old.Freed, delays), LockMarks: marks})
}

// raiseLockMark stores m unless the key's entry or its current mark has at least m's LockIndex.
func raiseLockMark(tx *store.Txn, m LockMark) error {
	e, _, err := find(tx, m.Key)
	if err != nil || e != nil && e.LockIndex >= m.LockIndex {
		return err
	}
	current, err := findLockMark(tx, m.Key)
	if err != nil || current != nil && current.LockIndex >= m.LockIndex {
		return err
	}
	if err := tx.Insert(lockMarks, &m); err != nil {
		return fmt.Errorf("kv: lock mark of %q: %w", m.Key, err)
	}
	return nil
}

// consumeLockMark raises the LockIndex of a newly locked entry above its key's mark, and removes the mark.
func consumeLockMark(tx *store.Txn, e *entry) error {
	m, err := findLockMark(tx, e.Key)
	if err != nil || m == nil {
		return err
	}
	e.LockIndex = max(e.LockIndex, m.LockIndex+1)
	if err := tx.Delete(lockMarks, m); err != nil {
		return fmt.Errorf("kv: lock mark of %q: %w", e.Key, err)
	}
	return nil
}

func findLockMark(tx *store.Txn, key string) (*LockMark, error) {
	_, row, err := tx.First(lockMarks, "id", key)
	if err != nil {
		return nil, fmt.Errorf("kv: lock mark of %q: %w", key, err)
	}
	m, _ := row.(*LockMark)
	return m, nil
}
