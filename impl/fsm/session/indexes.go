package session

import (
	"encoding/binary"
	"fmt"

	"tribune/impl/api"
	"tribune/impl/store"
)

// checkIndexer is a memdb indexer that has a key for each check that a session depends on: its node and its ID.
type checkIndexer struct{}

// FromObject implements memdb.MultiIndexer.
func (x checkIndexer) FromObject(row any) (bool, [][]byte, error) {
	s := row.(*api.Session)
	var keys [][]byte
	for _, id := range s.CheckIDs() {
		key, err := x.FromArgs(s.Node, id)
		if err != nil {
			return false, nil, err
		}
		keys = append(keys, key)
	}
	return len(keys) > 0, keys, nil
}

// FromArgs implements memdb.Indexer.
func (checkIndexer) FromArgs(args ...any) ([]byte, error) { return store.Key(nil).FromArgs(args...) }

// OfCheck returns the sorted IDs of the sessions that depend on a check.
func OfCheck(tx *store.Txn, node, checkID string) ([]string, error) {
	rows, err := tx.Get(sessions, "check", node, checkID)
	if err != nil {
		return nil, fmt.Errorf("session: %w", err)
	}
	var ids []string
	for row := rows.Next(); row != nil; row = rows.Next() {
		ids = append(ids, row.(*api.Session).ID)
	}
	return ids, nil
}

// ttlIndexer is a memdb indexer that sorts the sessions with a TTL by their CreateIndex.
type ttlIndexer struct{}

// FromObject implements memdb.SingleIndexer.
func (ttlIndexer) FromObject(row any) (bool, []byte, error) {
	s := row.(*api.Session)
	return s.TTL != "", binary.BigEndian.AppendUint64(nil, s.CreateIndex), nil
}

// FromArgs implements memdb.Indexer.
func (ttlIndexer) FromArgs(args ...any) ([]byte, error) {
	return binary.BigEndian.AppendUint64(nil, args[0].(uint64)), nil
}

// WithTTL lists the sessions that have a TTL and were created at or after an index, oldest first. They belong to
// the store, and must not be changed.
func WithTTL(tx *store.Txn, from uint64) ([]*api.Session, error) {
	rows, err := tx.From(sessions, "ttl", from)
	if err != nil {
		return nil, fmt.Errorf("session: %w", err)
	}
	var found []*api.Session
	for row := rows.Next(); row != nil; row = rows.Next() {
		found = append(found, row.(*api.Session))
	}
	return found, nil
}
