package store_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-memdb"
	"pgregory.net/rapid"

	"tribune/impl/store"
)

// member is a row with a primary key of two names, and a second index.
type member struct{ Node, ID, Group string }

func memberStore(t *rapid.T) *store.Store {
	s, err := store.New(&memdb.TableSchema{Name: "members", Indexes: map[string]*memdb.IndexSchema{
		"id": {Name: "id", Unique: true, Indexer: store.Key(func(row any) []string {
			return []string{row.(*member).Node, row.(*member).ID}
		})},
		"group": {Name: "group", AllowMissing: true, Indexer: store.ByName(func(m *member) string { return m.Group })},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestSearchesOfKeys checks that a search finds exactly the rows with its names, whatever their bytes, and that
// in a legacy transaction it finds what keys with unescaped zero bytes match.
func TestSearchesOfKeys(t *testing.T) {
	name := rapid.StringOfN(rapid.SampledFrom([]rune("aA\x00\x01\x02")), 1, 3, -1)
	node := rapid.SampledFrom([]string{"a", "aa", "a\x01"}) // no release stores a node with a zero byte
	join := func(parts ...string) string { return strings.ToLower(strings.Join(parts, "\x00") + "\x00") }
	rapid.Check(t, func(t *rapid.T) {
		s := memberStore(t)
		legacy := rapid.Bool().Draw(t, "legacy")
		s.SetLegacy(legacy)
		tx := s.Write()
		defer tx.Abort()
		rows := rapid.SliceOfNDistinct(rapid.Custom(func(t *rapid.T) member {
			return member{node.Draw(t, "node"), name.Draw(t, "ID"), name.Draw(t, "group")}
		}), 10, 30, func(m member) string { return join(m.Node, m.ID) }).Draw(t, "rows")
		for i := range rows {
			if err := tx.Insert("members", &rows[i]); err != nil {
				t.Fatal(err)
			}
		}
		a, b := name.Draw(t, "a"), name.Draw(t, "b")
		for _, search := range []struct {
			index string
			args  []string
			key   func(member) []string
		}{
			{"id_prefix", []string{a}, func(m member) []string { return []string{m.Node, m.ID} }},
			{"id", []string{a, b}, func(m member) []string { return []string{m.Node, m.ID} }},
			{"group", []string{a}, func(m member) []string { return []string{m.Group, m.Node, m.ID} }},
		} {
			var args []any
			for _, arg := range search.args {
				args = append(args, arg)
			}
			found, err := tx.Get("members", search.index, args...)
			if err != nil {
				t.Fatal(err)
			}
			got := map[member]bool{}
			for row := found.Next(); row != nil; row = found.Next() {
				got[*row.(*member)] = true
			}
			for _, m := range rows {
				want := slices.EqualFunc(search.key(m)[:len(args)], search.args, strings.EqualFold)
				if legacy {
					want = strings.HasPrefix(join(search.key(m)...), join(search.args...))
				}
				if got[m] != want {
					t.Errorf("Get(%s, %q) finds %q: %t, want %t", search.index, search.args, m, got[m], want)
				}
			}
		}
	})
}
