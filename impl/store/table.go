package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/store/radix"
)

// Each index of a table is a radix tree from keys to rows. The key in an index that is not unique ends with the
// row's key in the index "id". Searches and changes have the results that they have in go-memdb, which
// earlier releases use, so that all servers apply a log entry alike.

// table is a table's schema, with the positions of its trees.
type table struct {
	id     index
	others []index
}

type index struct {
	*memdb.IndexSchema
	tree int // position among the roots of a state
}

// layOut assigns a tree to each index of a valid schema, and returns the tables by name and the number of trees.
func layOut(schema *memdb.DBSchema) (tables map[string]*table, trees int) {
	tables = map[string]*table{}
	for _, name := range slices.Sorted(maps.Keys(schema.Tables)) {
		t, indexes := new(table), schema.Tables[name].Indexes
		for _, indexName := range slices.Sorted(maps.Keys(indexes)) {
			if x := (index{indexes[indexName], trees}); indexName == "id" {
				t.id = x
			} else {
				t.others = append(t.others, x)
			}
			trees++
		}
		tables[name] = t
	}
	return tables, trees
}

// primaryKey returns the key of a row in the index "id".
func (t *table) primaryKey(row any) ([]byte, error) {
	ok, key, err := t.id.Indexer.(memdb.SingleIndexer).FromObject(row)
	switch {
	case err != nil:
		return nil, fmt.Errorf("failed to build primary index: %w", err)
	case !ok:
		return nil, errors.New("object missing primary index")
	}
	return key, nil
}

// treeKey is a key in one of the trees.
type treeKey struct {
	tree int
	key  []byte
}

// secondaryKeys returns the keys of a row, which may be nil, in the indexes other than "id".
func (t *table) secondaryKeys(row any, primary []byte) (all []treeKey, err error) {
	if row == nil {
		return nil, nil
	}
	for _, x := range t.others {
		var ok bool
		keys := [][]byte{nil}
		switch indexer := x.Indexer.(type) {
		case memdb.SingleIndexer:
			ok, keys[0], err = indexer.FromObject(row)
		case memdb.MultiIndexer:
			ok, keys, err = indexer.FromObject(row)
		}
		switch {
		case err != nil:
			return nil, fmt.Errorf("failed to build index '%s': %w", x.Name, err)
		case !ok && !x.AllowMissing:
			return nil, fmt.Errorf("missing value for index '%s'", x.Name)
		case !ok:
			continue
		}
		for _, key := range keys {
			if !x.Unique {
				key = append(key, primary...)
			}
			all = append(all, treeKey{x.tree, key})
		}
	}
	return all, nil
}

func (t *Txn) table(name string) (*table, error) {
	if found := t.store.tables[name]; found != nil {
		return found, nil
	}
	return nil, fmt.Errorf("invalid table '%s'", name)
}

// search is a key, or the beginning of keys, in the tree of an index.
type search struct {
	root          *radix.Node
	key           []byte
	unique, whole bool // whether the index is unique, and whether key is complete
}

// search resolves the arguments of First or Get.
func (t *Txn) search(tableName, indexName string, args []any) (s search, err error) {
	table, err := t.table(tableName)
	if err != nil {
		return s, err
	}
	indexName, isPrefix := strings.CutSuffix(indexName, "_prefix")
	x := table.id
	if indexName != "id" {
		i := slices.IndexFunc(table.others, func(x index) bool { return x.Name == indexName })
		if i < 0 {
			return s, fmt.Errorf("invalid index '%s'", indexName)
		}
		x = table.others[i]
	}
	s = search{root: (*t.roots)[x.tree], unique: x.Unique}
	switch prefixer, hasPrefixes := x.Indexer.(memdb.PrefixIndexer); {
	case len(args) == 0:
	case !isPrefix:
		s.key, err = x.Indexer.FromArgs(args...)
		s.whole = s.key != nil
	case hasPrefixes:
		s.key, err = prefixer.PrefixFromArgs(args...)
	default:
		return s, fmt.Errorf("index '%s' does not support prefix scanning", indexName)
	}
	if err != nil {
		return s, fmt.Errorf("index error: %w", err)
	}
	return s, nil
}

// rows is the Iterator of a search.
type rows struct {
	radix.Iterator
	tx      *Txn
	changed *radix.Signal // may be nil
}

// WatchCh implements Iterator.
func (r *rows) WatchCh() <-chan struct{} {
	if r.changed == nil {
		return nil
	}
	return r.tx.channel(r.changed)
}

