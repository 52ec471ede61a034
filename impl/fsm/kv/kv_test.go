package kv_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/kv"
	"tribune/impl/store"
)

func newStore(t interface{ Fatal(...any) }) *store.Store {
	s, err := store.New(kv.Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// apply commits one write.
func apply(t interface{ Fatal(...any) }, s *store.Store, index uint64, op api.KVOp, e api.DirEntry) bool {
	tx := s.Write()
	defer tx.Abort()
	ok, err := kv.Apply(tx, index, api.KVApplyRequest{Op: op, Entry: e, AsOf: index})
	if err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	return ok
}

// reference is a model of the key/value store, without locks.
type reference map[string]api.DirEntry

func (r reference) apply(index uint64, op api.KVOp, e api.DirEntry) bool {
	old, exists := r[e.Key]
	set := func() {
		if exists && string(old.Value) == string(e.Value) && old.Flags == e.Flags {
			return
		}
		created := index
		if exists {
			created = old.CreateIndex
		}
		r[e.Key] = api.DirEntry{Key: e.Key, Value: e.Value, Flags: e.Flags,
			RaftIndex: api.RaftIndex{CreateIndex: created, ModifyIndex: index}}
	}
	switch op {
	case api.KVSet:
		set()
	case api.KVCAS:
		if exists != (e.ModifyIndex != 0) || exists && old.ModifyIndex != e.ModifyIndex {
			return false
		}
		set()
	case api.KVDelete:
		delete(r, e.Key)
	case api.KVDeleteCAS:
		if exists && old.ModifyIndex != e.ModifyIndex {
			return false
		}
		delete(r, e.Key)
	case api.KVDeleteTree:
		maps.DeleteFunc(r, func(k string, _ api.DirEntry) bool { return strings.HasPrefix(k, e.Key) })
	}
	return true
}

func (r reference) list(prefix string) []string {
	var all []string
	for _, k := range slices.Sorted(maps.Keys(r)) {
		if strings.HasPrefix(k, prefix) {
			all = append(all, fmt.Sprintf("%+v", r[k]))
		}
	}
	return all
}

var keys = []string{"a", "a/", "a/b", "a/b/c", "ab", "b//x", "b/../y", "\x00", "z"}

func genWrite(t *rapid.T, r reference) (api.KVOp, api.DirEntry) {
	op := rapid.SampledFrom([]api.KVOp{api.KVSet, api.KVSet, api.KVSet, api.KVCAS, api.KVDelete, api.KVDeleteCAS,
		api.KVDeleteTree}).Draw(t, "op")
	e := api.DirEntry{
		Key: rapid.SampledFrom(keys).Draw(t, "key"), Value: []byte(rapid.SampledFrom([]string{"", "1", "2"}).Draw(t,
			"value")),
		Flags: rapid.Uint64Range(0, 1).Draw(t, "flags"),
	}
	if rapid.Bool().Draw(t, "use current index") {
		e.ModifyIndex = r[e.Key].ModifyIndex
	} else {
		e.ModifyIndex = rapid.Uint64Range(0, 20).Draw(t, "cas")
	}
	return op, e
}

func TestStoreEqualsReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		r := reference{}
		highest := map[string]uint64{}
		for i := range rapid.IntRange(1, 60).Draw(t, "writes") {
			op, e := genWrite(t, r)
			index := uint64(i + 1)
			if got, want := apply(t, s, index, op, e), r.apply(index, op, e); got != want {
				t.Fatalf("write %d: Apply(%s, %+v) = %t, want %t", index, op, e, got, want)
			}
			for _, prefix := range append(keys, "") {
				listIndex, found, err := kv.List(s.Read(), nil, prefix)
				if err != nil {
					t.Fatal(err)
				}
				var got []string
				for _, e := range found {
					got = append(got, fmt.Sprintf("%+v", *e))
				}
				if want := r.list(prefix); !slices.Equal(got, want) {
					t.Fatalf("after write %d: List(%q) =\n%v, want\n%v", index, prefix, got, want)
				}
				if len(found) > 0 && listIndex < highest[prefix] {
					t.Fatalf("after write %d: List(%q) = index %d, want at least %d",
						index, prefix, listIndex, highest[prefix])
				}
				highest[prefix] = max(highest[prefix], listIndex)
			}
		}
	})
}

func TestDeletionRaisesIndexOfPrefix(t *testing.T) {
	s := newStore(t)
	apply(t, s, 5, api.KVSet, api.DirEntry{Key: "p/a"})
	apply(t, s, 6, api.KVSet, api.DirEntry{Key: "p/b"})
	apply(t, s, 9, api.KVDelete, api.DirEntry{Key: "p/b"})
	index, found, err := kv.List(s.Read(), nil, "p/")
	if err != nil || index != 9 || len(found) != 1 {
		t.Errorf("List(p/) = index %d, %d entries, %v; want 9 and one entry", index, len(found), err)
	}
	tx := s.Write()
	if err := kv.Reap(tx, 9); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	if index, _, _ := kv.List(s.Read(), nil, "p/"); index != 5 {
		t.Errorf("index after reaping the tombstone = %d, want 5", index)
	}
}

