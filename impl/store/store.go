package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/store/radix"
)

// WatchSet collects channels; one of them closes when data that was read changes.
type WatchSet = memdb.WatchSet

// Iterator iterates over the rows of a table in the order of an index.
type Iterator = memdb.ResultIterator

const indexTable = "index"

// tableIndex is a row of the table "index".
type tableIndex struct {
	Table   string
	Index   uint64
	derived atomic.Value // see Derive
}

// nameIndexer is the index "id" of the table "index". A key is the name and a zero byte.
type nameIndexer struct{}

func (nameIndexer) FromObject(row any) (bool, []byte, error) {
	name := row.(*tableIndex).Table
	return name != "", []byte(name + "\x00"), nil
}

func (nameIndexer) FromArgs(args ...any) ([]byte, error) {
	return []byte(args[0].(string) + "\x00"), nil
}

// Store holds the tables.
type Store struct {
	schema  *memdb.DBSchema
	*layout // a pointer, so that Store stays comparable
	state   atomic.Pointer[state]
	watched atomic.Int64
	tallies *tallies
	legacy  atomic.Bool // see SetLegacy
}

// layout assigns the indexes of the tables to trees.
type layout struct {
	tables  map[string]*table
	trees   int // number of indexes of all tables
	indexes int // the tree of the table "index"
}

// state is replaced by Restore in one step.
type state struct {
	roots   atomic.Pointer[[]*radix.Node] // the committed trees; see index.tree
	abandon chan struct{}

	writeMu sync.Mutex // held by the open write transaction
	writer  *radix.Writer
}

func (s *Store) newState() *state {
	roots := make([]*radix.Node, s.trees)
	for i := range roots {
		roots[i] = new(radix.Node)
	}
	st := &state{abandon: make(chan struct{}), writer: radix.NewWriter()}
	st.roots.Store(&roots)
	return st
}

// begin opens a write transaction on a state.
func (s *Store) begin(st *state) *Txn {
	st.writeMu.Lock()
	return &Txn{store: s, roots: new(slices.Clone(*st.roots.Load())), state: st, writer: st.writer, open: true,
		changes: new([]change)}
}

// New returns a store with the given tables, all empty. It returns an error for an invalid schema.
func New(tables ...*memdb.TableSchema) (*Store, error) {
	s := &Store{tallies: new(tallies), schema: &memdb.DBSchema{Tables: map[string]*memdb.TableSchema{
		indexTable: {
			Name: indexTable,
			Indexes: map[string]*memdb.IndexSchema{
				"id": {Name: "id", Unique: true, Indexer: nameIndexer{}},
			},
		},
	}}}
	for _, t := range tables {
		if s.schema.Tables[t.Name] != nil {
			return nil, fmt.Errorf("store: two tables are named %q", t.Name)
		}
		s.schema.Tables[t.Name] = t
	}
	if err := s.schema.Validate(); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	s.layout = &layout{}
	s.tables, s.trees = layOut(s.schema)
	s.indexes = s.tables[indexTable].id.tree
	s.state.Store(s.newState())
	return s, nil
}

// Tables returns the names of the tables, sorted.
func (s *Store) Tables() []string { return slices.Sorted(maps.Keys(s.schema.Tables)) }

// Read returns a read transaction on the current state; it needs no Abort.
func (s *Store) Read() *Txn { return &Txn{store: s, roots: s.state.Load().roots.Load()} }

// Write returns a write transaction, which must end with Commit or Abort. It blocks while another write
// transaction is open.
func (s *Store) Write() *Txn {
	tx := s.begin(s.state.Load())
	tx.tracked = true
	return tx
}

// Abandoned returns a channel that closes when Restore replaces the state: rows of the old state
// never change again.
func (s *Store) Abandoned() <-chan struct{} { return s.state.Load().abandon }

// Restore replaces the whole state with the rows that fill inserts into an empty one. If fill fails,
// the old state stays.
func (s *Store) Restore(fill func(*Txn) error) error {
	restored := s.newState()
	tx := s.begin(restored)
	if err := fill(tx); err != nil {
		tx.Abort()
		return err
	}
	tx.Commit()
	s.tallies.mu.Lock()
	defer s.tallies.mu.Unlock()
	old := s.state.Swap(restored)
	for _, t := range s.tallies.list {
		t.recount(s.Read())
	}
	close(old.abandon)
	return nil
}

// Wait waits until a channel of ws closes, or until ctx ends. In the second case it returns ctx.Err().
func (s *Store) Wait(ctx context.Context, ws WatchSet) error {
	n := int64(len(ws))
	s.watched.Add(n)
	defer s.watched.Add(-n)
	return ws.WatchCtx(ctx)
}

// Watched returns the number of current waits on channels; a channel counts once per waiter.
func (s *Store) Watched() int { return int(s.watched.Load()) }

// Txn is a transaction: a consistent view of the state that includes the transaction's own changes.
type Txn struct {
	store *Store
	roots *[]*radix.Node

	// The other fields are zero in a read transaction.
	state   *state
	writer  *radix.Writer
	open    bool      // the transaction holds state.writeMu
	tracked bool      // it is from Store.Write, and lists its changes
	changes *[]change // a pointer, so that Txn stays comparable
	listed  int       // how many of them NextChangesOf has considered
}

// Commit makes all changes visible at once and wakes their watchers.
func (t *Txn) Commit() {
	if !t.open {
		return
	}
	t.writer.Freeze()
	t.store.tallies.mu.Lock()
	t.store.tallies.count(*t.changes)
	t.state.roots.Store(t.roots)
	t.store.tallies.mu.Unlock()
	t.writer.Notify()
	t.open = false
	t.state.writeMu.Unlock()
}

