// Package session stores sessions: their table, and Consul's rules to create, end and read them
// within a store transaction (Consul API: Sessions). Package fsm connects sessions with the nodes
// and checks that they depend on, and with the locks in the key/value store that depend on them.
package session

import (
	"fmt"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/store"
)

const sessions = "sessions"

// Tables returns the schema of this package's table. Rows never change once inserted.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{{Name: sessions, Indexes: map[string]*memdb.IndexSchema{
		"id":    {Name: "id", Unique: true, Indexer: &memdb.StringFieldIndex{Field: "ID", Lowercase: true}},
		"node":  {Name: "node", Indexer: store.ByName(func(s *api.Session) string { return s.Node })},
		"check": {Name: "check", AllowMissing: true, Indexer: checkIndexer{}},
		"ttl":   {Name: "ttl", AllowMissing: true, Indexer: ttlIndexer{}},
	}}}
}

// Create adds a session, or replaces the one with the same ID.
func Create(tx *store.Txn, index uint64, s api.Session) error {
	s.RaftIndex = api.RaftIndex{CreateIndex: index, ModifyIndex: index}
	if err := tx.Insert(sessions, &s); err != nil {
		return fmt.Errorf("session: create %q: %w", s.ID, err)
	}
	return tx.SetIndex(sessions, index)
}

// End removes a session and returns it, nil if it did not exist.
func End(tx *store.Txn, index uint64, id string) (*api.Session, error) {
	s, err := Find(tx, id)
	if err != nil || s == nil {
		return nil, err
	}
	if err := tx.Delete(sessions, s); err != nil {
		return nil, fmt.Errorf("session: end %q: %w", id, err)
	}
	return s, tx.SetIndex(sessions, index)
}

// Find returns a session, nil for an unknown ID.
func Find(tx *store.Txn, id string) (*api.Session, error) {
	_, row, err := tx.First(sessions, "id", id)
	if err != nil {
		return nil, fmt.Errorf("session: find %q: %w", id, err)
	}
	s, _ := row.(*api.Session)
	return s, nil
}

// Index returns the table's index, which rises when a session is created or ended, or an operator restores
// a snapshot.
func Index(tx *store.Txn) (uint64, error) { return tx.Index(sessions) }

// OfNode lists the sessions of a node, sorted by ID.
func OfNode(tx *store.Txn, node string) ([]api.Session, error) { return list(tx, "node", node) }

// All lists all sessions, sorted by ID.
func All(tx *store.Txn) ([]api.Session, error) { return list(tx, "id_prefix", "") }

func list(tx *store.Txn, indexName, arg string) ([]api.Session, error) {
	rows, err := tx.Get(sessions, indexName, arg)
	if err != nil {
		return nil, fmt.Errorf("session: %w", err)
	}
	var found []api.Session
	for row := rows.Next(); row != nil; row = rows.Next() {
		found = append(found, *row.(*api.Session))
	}
	return found, nil
}

// Read returns the session r.ID if set, else the sessions of r.Node if set, else all sessions, with the
// index for a blocking query. It adds the channels to watch to ws.
func Read(tx *store.Txn, ws store.WatchSet, r api.SessionRequest) (uint64, []api.Session, error) {
	index, err := tx.Watch(ws, sessions)
	if err != nil {
		return 0, nil, err
	}
	switch {
	case r.ID != "":
		s, err := Find(tx, r.ID)
		if err != nil || s == nil {
			return index, nil, err
		}
		return index, []api.Session{*s}, nil
	case r.Node != "":
		found, err := OfNode(tx, r.Node)
		return index, found, err
	}
	found, err := All(tx)
	return index, found, err
}

// Dump is the content of the table, sorted by ID.
type Dump struct {
	Sessions []api.Session
	Index    uint64
}

// Export returns the content of the table.
func Export(tx *store.Txn) (Dump, error) {
	found, err := All(tx)
	if err != nil {
		return Dump{}, err
	}
	index, err := tx.Index(sessions)
	return Dump{found, index}, err
}

// Import fills an empty table with a Dump.
func Import(tx *store.Txn, d Dump) error {
	for i := range d.Sessions {
		if err := tx.Insert(sessions, &d.Sessions[i]); err != nil {
			return fmt.Errorf("session: restore %q: %w", d.Sessions[i].ID, err)
		}
	}
	return tx.SetIndex(sessions, d.Index)
}
