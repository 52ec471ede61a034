package store

import (
	"bytes"
	"slices"
	"strings"

	"github.com/hashicorp/go-memdb"
)

// SetLegacy sets whether write transactions, including an open one, behave as in release 0.1.0, so that log entries
// have the effect that they have there. That release ends each name of a key with a zero byte and escapes none, so its
// searches confuse names that contain one. Only the goroutine that applies the log may call SetLegacy.
func (s *Store) SetLegacy(legacy bool) { s.legacy.Store(legacy) }

// Legacy reports whether t is a write transaction that behaves as in release 0.1.0; see Store.SetLegacy.
func (t *Txn) Legacy() bool { return t.tracked && t.store.legacy.Load() }

// legacyRows returns the rows that a search finds in release 0.1.0, or nil if an ordinary search finds the same. With
// first, a whole key of a unique index must match exactly, as in Txn.First.
func (t *Txn) legacyRows(table, index string, first bool, args []any) (Iterator, error) {
	if !t.Legacy() || len(args) == 0 || t.store.schema.Tables[table] == nil {
		return nil, nil
	}
	index, isPrefix := strings.CutSuffix(index, "_prefix")
	indexes := t.store.schema.Tables[table].Indexes
	schema := indexes[index]
	if schema == nil || !escapes(schema.Indexer) {
		return nil, nil
	}
	encode := schema.Indexer.FromArgs
	if isPrefix {
		encode = schema.Indexer.(memdb.PrefixIndexer).PrefixFromArgs
	}
	key, err := encode(args...)
	if err != nil {
		return nil, err
	}
	exact := first && schema.Unique && !isPrefix
	if !bytes.Contains(key, []byte(escapedZero)) {
		if exact || !bytes.HasSuffix(key, []byte(nameEnd)) {
			return nil, nil
		}
		// nameEnd and escapedZero differ only in their last byte.
		return t.get(table, index+"_prefix", encodedPrefix(key[:len(key)-1]))
	}
	rows, err := t.get(table, index)
	if err != nil {
		return nil, err
	}
	key = unescape(key)
	return memdb.NewFilterIterator(rows, func(row any) (skip bool) {
		rowKey := legacyKey(schema.Indexer, row)
		if !schema.Unique {
			rowKey = slices.Concat(rowKey, legacyKey(indexes["id"].Indexer, row)) // as memdb makes it unique
		}
		return !bytes.HasPrefix(rowKey, key) || exact && len(rowKey) != len(key)
	}), nil
}

func escapes(indexer memdb.Indexer) bool {
	switch indexer.(type) {
	case Key, NameKey:
		return true
	}
	return false
}

// legacyKey returns the key that a stored row has in release 0.1.0.
func legacyKey(indexer memdb.Indexer, row any) []byte {
	_, key, _ := indexer.(memdb.SingleIndexer).FromObject(row) // it succeeded when the row was inserted
	if escapes(indexer) {
		return unescape(key)
	}
	return key
}

func unescape(key []byte) []byte {
	var plain []byte
	for i := 0; i < len(key); i++ {
		plain = append(plain, key[i])
		if key[i] == 0 {
			i++
		}
	}
	return plain
}
