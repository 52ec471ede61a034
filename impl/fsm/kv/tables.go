// Package kv is the key/value store: its tables, and Consul's rules for changing and reading them
// within a store transaction (Consul API: KV Store).
//
// Every entry has the indexes of its creation and last change. A deleted key leaves a
// tombstone with the index of its deletion, so that a deletion advances the index of a prefix for
// blocking queries. Reap removes old tombstones. A write without a change keeps the entry's
// ModifyIndex, so it wakes no watchers.
package kv

import (
	"github.com/hashicorp/go-memdb"
)

const (
	entries          = "kvs"
	tombstones       = "tombstones"
	lockDelayRecords = "freed"
	lockMarks        = "lock-marks"
)

// tombstone records the deletion of a key, or of all keys under a prefix.
type tombstone struct {
	Key   string
	Index uint64
}

// Tables returns the schema of this package's tables.
func Tables() []*memdb.TableSchema {
	byKey := func() map[string]*memdb.IndexSchema {
		return map[string]*memdb.IndexSchema{
			"id": {Name: "id", Unique: true, AllowMissing: false, Indexer: keyIndex{}},
		}
	}
	entryIndexes := byKey()
	entryIndexes["session"] = sessionIndex()
	return []*memdb.TableSchema{
		{Name: entries, Indexes: entryIndexes},
		{Name: tombstones, Indexes: byKey()},
		{Name: lockDelayRecords, Indexes: byKey()},
		{Name: lockMarks, Indexes: byKey()},
	}
}

// keyIndex orders rows by the bytes of their key. Unlike memdb's index for strings, it adds no
// terminator, so keys may contain any byte.
type keyIndex struct{}

func (keyIndex) FromObject(row any) (bool, []byte, error) {
	switch row := row.(type) {
	case *entry:
		return true, []byte(row.Key), nil
	case *tombstone:
		return true, []byte(row.Key), nil
	case *LockMark:
		return true, []byte(row.Key), nil
	case *lockDelayRecord:
		return true, []byte(row.Key), nil
	}
	return false, nil, nil
}

func (keyIndex) FromArgs(args ...any) ([]byte, error) { return []byte(args[0].(string)), nil }

func (keyIndex) PrefixFromArgs(args ...any) ([]byte, error) { return []byte(args[0].(string)), nil }
