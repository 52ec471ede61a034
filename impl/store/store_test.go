package store_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-memdb"
	"pgregory.net/rapid"

	"tribune/impl/store"
)

// row is a row of the test tables: a key, a group shared by several rows, and the index of the
// write.
type row struct {
	Key, Group string
	WriteIndex uint64
}

func table(name string) *memdb.TableSchema {
	return &memdb.TableSchema{Name: name, Indexes: map[string]*memdb.IndexSchema{
		"id":    {Name: "id", Unique: true, Indexer: &memdb.StringFieldIndex{Field: "Key"}},
		"group": {Name: "group", Indexer: &memdb.StringFieldIndex{Field: "Group"}},
	}}
}

var tables = []string{"left", "right"}

func newStore(t interface{ Fatal(...any) }) *store.Store {
	s, err := store.New(table("left"), table("right"))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// reference is the store as plain maps.
type reference struct {
	rows      map[string]map[string]row // by table and key
	index     map[string]uint64         // by table
	lastWrite map[string]uint64         // by table: the index of the last insert or delete
}

func newReference() reference {
	return reference{map[string]map[string]row{"left": {}, "right": {}}, map[string]uint64{}, map[string]uint64{}}
}

func (r reference) clone() reference {
	c := reference{map[string]map[string]row{}, maps.Clone(r.index), maps.Clone(r.lastWrite)}
	for name, rows := range r.rows {
		c.rows[name] = maps.Clone(rows)
	}
	return c
}

// find returns the rows of a table for which match holds, sorted by key.
func (r reference) find(table string, match func(row) bool) []row {
	var found []row
	for _, key := range slices.Sorted(maps.Keys(r.rows[table])) {
		if match(r.rows[table][key]) {
			found = append(found, r.rows[table][key])
		}
	}
	return found
}

// query selects the row with a key, the rows with a key prefix, or the rows of a group.
type query struct{ table, index, arg string }

func (q query) match(r row) bool {
	switch q.index {
	case "id":
		return r.Key == q.arg
	case "group":
		return r.Group == q.arg
	}
	return strings.HasPrefix(r.Key, q.arg)
}

// runQuery returns the rows that match q, and a channel that closes when they change.
func runQuery(t *rapid.T, tx *store.Txn, q query) ([]row, <-chan struct{}) {
	found := []row(nil)
	if q.index == "id" {
		changed, r, err := tx.First(q.table, "id", q.arg)
		if err != nil {
			t.Fatal(err)
		}
		if r != nil {
			found = append(found, *r.(*row))
		}
		return found, changed
	}
	rows, err := tx.Get(q.table, q.index, q.arg)
	if err != nil {
		t.Fatal(err)
	}
	for r := rows.Next(); r != nil; r = rows.Next() {
		found = append(found, *r.(*row))
	}
	return found, rows.WatchCh()
}

// checkEqual fails the test if a transaction's view differs from the reference.
func checkEqual(t *rapid.T, tx *store.Txn, want reference) {
	t.Helper()
	for _, name := range tables {
		queries := []query{{name, "id_prefix", ""}, {name, "id_prefix", "a"}, {name, "id_prefix", "ab"}}
		for _, group := range groups {
			queries = append(queries, query{name, "group", group})
		}
		for _, key := range keys {
			queries = append(queries, query{name, "id", key})
		}
		for _, q := range queries {
			if got, _ := runQuery(t, tx, q); !slices.Equal(got, want.find(name, q.match)) {
				t.Fatalf("query %v = %v, want %v", q, got, want.find(name, q.match))
			}
		}
		if got, err := tx.Index(name); err != nil || got != want.index[name] {
			t.Fatalf("Index(%s) = %d, %v; want %d", name, got, err, want.index[name])
		}
	}
	if got, err := tx.Index(tables...); err != nil || got != max(want.index["left"], want.index["right"]) {
		t.Fatalf("Index(left, right) = %d, %v; want the maximum of %v", got, err, want.index)
	}
}

var (
	keys   = []string{"a", "ab", "abc", "abd", "b", "ba", "c"}
	groups = []string{"red", "reds", "blue"}
)

// change generates one change and applies it to the transaction and the reference.
func change(t *rapid.T, tx *store.Txn, ref reference, index uint64) {
	name := rapid.SampledFrom(tables).Draw(t, "table")
	key := rapid.SampledFrom(keys).Draw(t, "key")
	switch op := rapid.SampledFrom([]string{"insert", "insert", "delete", "prefix", "index"}).Draw(t, "change"); op {
	case "insert":
		r := row{key, rapid.SampledFrom(groups).Draw(t, "group"), index}
		if err := tx.Insert(name, &r); err != nil {
			t.Fatal(err)
		}
		ref.rows[name][key], ref.lastWrite[name] = r, index
	case "delete":
		old, exists := ref.rows[name][key]
		if exists {
			ref.lastWrite[name] = index
		}
		if err := tx.Delete(name, &row{Key: key, Group: old.Group}); exists != (err == nil) {
			t.Fatalf("Delete(%s) = %v, want success: %t", key, err, exists)
		}
		delete(ref.rows[name], key)
	case "prefix":
		q := query{name, "id_prefix", key}
		deleted, err := tx.DeletePrefix(name, key)
		if err != nil || deleted != (len(ref.find(name, q.match)) > 0) {
			t.Fatalf("DeletePrefix(%s) of %v = %t, %v; want whether a row matched", key, ref.rows[name], deleted, err)
		}
		if deleted {
			ref.lastWrite[name] = index
		}
		maps.DeleteFunc(ref.rows[name], func(_ string, r row) bool { return q.match(r) })
	case "index":
		newIndex := index - min(index, rapid.Uint64Range(0, 3).Draw(t, "index decrement"))
		if err := tx.SetIndex(name, newIndex); err != nil {
			t.Fatal(err)
		}
		ref.index[name] = max(ref.index[name], newIndex)
	}
}

// view is an open transaction with its expected, constant content.
type view struct {
	tx   *store.Txn
	want reference
}

// watch is a query with its result and its watch channel.
type watch struct {
	query
	result  []row
	changed <-chan struct{}
}

func (w watch) fired() bool {
	select {
	case <-w.changed:
		return true
	default:
		return false
	}
}

// machine is the state machine that compares a store with the reference.
type machine struct {
	store   *store.Store
	current reference
	views   []view
	watches []watch
	index   uint64
}

// checkWatches checks every watch against the changes of one step. A watch on an existing row is exact:
// its channel closes when the row is written or removed, and at no other time. Watches on a range
// or an absent row miss no change, and ignore changes of other tables.
func (m *machine) checkWatches(t *rapid.T, before reference) {
	pending := m.watches[:0]
	for _, w := range m.watches {
		result := m.current.find(w.table, w.match)
		changed := !slices.Equal(w.result, result)
		exact := w.index == "id" && len(w.result) == 1
		tableUnchanged := before.lastWrite[w.table] == m.current.lastWrite[w.table]
		switch fired := w.fired(); {
		case changed && !fired:
			t.Fatalf("the watch on %v did not fire when its result changed from %v to %v, want it to fire",
				w.query, w.result, result)
		case fired && (exact || tableUnchanged) && !changed:
			t.Fatalf("the watch on %v fired although its result is still %v, want it not to fire", w.query, result)
		case !fired:
			pending = append(pending, w)
		}
	}
	m.watches = pending
}

// write runs a transaction to its commit or its abort.
func (m *machine) write(t *rapid.T) {
	before := m.current
	after := m.current.clone()
	tx := m.store.Write()
	defer tx.Abort() // no effect after a commit
	for range rapid.IntRange(0, 5).Draw(t, "changes") {
		m.index++ // every insert writes a new value
		change(t, tx, after, m.index)
	}
	checkEqual(t, tx, after)
	checkEqual(t, m.store.Read(), before)
	m.checkWatches(t, before)
	if rapid.Bool().Draw(t, "commit") {
		tx.Commit()
		m.current = after
	} else {
		tx.Abort()
	}
	m.checkWatches(t, before)
}

func (m *machine) read(*rapid.T) {
	m.views = append(m.views, view{m.store.Read(), m.current.clone()})
}

func (m *machine) watch(t *rapid.T) {
	q := query{rapid.SampledFrom(tables).Draw(t, "table"),
		rapid.SampledFrom([]string{"id", "id_prefix", "group"}).Draw(t, "index"), ""}
	if q.arg = rapid.SampledFrom(keys).Draw(t, "key"); q.index == "group" {
		q.arg = rapid.SampledFrom(groups).Draw(t, "group")
	}
	result, changed := runQuery(t, m.store.Read(), q)
	m.watches = append(m.watches, watch{q, result, changed})
}

// restore calls Restore with a fill function that randomly succeeds or fails.
func (m *machine) restore(t *rapid.T) {
	abandoned := m.store.Abandoned()
	after := newReference()
	var fillErr error
	if rapid.Bool().Draw(t, "broken") {
		fillErr = errors.New("the snapshot is broken")
	}
	err := m.store.Restore(func(tx *store.Txn) error {
		for range rapid.IntRange(0, 5).Draw(t, "changes") {
			m.index++
			change(t, tx, after, m.index)
		}
		return fillErr
	})
	if !errors.Is(err, fillErr) {
		t.Fatalf("Restore() = %v, want the error of fill", err)
	}
	if notified := (watch{changed: abandoned}).fired(); notified != (fillErr == nil) {
		t.Fatalf("Restore() = %v, watchers notified: %t; want them notified if and only if it succeeds",
			fillErr, notified)
	}
	if (watch{changed: m.store.Abandoned()}).fired() {
		t.Fatal("Abandoned() is closed for the current state, want it open")
	}
	if fillErr == nil {
		m.current, m.watches = after, nil // the watches are abandoned
	}
}

func TestStoreEqualsReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := machine{store: newStore(t), current: newReference()}
		t.Repeat(map[string]func(*rapid.T){
			"write": m.write, "write again": m.write, "read": m.read, "watch": m.watch, "watch another": m.watch,
			"restore": m.restore,
			"": func(t *rapid.T) {
				checkEqual(t, m.store.Read(), m.current)
				for _, v := range m.views {
					checkEqual(t, v.tx, v.want)
				}
			},
		})
	})
}

