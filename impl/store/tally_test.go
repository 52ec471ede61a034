package store_test

import (
	"errors"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/store"
)

// Tallies agree with a count of the committed rows, whatever transactions and restores have happened.
func TestTally(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		change := func(tx *store.Txn) error {
			for range rapid.IntRange(0, 5).Draw(t, "changes") {
				name := rapid.SampledFrom(tables).Draw(t, "table")
				r := &row{Key: rapid.StringMatching("[ab]{1,2}").Draw(t, "key"), Group: rapid.StringMatching("[xyz]").Draw(t, "group")}
				var err error
				if rapid.IntRange(0, 2).Draw(t, "operation") > 0 {
					err = tx.Insert(name, r)
				} else if rapid.Bool().Draw(t, "by prefix") {
					_, err = tx.DeletePrefix(name, r.Key)
				} else {
					err = errors.Join(tx.Insert(name, r), tx.Delete(name, r))
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			return nil
		}
		if err := s.Restore(change); err != nil {
			t.Fatal(err)
		}
		rows, err1 := s.Tally("left", "id")
		groups, err2 := s.Tally("left", "group")
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		write := func(end func(*store.Txn)) func(*rapid.T) {
			return func(*rapid.T) {
				tx := s.Write()
				defer tx.Abort()
				_ = change(tx) // it fails the test itself
				end(tx)
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"commit": write((*store.Txn).Commit),
			"abort":  write((*store.Txn).Abort),
			"restore": func(t *rapid.T) {
				if err := s.Restore(change); err != nil {
					t.Fatal(err)
				}
			},
			"": func(t *rapid.T) {
				all, err := s.Read().Get("left", "id")
				if err != nil {
					t.Fatal(err)
				}
				n, distinct := 0, map[string]bool{}
				for r := all.Next(); r != nil; r = all.Next() {
					n++
					distinct[r.(*row).Group] = true
				}
				if rows.Count() != n || groups.Count() != len(distinct) {
					t.Fatalf("Count() = %d rows in %d groups, want %d in %d", rows.Count(), groups.Count(), n, len(distinct))
				}
			},
		})
	})
}

func TestTallyOfUnknownIndex(t *testing.T) {
	for _, c := range [][2]string{{"none", "id"}, {"left", "none"}} {
		if _, err := newStore(t).Tally(c[0], c[1]); err == nil {
			t.Errorf("Tally(%s, %s) = nil, want an error", c[0], c[1])
		}
	}
}
