package kv

import (
	"fmt"
	"time"

	"tribune/impl/api"
	"tribune/impl/store"
)

// Reap removes the tombstones and the lock-delay records whose index is at most upTo. This can
// change the index of a prefix, so a blocking query may return once with unchanged entries.
func Reap(tx *store.Txn, upTo uint64) error {
	if err := reap(tx, tombstones, func(row any) bool { return row.(*tombstone).Index <= upTo }); err != nil {
		return err
	}
	return reap(tx, lockDelayRecords, func(row any) bool { return row.(*lockDelayRecord).Index <= upTo })
}

func reap(tx *store.Txn, table string, expired func(row any) bool) error {
	rows, err := tx.Get(table, "id_prefix", "")
	if err != nil {
		return fmt.Errorf("kv: reap %s: %w", table, err)
	}
	var old []any
	for row := rows.Next(); row != nil; row = rows.Next() {
		if expired(row) {
			old = append(old, row)
		}
	}
	for _, row := range old {
		if err := tx.Delete(table, row); err != nil {
			return fmt.Errorf("kv: reap %s: %w", table, err)
		}
	}
	return nil
}

// LastReapable returns the index of the latest tombstone or lock-delay record, zero if there is
// none.
func LastReapable(tx *store.Txn) (uint64, error) {
	last, err := highestTombstoneIndex(tx, "")
	if err != nil {
		return 0, err
	}
	rows, err := tx.Get(lockDelayRecords, "id_prefix", "")
	if err != nil {
		return 0, fmt.Errorf("kv: lock-delays: %w", err)
	}
	for row := rows.Next(); row != nil; row = rows.Next() {
		last = max(last, row.(*lockDelayRecord).Index)
	}
	return last, nil
}

// Dump is the complete content of the tables, sorted by key.
type Dump struct {
	Entries    []*api.DirEntry
	Tombstones []Tombstone
	Freed      []Freed
	LockMarks  []LockMark `codec:",omitempty"`
	Index      uint64     // index of the entries table
	Deletions  uint64     // index of the tombstones table
}

// Tombstone is a deletion in a Dump.
type Tombstone struct {
	Key   string
	Index uint64
}

// Freed is a lock-delay record in a Dump: the key's lock-delay began at Index, because its holder's session
// ended or a snapshot was restored.
type Freed struct {
	Key   string
	Index uint64
	Delay time.Duration // the session's lock-delay
}

// Export returns the content of the tables.
func Export(tx *store.Txn) (Dump, error) {
	var d Dump
	var err error
	if _, d.Entries, err = List(tx, nil, ""); err != nil {
		return Dump{}, err
	}
	rows, err := tx.Get(tombstones, "id_prefix", "")
	if err != nil {
		return Dump{}, fmt.Errorf("kv: %w", err)
	}
	for row := rows.Next(); row != nil; row = rows.Next() {
		d.Tombstones = append(d.Tombstones, Tombstone(*row.(*tombstone)))
	}
	if rows, err = tx.Get(lockDelayRecords, "id_prefix", ""); err != nil {
		return Dump{}, fmt.Errorf("kv: %w", err)
	}
	for row := rows.Next(); row != nil; row = rows.Next() {
		d.Freed = append(d.Freed, Freed(*row.(*lockDelayRecord)))
	}
	if rows, err = tx.Get(lockMarks, "id_prefix", ""); err != nil {
		return Dump{}, fmt.Errorf("kv: %w", err)
	}
	for row := rows.Next(); row != nil; row = rows.Next() {
		d.LockMarks = append(d.LockMarks, *row.(*LockMark))
	}
	if d.Index, err = tx.Index(entries); err != nil {
		return Dump{}, err
	}
	d.Deletions, err = tx.Index(tombstones)
	return d, err
}

// Import adds the content of a Dump to the tables.
func Import(tx *store.Txn, d Dump) error {
	for i := range d.Entries {
		if d.Entries[i] == nil { // only in a damaged snapshot
			return fmt.Errorf("kv: restore: entry %d is missing", i)
		}
		if err := tx.Insert(entries, d.Entries[i]); err != nil {
			return fmt.Errorf("kv: restore %q: %w", d.Entries[i].Key, err)
		}
	}
	for _, t := range d.Tombstones {
		row := tombstone(t)
		if err := tx.Insert(tombstones, &row); err != nil {
			return fmt.Errorf("kv: restore the tombstone of %q: %w", t.Key, err)
		}
	}
	for _, f := range d.Freed {
		row := lockDelayRecord(f)
		if err := tx.Insert(lockDelayRecords, &row); err != nil {
			return fmt.Errorf("kv: restore the lock-delay of %q: %w", f.Key, err)
		}
	}
	for _, m := range d.LockMarks {
		if err := raiseLockMark(tx, m); err != nil {
			return err
		}
	}
	if err := tx.SetIndex(entries, d.Index); err != nil {
		return err
	}
	return tx.SetIndex(tombstones, d.Deletions)
}