func TestWatchWakesOnlyForItsKey(t *testing.T) {
	s := newStore(t)
	apply(t, s, 1, api.KVSet, api.DirEntry{Key: "a/x", Value: []byte("1")})
	apply(t, s, 2, api.KVSet, api.DirEntry{Key: "b/x", Value: []byte("1")})
	ws := store.WatchSet{}
	if _, _, err := kv.Get(s.Read(), ws, "a/x"); err != nil {
		t.Fatal(err)
	}
	woken := func() bool {
		for c := range ws {
			select {
			case <-c:
				return true
			default:
			}
		}
		return false
	}
	apply(t, s, 3, api.KVSet, api.DirEntry{Key: "b/x", Value: []byte("2")})
	if woken() {
		t.Error("the watch of Get(a/x) fired after b/x changed, want no wake-up")
	}
	apply(t, s, 4, api.KVSet, api.DirEntry{Key: "a/x", Value: []byte("1")})
	if woken() {
		t.Error("the watch of Get(a/x) fired after a write that changed nothing, want no wake-up")
	}
	apply(t, s, 5, api.KVSet, api.DirEntry{Key: "a/x", Value: []byte("2")})
	if !woken() {
		t.Error("the watch of Get(a/x) did not fire after a/x changed, want a wake-up")
	}
}

func TestKeysWithSeparator(t *testing.T) {
	s := newStore(t)
	for i, k := range []string{"web/a/1", "web/a/2", "web/b", "web/c/", "x"} {
		apply(t, s, uint64(i+1), api.KVSet, api.DirEntry{Key: k})
	}
	for _, c := range []struct {
		prefix, separator string
		want              []string
	}{
		{"web/", "/", []string{"web/a/", "web/b", "web/c/"}},
		{"web/", "", []string{"web/a/1", "web/a/2", "web/b", "web/c/"}},
		{"", "/", []string{"web/", "x"}},
		{"none", "/", nil},
	} {
		_, got, err := kv.Keys(s.Read(), nil, c.prefix, c.separator)
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("Keys(%q, %q) = %q, %v; want %q", c.prefix, c.separator, got, err, c.want)
		}
	}
}

func TestExportAndImport(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		r := reference{}
		for i := range rapid.IntRange(0, 30).Draw(t, "writes") {
			op, e := genWrite(t, r)
			apply(t, s, uint64(i+1), op, e)
			r.apply(uint64(i+1), op, e)
		}
		d, err := kv.Export(s.Read())
		if err != nil {
			t.Fatal(err)
		}
		restored := newStore(t)
		if err := restored.Restore(func(tx *store.Txn) error { return kv.Import(tx, d) }); err != nil {
			t.Fatal(err)
		}
		got, err := kv.Export(restored.Read())
		if err != nil || fmt.Sprint(got) != fmt.Sprint(d) {
			t.Fatalf("Export() after Import() = %v, %v; want %v", got, err, d)
		}
	})
}

func TestDeletingAllKeysRaisesIndexOfEveryPrefix(t *testing.T) {
	s := newStore(t)
	for i, k := range []string{"a", "a/b", "z"} {
		apply(t, s, uint64(i+1), api.KVSet, api.DirEntry{Key: k})
	}
	apply(t, s, 7, api.KVDeleteTree, api.DirEntry{})
	for _, prefix := range []string{"", "a", "a/b", "none"} {
		if index, found, err := kv.List(s.Read(), nil, prefix); err != nil || index != 7 || found != nil {
			t.Errorf("List(%q) = index %d, %d entries, %v; want 7 and none", prefix, index, len(found), err)
		}
	}
	apply(t, s, 8, api.KVSet, api.DirEntry{Key: "a"})
	if index, found, err := kv.List(s.Read(), nil, "a"); err != nil || index != 8 || len(found) != 1 ||
		found[0].CreateIndex != 8 {
		t.Errorf("List(a) after recreating the key = index %d, %+v, %v; want 8 and one entry, created at 8",
			index, found, err)
	}
}

func TestCheckAndSet(t *testing.T) {
	for _, c := range []struct {
		name   string
		op     api.KVOp
		exists bool // the key exists, with ModifyIndex 5
		index  uint64
		want   bool
	}{
		{"creates a missing key", api.KVCAS, false, 0, true},
		{"does not create with an index", api.KVCAS, false, 5, false},
		{"changes at its index", api.KVCAS, true, 5, true},
		{"does not change at another index", api.KVCAS, true, 4, false},
		{"does not create an existing key", api.KVCAS, true, 0, false},
		{"deletes at its index", api.KVDeleteCAS, true, 5, true},
		{"does not delete at another index", api.KVDeleteCAS, true, 4, false},
		{"does not delete with index 0", api.KVDeleteCAS, true, 0, false},
		{"delete succeeds for a missing key", api.KVDeleteCAS, false, 5, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStore(t)
			if c.exists {
				apply(t, s, 5, api.KVSet, api.DirEntry{Key: "k", Value: []byte("old")})
			}
			if got := apply(t, s, 9, c.op, api.DirEntry{Key: "k", Value: []byte("new"),
				RaftIndex: api.RaftIndex{ModifyIndex: c.index}}); got != c.want {
				t.Errorf("Apply() = %t, want %t", got, c.want)
			}
			_, e, err := kv.Get(s.Read(), nil, "k")
			if err != nil {
				t.Fatal(err)
			}
			switch {
			case c.want && c.op == api.KVCAS && (e == nil || string(e.Value) != "new" || e.ModifyIndex != 9),
				c.want && c.op == api.KVDeleteCAS && e != nil,
				!c.want && c.exists && (e == nil || string(e.Value) != "old" || e.ModifyIndex != 5),
				!c.want && !c.exists && e != nil:
				t.Errorf("Get(k) after Apply(%s) = %+v, want the write applied: %t", c.op, e, c.want)
			}
		})
	}
}