// channel returns the channel of a signal. A write transaction changes nodes in place, without a signal, so its
// channels are closed from the start.
func (t *Txn) channel(s *radix.Signal) <-chan struct{} {
	if t.writer != nil {
		return t.writer.Fired()
	}
	return s.Channel()
}

// iterate returns an Iterator that later changes of the transaction do not affect.
func (t *Txn) iterate(it radix.Iterator, changed *radix.Signal) Iterator {
	if t.open {
		t.writer.Freeze()
	}
	return &rows{it, t, changed}
}

// get is Get without the rules of release 0.1.0.
func (t *Txn) get(table, index string, args ...any) (Iterator, error) {
	s, err := t.search(table, index, args)
	if err != nil {
		return nil, err
	}
	return t.iterate(s.root.WithPrefix(s.key)), nil
}

// change is a change of a row. Before or After is nil if the row did not or does not exist.
type change struct {
	memdb.Change
	key []byte // in the index "id"
}

// replace replaces the row that has the primary key of row by row or, with remove, by nothing. After an error nothing
// has changed.
func (t *Txn) replace(tableName string, row any, remove bool) error {
	if !t.open {
		return errors.New("cannot write in read-only transaction")
	}
	table, err := t.table(tableName)
	if err != nil {
		return err
	}
	key, err := table.primaryKey(row)
	if err != nil {
		return err
	}
	var old any
	var newKeys []treeKey
	if primary := &(*t.roots)[table.id.tree]; remove {
		if old, _ = (*primary).Get(key); old == nil {
			return memdb.ErrNotFound
		}
		*primary, row = t.writer.Delete(*primary, key), nil
	} else {
		if newKeys, err = table.secondaryKeys(row, key); err != nil {
			return err
		}
		*primary, old = t.writer.Insert(*primary, key, row)
	}
	oldKeys, _ := table.secondaryKeys(old, key) // it succeeded when the row was inserted
	for i, k := range oldKeys {
		// Deleting a key that stays would only wake the watchers of its neighbors.
		if stays := i < len(newKeys) && newKeys[i].tree == k.tree && bytes.Equal(newKeys[i].key, k.key); !stays {
			(*t.roots)[k.tree] = t.writer.Delete((*t.roots)[k.tree], k.key)
		}
	}
	for _, k := range newKeys {
		(*t.roots)[k.tree], _ = t.writer.Insert((*t.roots)[k.tree], k.key, row)
	}
	if t.tracked {
		*t.changes = append(*t.changes, change{memdb.Change{Table: tableName, Before: old, After: row}, key})
	}
	return nil
}

// deleteAll removes the rows that get finds, and reports whether there were any.
func (t *Txn) deleteAll(table, index string, args ...any) (deleted bool, err error) {
	found, err := t.get(table, index, args...)
	if err != nil {
		return false, err
	}
	for row := found.Next(); row != nil; row = found.Next() {
		if err := t.Delete(table, row); err != nil {
			return deleted, err
		}
		deleted = true
	}
	return deleted, nil
}

// Changes lists the rows that a transaction from Store.Write has changed so far, each once.
func (t *Txn) Changes() memdb.Changes { return t.ChangesOf(func(any) bool { return true }) }

// ChangesOf is like Changes, but considers only the changes whose old or new row satisfies relevant.
func (t *Txn) ChangesOf(relevant func(row any) bool) memdb.Changes {
	if !t.tracked {
		return nil
	}
	return mergeChanges(*t.changes, relevant)
}

// NextChangesOf is like ChangesOf, but considers only the changes since its previous call.
func (t *Txn) NextChangesOf(relevant func(row any) bool) memdb.Changes {
	if !t.tracked || !t.open {
		return nil
	}
	next := (*t.changes)[t.listed:]
	t.listed += len(next)
	return mergeChanges(next, relevant)
}

func mergeChanges(changes []change, relevant func(row any) bool) (merged memdb.Changes) {
	type rowID struct{ table, key string }
	positions := map[rowID]int{}
	for _, c := range changes {
		if !(c.Before != nil && relevant(c.Before) || c.After != nil && relevant(c.After)) {
			continue
		}
		id := rowID{c.Table, string(c.key)}
		if i, seen := positions[id]; seen {
			c.Before, merged[i] = merged[i].Before, memdb.Change{}
		}
		positions[id] = len(merged)
		merged = append(merged, c.Change)
	}
	return slices.DeleteFunc(merged, func(c memdb.Change) bool { return c.Before == nil && c.After == nil })
}
