// Package authority stores the root certificates of the built-in certificate authority, with their
// private keys: its table, and the rules for changing and reading it within a store transaction.
// The leader creates the roots and their keys (package pki) and replicates them, so that all servers
// have the same ones.
package authority

import (
	"fmt"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/store"
)

const roots = "authority"

// Tables returns the schema of this package's table.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{{Name: roots, Indexes: map[string]*memdb.IndexSchema{
		"id": {Name: "id", Unique: true, Indexer: &memdb.UintFieldIndex{Field: "CreateIndex"}},
	}}}
}

// Install makes a root certificate the active one, unless another one was installed since the
// leader read the table. Earlier roots stay trusted.
func Install(tx *store.Txn, index uint64, r api.CAInstallRequest) error {
	all, _, err := Read(tx, nil)
	if err != nil {
		return err
	}
	if active := Active(all); active.CreateIndex != r.After {
		return nil
	}
	root := r.Root
	root.RaftIndex = api.RaftIndex{CreateIndex: index, ModifyIndex: index}
	if err := tx.Insert(roots, &root); err != nil {
		return fmt.Errorf("authority: install a root certificate: %w", err)
	}
	return tx.SetIndex(roots, index)
}

// Active returns the signing root: the last one, or an empty one if there is none.
func Active(all []api.CAKey) api.CAKey {
	if len(all) == 0 {
		return api.CAKey{}
	}
	return all[len(all)-1]
}

// Read lists the roots in the order of their installation, with the index for a blocking query. It
// adds the channels to watch to ws.
func Read(tx *store.Txn, ws store.WatchSet) ([]api.CAKey, uint64, error) {
	index, err := tx.Watch(ws, roots)
	if err != nil {
		return nil, 0, err
	}
	rows, err := tx.Get(roots, "id")
	if err != nil {
		return nil, 0, fmt.Errorf("authority: read the root certificates: %w", err)
	}
	var all []api.CAKey
	for row := rows.Next(); row != nil; row = rows.Next() {
		all = append(all, *row.(*api.CAKey))
	}
	return all, index, nil
}

// Dump is the complete content of the table.
type Dump struct {
	Roots []api.CAKey
	Index uint64
}

// Export returns the content of the table.
func Export(tx *store.Txn) (d Dump, err error) {
	d.Roots, d.Index, err = Read(tx, nil)
	return d, err
}

// Import fills an empty table with a Dump.
func Import(tx *store.Txn, d Dump) error {
	for i := range d.Roots {
		if err := tx.Insert(roots, &d.Roots[i]); err != nil {
			return fmt.Errorf("authority: restore the root certificates: %w", err)
		}
	}
	return tx.SetIndex(roots, d.Index)
}
