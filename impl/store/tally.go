package store

import (
	"fmt"
	"sync"

	"github.com/hashicorp/go-memdb"
)

// A Tally counts the distinct keys in an index of a table; for the index "id" that is the number of rows. It follows
// every commit and restore, so reading it takes constant time. It is not part of the state.
type Tally struct {
	all     *tallies
	table   string
	indexer memdb.SingleIndexer // nil for the index "id"
	n       int
	rows    map[string]int // number of rows by key; nil for the index "id"
}

// tallies are the tallies of a store.
type tallies struct {
	mu   sync.Mutex // held while the committed state changes; guards the fields of each Tally too
	list []*Tally
}

// Tally starts to count the distinct keys in an index that has at most one key for each row.
func (s *Store) Tally(table, index string) (*Tally, error) {
	schema := s.schema.Tables[table]
	if schema == nil || schema.Indexes[index] == nil {
		return nil, fmt.Errorf("store: no table %s with an index %s", table, index)
	}
	indexer, ok := schema.Indexes[index].Indexer.(memdb.SingleIndexer)
	if !ok {
		return nil, fmt.Errorf("store: the index %s of %s has several keys for a row", index, table)
	}
	t := &Tally{all: s.tallies, table: table}
	if index != "id" {
		t.indexer, t.rows = indexer, map[string]int{}
	}
	s.tallies.mu.Lock()
	defer s.tallies.mu.Unlock()
	t.recount(s.Read())
	s.tallies.list = append(s.tallies.list, t)
	return t, nil
}

// Count returns the number of distinct keys in the committed state.
func (t *Tally) Count() int {
	t.all.mu.Lock()
	defer t.all.mu.Unlock()
	if t.indexer != nil {
		return len(t.rows)
	}
	return t.n
}

func (t *Tally) recount(tx *Txn) {
	t.n = 0
	clear(t.rows)
	rows, _ := tx.Get(t.table, "id") // Store.Tally has checked the table, and each has that index
	for row := rows.Next(); row != nil; row = rows.Next() {
		t.add(row, 1)
	}
}

// add counts a row, which may be nil, in or out.
func (t *Tally) add(row any, delta int) {
	if row == nil {
		return
	}
	t.n += delta
	if t.indexer == nil {
		return
	}
	if ok, key, _ := t.indexer.FromObject(row); ok { // a row with an error would not have been inserted
		if t.rows[string(key)] += delta; t.rows[string(key)] == 0 {
			delete(t.rows, string(key))
		}
	}
}

// count counts the changes of a transaction. The caller holds mu.
func (ts *tallies) count(changes []change) {
	for _, c := range changes {
		for _, t := range ts.list {
			if t.table == c.Table {
				t.add(c.After, 1)
				t.add(c.Before, -1)
			}
		}
	}
}
