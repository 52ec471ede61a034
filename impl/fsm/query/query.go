// Package query stores prepared queries: their table, and Consul's rules for changing, finding and
// executing them within a store transaction (Consul API: Prepared Queries).
//
//   - query.go defines the table, and finds the query for a name: by ID, by name, or the
//     template with the longest matching prefix. Case is ignored.
//   - check.go validates queries; template.go expands templates.
//   - choose.go selects the instances of a service for a query.
//
// Package fsm deletes queries at the end of their session.
package query

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/store"
)

const queries = "prepared-queries"

// row is a row of the table. Rows never change once inserted.
type row struct {
	api.PreparedQuery
	re *regexp.Regexp // compiled Template.Regexp; nil if that is empty, or the query is not a template
}

// Tables returns the schema of this package's table.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{{Name: queries, Indexes: map[string]*memdb.IndexSchema{
		"id": {Name: "id", Unique: true, Indexer: &memdb.StringFieldIndex{Field: "ID", Lowercase: true}},
		"name": {Name: "name", Unique: true, AllowMissing: true, Indexer: &memdb.StringFieldIndex{Field: "Name",
			Lowercase: true}},
		"template": {Name: "template", Unique: true, AllowMissing: true, Indexer: prefixIndexer{}},
		"session": {Name: "session", AllowMissing: true,
			Indexer: store.ByName(func(q *row) string { return q.Session })},
	}}}
}

// prefixIndexer builds the index keys of templates: "=" and the name in lower case, without a terminator, so
// that a template's key is a prefix of the keys of all matching names.
type prefixIndexer struct{}

// FromObject implements memdb.SingleIndexer.
func (prefixIndexer) FromObject(r any) (bool, []byte, error) {
	q := r.(*row)
	if q.Template.Type == "" {
		return false, nil, nil // no key
	}
	return true, []byte("=" + strings.ToLower(q.Name)), nil
}

// FromArgs implements memdb.Indexer.
func (prefixIndexer) FromArgs(args ...any) ([]byte, error) {
	return []byte("=" + strings.ToLower(args[0].(string))), nil
}

// PrefixFromArgs implements memdb.PrefixIndexer.
func (k prefixIndexer) PrefixFromArgs(args ...any) ([]byte, error) { return k.FromArgs(args...) }

// Apply applies a command at an index. If the command is invalid in this state, it returns an
// error and changes nothing.
func Apply(tx *store.Txn, index uint64, r api.QueryApplyRequest) error {
	old, err := first(tx, "id", r.Query.ID)
	switch {
	case err != nil:
		return err
	case r.Op != api.QueryCreate && old == nil:
		return fmt.Errorf("%w: '%s'", ErrUnknown, r.Query.ID)
	case r.Op == api.QueryDelete:
		return remove(tx, index, old)
	case r.Op != api.QueryCreate && r.Op != api.QueryUpdate:
		return fmt.Errorf("query: unknown operation %q", r.Op)
	}
	return put(tx, index, r.Query, old)
}

func put(tx *store.Txn, index uint64, q api.PreparedQuery, old *row) error {
	if err := checkNameFree(tx, q, old); err != nil {
		return err
	}
	re, err := compile(q)
	if err != nil {
		return fmt.Errorf("failed compiling template: %w", err)
	}
	q.RaftIndex = api.RaftIndex{CreateIndex: index, ModifyIndex: index}
	if old != nil {
		q.CreateIndex = old.CreateIndex
	}
	if err := tx.Insert(queries, &row{q, re}); err != nil {
		return fmt.Errorf("query: store %q: %w", q.ID, err)
	}
	return tx.SetIndex(queries, index)
}

// checkNameFree returns an error if q's name is taken by another query, or is the ID of a query.
func checkNameFree(tx *store.Txn, q api.PreparedQuery, old *row) error {
	indexName := "name"
	conflictErr := invalidf("name '%s' aliases an existing query name", q.Name)
	if q.Name == "" {
		indexName = "template"
		conflictErr = invalidf("a query template with an empty name already exists")
	}
	if q.Name != "" || q.Template.Type != "" {
		other, err := first(tx, indexName, q.Name)
		if err != nil {
			return err
		}
		if other != nil && (old == nil || other.ID != old.ID) {
			return conflictErr
		}
	}
	other, err := first(tx, "id", q.Name)
	if err == nil && other != nil {
		err = invalidf("name '%s' aliases an existing query ID", q.Name)
	}
	return err
}

