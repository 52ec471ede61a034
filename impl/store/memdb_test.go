package store_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/go-memdb"
	"pgregory.net/rapid"

	"tribune/impl/store"
)

// item is a row with every kind of index.
type item struct {
	Key, Alias string
	Tags       []string
}

// rawKey indexes items by the bytes of their keys, so that one key can be a prefix of another.
type rawKey struct{}

func (rawKey) FromObject(row any) (bool, []byte, error)   { return true, []byte(row.(*item).Key), nil }
func (rawKey) FromArgs(args ...any) ([]byte, error)       { return []byte(args[0].(string)), nil }
func (rawKey) PrefixFromArgs(args ...any) ([]byte, error) { return []byte(args[0].(string)), nil }

func itemTable() *memdb.TableSchema {
	return &memdb.TableSchema{Name: "items", Indexes: map[string]*memdb.IndexSchema{
		"id":    {Name: "id", Unique: true, Indexer: rawKey{}},
		"alias": {Name: "alias", Unique: true, AllowMissing: true, Indexer: &memdb.StringFieldIndex{Field: "Alias"}},
		"tag":   {Name: "tag", AllowMissing: true, Indexer: &memdb.StringSliceFieldIndex{Field: "Tags"}},
	}}
}

func collect(rows store.Iterator, err error) (all []any) {
	if err != nil {
		return []any{err.Error()}
	}
	for row := rows.Next(); row != nil; row = rows.Next() {
		all = append(all, row)
	}
	return all
}

// Earlier releases keep their state in go-memdb, so every search must find the same rows there.
func TestStoreEqualsMemDB(t *testing.T) {
	word := rapid.StringOfN(rapid.SampledFrom([]rune("ab\x00")), 0, 5, -1)
	rapid.Check(t, func(t *rapid.T) {
		s, err := store.New(itemTable())
		if err != nil {
			t.Fatal(err)
		}
		db, err := memdb.NewMemDB(&memdb.DBSchema{Tables: map[string]*memdb.TableSchema{"items": itemTable()}})
		if err != nil {
			t.Fatal(err)
		}
		var ours *store.Txn
		var theirs *memdb.Txn
		begin := func() {
			ours, theirs = s.Write(), db.Txn(true)
			theirs.TrackChanges()
		}
		begin()
		same := func(t *rapid.T, call string, got, want []any) {
			t.Helper()
			if !slices.Equal(got, want) {
				t.Fatalf("%s = %q, want %q", call, got, want)
			}
		}
		insert := func(t *rapid.T) {
			row := &item{word.Draw(t, "key"), word.Draw(t, "alias"), rapid.SliceOfN(word, 0, 3).Draw(t, "tags")}
			same(t, "Insert()", []any{ours.Insert("items", row)}, []any{theirs.Insert("items", row)})
		}
		t.Repeat(map[string]func(*rapid.T){
			"insert": insert, "insert another": insert, "insert a third": insert,
			"delete": func(t *rapid.T) {
				row := &item{Key: word.Draw(t, "key")}
				same(t, "Delete()", []any{ours.Delete("items", row)}, []any{theirs.Delete("items", row)})
			},
			"delete by prefix": func(t *rapid.T) {
				prefix := word.Draw(t, "prefix")
				got, gotErr := ours.DeletePrefix("items", prefix)
				want, wantErr := theirs.DeletePrefix("items", "id_prefix", prefix)
				same(t, "DeletePrefix()", []any{got, gotErr}, []any{want, wantErr})
			},
			"change while iterating": func(t *rapid.T) {
				want := collect(theirs.Get("items", "id"))
				rows, err := ours.Get("items", "id")
				insert(t)
				same(t, "Get() before an insertion", collect(rows, err), want)
			},
			"commit": func(t *rapid.T) {
				flatten := func(changes memdb.Changes) (all []any) {
					for _, c := range changes {
						all = append(all, c.Table, c.Before, c.After)
					}
					return all
				}
				same(t, "Changes()", flatten(ours.Changes()), flatten(theirs.Changes()))
				ours.Commit()
				theirs.Commit()
				begin()
			},
			"abort": func(*rapid.T) {
				ours.Abort()
				theirs.Abort()
				begin()
			},
			"search": func(t *rapid.T) {
				arg := word.Draw(t, "argument")
				for _, index := range []string{"id", "id_prefix", "alias", "alias_prefix", "tag", "tag_prefix", "none"} {
					call := fmt.Sprintf("(%s, %q)", index, arg)
					same(t, "Get"+call, collect(ours.Get("items", index, arg)), collect(theirs.Get("items", index, arg)))
					same(t, "Get(all)", collect(ours.Get("items", index)), collect(theirs.Get("items", index)))
					_, got, gotErr := ours.First("items", index, arg)
					want, wantErr := theirs.First("items", index, arg)
					same(t, "First"+call, []any{got, fmt.Sprint(gotErr)}, []any{want, fmt.Sprint(wantErr)})
				}
				got, _ := ours.LongestPrefix("items", "id", arg)
				want, _ := theirs.LongestPrefix("items", "id_prefix", arg)
				same(t, fmt.Sprintf("LongestPrefix(%q)", arg), []any{got}, []any{want})
				same(t, fmt.Sprintf("From(%q)", arg), collect(ours.From("items", "id", arg)),
					slices.DeleteFunc(collect(theirs.Get("items", "id")), func(row any) bool { return row.(*item).Key < arg }))
			},
		})
	})
}

// A reader of an old state that asks for a channel only after a commit must not miss that commit.
func TestWatchAfterTheChange(t *testing.T) {
	s := newStore(t)
	write := func(index uint64) {
		tx := s.Write()
		if err := tx.Insert("left", &row{"a", "red", index}); err != nil {
			t.Fatal(err)
		}
		tx.Commit()
	}
	write(1)
	old := s.Read()
	write(2)
	for _, q := range []query{{"left", "id", "a"}, {"left", "id_prefix", ""}, {"left", "group", "red"}} {
		if changed, _, err := old.First(q.table, q.index, q.arg); err != nil || !(watch{changed: changed}).fired() {
			t.Errorf("First(%v) on a replaced state = an open channel, %v; want a closed one", q, err)
		}
	}
}