// Abort discards the changes. It has no effect after Commit.
func (t *Txn) Abort() {
	if !t.open {
		return
	}
	t.writer.Discard()
	t.open, *t.changes = false, nil
	t.state.writeMu.Unlock()
}

// First returns the first row found by an index of a table, nil if there is none, and a channel
// that closes when that changes. In a write transaction, all channels are closed from the start.
func (t *Txn) First(table, index string, args ...any) (<-chan struct{}, any, error) {
	if rows, err := t.legacyRows(table, index, true, args); err != nil {
		return nil, nil, err
	} else if rows != nil {
		return rows.WatchCh(), rows.Next(), nil
	}
	s, err := t.search(table, index, args)
	if err != nil {
		return nil, nil, err
	}
	if s.unique && s.whole {
		row, changed := s.root.Get(s.key)
		return t.channel(changed), row, nil
	}
	found, changed := s.root.WithPrefix(s.key)
	return t.channel(changed), found.Next(), nil
}

// Get iterates over the rows found by an index of a table, in its order. An index name with the
// suffix "_prefix" takes a prefix.
func (t *Txn) Get(table, index string, args ...any) (Iterator, error) {
	if rows, err := t.legacyRows(table, index, false, args); rows != nil || err != nil {
		return rows, err
	}
	return t.get(table, index, args...)
}

// From iterates over the rows whose key in an index of a table is at least that of the arguments, in the index's order.
func (t *Txn) From(table, index string, args ...any) (Iterator, error) {
	s, err := t.search(table, index, args)
	if err != nil {
		return nil, err
	}
	return t.iterate(s.root.From(s.key), nil), nil
}

// Count returns the number of rows of a table, in linear time.
func (t *Txn) Count(table string) (int, error) {
	rows, err := t.Get(table, "id")
	if err != nil {
		return 0, fmt.Errorf("store: count %s: %w", table, err)
	}
	n := 0
	for rows.Next() != nil {
		n++
	}
	return n, nil
}

// LongestPrefix returns the row of a unique index with the longest key that is a prefix of the
// arguments' key, nil if there is none.
func (t *Txn) LongestPrefix(table, index string, args ...any) (any, error) {
	s, err := t.search(table, index+"_prefix", args)
	if err != nil {
		return nil, err
	}
	if !s.unique {
		return nil, fmt.Errorf("index '%s' is not unique", index)
	}
	return s.root.LongestPrefix(s.key), nil
}

// Insert adds or replaces a row. The row must not be changed afterwards.
func (t *Txn) Insert(table string, row any) error { return t.replace(table, row, false) }

// Delete removes a row.
func (t *Txn) Delete(table string, row any) error { return t.replace(table, row, true) }

// DeletePrefix removes the rows whose key in the index "id" begins with prefix, and reports whether there
// were any.
func (t *Txn) DeletePrefix(table, prefix string) (bool, error) {
	return t.deleteAll(table, "id_prefix", prefix)
}

// Index returns the highest index that SetIndex recorded for one of the names, 0 if there is none.
func (t *Txn) Index(names ...string) (uint64, error) { return t.Watch(nil, names...) }

// Watch is like Index, and also adds a channel for each name to ws that closes when the name's index changes.
// For a name that has no index yet, the channel may close spuriously.
func (t *Txn) Watch(ws WatchSet, names ...string) (uint64, error) {
	var highest uint64
	for _, name := range names {
		row, changed := t.findIndex(name)
		if ws != nil {
			ws.Add(t.channel(changed))
		}
		if row != nil {
			highest = max(highest, row.Index)
		}
	}
	return highest, nil
}

// findIndex is a search in the table "index" that does not allocate. Each request and each command makes several.
func (t *Txn) findIndex(name string) (*tableIndex, *radix.Signal) {
	found, changed := (*t.roots)[t.store.indexes].Get(append(append(make([]byte, 0, 64), name...), 0))
	row, _ := found.(*tableIndex)
	return row, changed
}

// DropIndex removes the index that SetIndex recorded under a name.
func (t *Txn) DropIndex(name string) error {
	var err error
	if t.Legacy() {
		_, err = t.deleteAll(indexTable, "id", name) // also the names that continue with a zero byte
	} else {
		err = t.Delete(indexTable, &tableIndex{Table: name})
	}
	if err != nil && !errors.Is(err, memdb.ErrNotFound) {
		return fmt.Errorf("store: index of %s: %w", name, err)
	}
	return nil
}

// SetIndex records an index under a name, such as that of a table, unless a higher index is recorded there.
func (t *Txn) SetIndex(name string, index uint64) error {
	current, err := t.Index(name)
	if err != nil || current >= index {
		return err
	}
	return t.ReplaceIndex(name, index)
}

// ReplaceIndex is like SetIndex, but may lower the value. It is for names whose value is no raft index.
func (t *Txn) ReplaceIndex(name string, index uint64) error {
	if err := t.Insert(indexTable, &tableIndex{Table: name, Index: index}); err != nil {
		return fmt.Errorf("store: index of %s: %w", name, err)
	}
	return nil
}

// Derive returns the result of compute, which must read only data whose changes advance the named index.
// Until the index advances, read transactions may share one cached result. So all calls with one name must
// compute the same thing, and must not change the result without synchronization.
func Derive[Result any](t *Txn, name string, compute func() (Result, error)) (Result, error) {
	row, _ := t.findIndex(name)
	if row == nil || t.writer != nil {
		return compute()
	}
	if cached := row.derived.Load(); cached != nil {
		return cached.(Result), nil
	}
	result, err := compute()
	if err != nil {
		return result, err
	}
	row.derived.CompareAndSwap(nil, result) // of concurrent results the first is kept
	return row.derived.Load().(Result), nil
}