func TestTransactionsAreAtomic(t *testing.T) {
	const writers, writesEach = 4, 50
	s := newStore(t)
	var wg sync.WaitGroup
	sumRows := func(tx *store.Txn) (sum uint64) {
		for _, name := range tables {
			if _, r, err := tx.First(name, "id", "a"); err != nil {
				t.Error(err)
			} else if r != nil {
				sum += r.(*row).WriteIndex
			}
		}
		return sum
	}
	for range writers {
		wg.Go(func() {
			for range writesEach {
				tx := s.Write()
				next := sumRows(tx)/2 + 1
				for _, name := range tables {
					if err := errors.Join(tx.Insert(name, &row{"a", "red", next}), tx.SetIndex(name, next)); err != nil {
						t.Error(err)
					}
				}
				tx.Commit()
			}
		})
		wg.Go(func() {
			for last := uint64(0); last < 2*writers*writesEach; {
				tx := s.Read()
				sum := sumRows(tx)
				index, err := tx.Index(tables...)
				if err != nil || sum != 2*index || sum < last {
					t.Errorf("sum of the rows = %d at index %d (%v); want twice the index, and at least %d",
						sum, index, err, last)
					return
				}
				last = sum
			}
		})
	}
	wg.Wait()
}

func TestInvalidSchema(t *testing.T) {
	for _, c := range []struct {
		tables []*memdb.TableSchema
		want   string
	}{
		{[]*memdb.TableSchema{table("one"), table("one")}, `two tables are named "one"`},
		{[]*memdb.TableSchema{table("index")}, `two tables are named "index"`},
		{[]*memdb.TableSchema{{Name: "bare"}}, "store: "},
	} {
		if _, err := store.New(c.tables...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("New() = %v, want an error with %q", err, c.want)
		}
	}
}

func TestWatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t)
		ws := store.WatchSet{}
		changed := make(chan struct{})
		ws.Add(changed)
		ws.Add(make(chan struct{}))
		ctx, cancel := context.WithCancel(t.Context())
		errs := make(chan error, 2)
		for _, c := range []context.Context{ctx, t.Context()} {
			go func() { errs <- s.Wait(c, ws) }()
		}
		for _, step := range []struct {
			do        func()
			remaining int
			err       error
		}{{cancel, 2, context.Canceled}, {func() { close(changed) }, 0, nil}} {
			synctest.Wait()
			if got := s.Watched(); got != step.remaining+2 {
				t.Errorf("Watched() = %d, want %d", got, step.remaining+2)
			}
			step.do()
			if err := <-errs; !errors.Is(err, step.err) {
				t.Errorf("Wait() = %v, want %v", err, step.err)
			}
			if got := s.Watched(); got != step.remaining {
				t.Errorf("Watched() after a Wait() returned = %d, want %d", got, step.remaining)
			}
		}
	})
}

// TestDerive derives the number of rows of a table, and counts the computations.
func TestDerive(t *testing.T) {
	s := newStore(t)
	computed := 0
	derive := func(tx *store.Txn) int {
		t.Helper()
		rows, err := store.Derive(tx, "left", func() (int, error) {
			computed++
			return tx.Count("left")
		})
		if err != nil {
			t.Fatal(err)
		}
		return rows
	}
	write := func(tx *store.Txn, key string, index uint64) {
		t.Helper()
		if err := errors.Join(tx.Insert("left", &row{Key: key, Group: "red"}), tx.SetIndex("left", index)); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(name string, rows, wantRows, wantComputed int) {
		t.Helper()
		if rows != wantRows || computed != wantComputed {
			t.Errorf("%s: Derive() = %d after %d computations; want %d after %d",
				name, rows, computed, wantRows, wantComputed)
		}
		computed = 0
	}

	expect("no index", derive(s.Read()), 0, 1)
	tx := s.Write()
	write(tx, "a", 1)
	expect("uncommitted change", derive(tx), 1, 1)
	write(tx, "b", 1)
	expect("uncommitted change at the same index", derive(tx), 2, 1)
	tx.Commit()
	old := s.Read()
	expect("first read", derive(old), 2, 1)
	expect("second read", derive(s.Read()), 2, 0)

	tx = s.Write()
	write(tx, "c", 2)
	tx.Commit()
	expect("read after a change", derive(s.Read()), 3, 1)
	expect("read of the old state", derive(old), 2, 0)

	tx = s.Write()
	write(tx, "d", 3)
	tx.Commit()
	failure := errors.New("no result")
	if _, err := store.Derive(s.Read(), "left", func() (int, error) { return 0, failure }); !errors.Is(err, failure) {
		t.Errorf("Derive() = %v, want %v", err, failure)
	}
	expect("read after an error", derive(s.Read()), 4, 1)
}

func ExampleStore() {
	s, err := store.New(table("left"))
	if err != nil {
		panic(err)
	}
	changed, _, err := s.Read().First("left", "id", "a")
	if err != nil {
		panic(err)
	}
	watched := store.WatchSet{}
	watched.Add(changed)

	tx := s.Write()
	if err := errors.Join(tx.Insert("left", &row{"a", "red", 7}), tx.SetIndex("left", 7)); err != nil {
		panic(err)
	}
	tx.Commit()

	timedOut := watched.Watch(nil)
	index, err := s.Read().Index("left")
	fmt.Println(timedOut, index, err)
	// Output: false 7 <nil>
}