func remove(tx *store.Txn, index uint64, q *row) error {
	if err := tx.Delete(queries, q); err != nil {
		return fmt.Errorf("query: delete %q: %w", q.ID, err)
	}
	return tx.SetIndex(queries, index)
}

// EndSession deletes the queries of an ended session.
func EndSession(tx *store.Txn, index uint64, session string) error {
	rows, err := list(tx, "session", session)
	if err != nil {
		return err
	}
	for _, q := range rows {
		if err := remove(tx, index, q); err != nil {
			return err
		}
	}
	return nil
}

func first(tx *store.Txn, indexName, arg string) (*row, error) {
	_, r, err := tx.First(queries, indexName, arg)
	if err != nil {
		return nil, fmt.Errorf("query: find %q: %w", arg, err)
	}
	q, _ := r.(*row)
	return q, nil
}

func list(tx *store.Txn, indexName, arg string) ([]*row, error) {
	rows, err := tx.Get(queries, indexName, arg)
	if err != nil {
		return nil, fmt.Errorf("query: %w", err)
	}
	var found []*row
	for r := rows.Next(); r != nil; r = rows.Next() {
		found = append(found, r.(*row))
	}
	return found, nil
}

// Resolve returns the query for an ID or a name, with its template expanded; nil if there is none.
// The ID of a template is an error.
func Resolve(tx *store.Txn, idOrName string) (*api.PreparedQuery, error) {
	if idOrName == "" {
		return nil, nil
	}
	q, err := first(tx, "id", idOrName)
	if err != nil {
		return nil, err
	}
	if q != nil {
		if q.Template.Type != "" {
			return nil, invalidf("prepared query templates can only be resolved up by name, not by ID")
		}
		return &q.PreparedQuery, nil
	}
	if q, err = first(tx, "name", idOrName); err != nil {
		return nil, err
	}
	if q == nil {
		r, err := tx.LongestPrefix(queries, "template", idOrName)
		if err != nil {
			return nil, fmt.Errorf("query: find a template for %q: %w", idOrName, err)
		}
		q, _ = r.(*row)
	}
	switch {
	case q == nil:
		return nil, nil
	case q.Template.Type == "":
		return &q.PreparedQuery, nil
	}
	expanded, err := render(q.PreparedQuery, q.re, idOrName)
	return &expanded, err
}

// Read returns the query r.ID, or all queries, with the index for a blocking query. It adds the
// channels to watch to ws.
func Read(tx *store.Txn, ws store.WatchSet, r api.QueryRequest) (uint64, []api.PreparedQuery, error) {
	index, err := tx.Watch(ws, queries)
	if err != nil {
		return 0, nil, err
	}
	var found []api.PreparedQuery
	if r.ID != "" {
		q, err := first(tx, "id", r.ID)
		if q != nil {
			found = append(found, q.PreparedQuery)
		}
		return index, found, err
	}
	rows, err := list(tx, "id_prefix", "")
	for _, q := range rows {
		found = append(found, q.PreparedQuery)
	}
	return index, found, err
}

// Dump is the complete content of the table, sorted by ID.
type Dump struct {
	Queries []api.PreparedQuery
	Index   uint64
}

// Export returns the content of the table.
func Export(tx *store.Txn) (Dump, error) {
	index, found, err := Read(tx, nil, api.QueryRequest{})
	return Dump{found, index}, err
}

// Import fills an empty table with a Dump.
func Import(tx *store.Txn, d Dump) error {
	for _, q := range d.Queries {
		re, err := compile(q)
		if err == nil {
			err = tx.Insert(queries, &row{q, re})
		}
		if err != nil {
			return fmt.Errorf("query: restore %q: %w", q.ID, err)
		}
	}
	return tx.SetIndex(queries, d.Index)
}
