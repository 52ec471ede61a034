package session_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
	"tribune/internal/testenv"
)

func newStore(t rapid.TB) *store.Store {
	t.Helper()
	s, err := store.New(session.Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// model holds the sessions in a map, with the index of the last change.
type model struct {
	sessions map[string]api.Session // by ID
	index    uint64
}

// filter lists the sessions for which match holds, sorted by ID.
func (m model) filter(match func(api.Session) bool) []api.Session {
	var all []api.Session
	for _, id := range slices.Sorted(maps.Keys(m.sessions)) {
		if s := m.sessions[id]; match(s) {
			all = append(all, s)
		}
	}
	return all
}

func TestLongSessionsEqualModel(t *testing.T) {
	testenv.Long(t)
	ids := rapid.SampledFrom([]string{"a1", "a2", "b1", "b2", "c"})
	nodes := rapid.SampledFrom([]string{"n1", "N1", "n2"})
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		m := model{sessions: map[string]api.Session{}}
		index := uint64(0)
		write := func(f func(tx *store.Txn) error) {
			index++
			tx := s.Write()
			if err := f(tx); err != nil {
				t.Fatal(err)
			}
			tx.Commit()
		}
		t.Repeat(map[string]func(*rapid.T){
			"create": func(t *rapid.T) {
				want := api.Session{ID: ids.Draw(t, "id"), Node: nodes.Draw(t, "node"), TTL: "10s"}
				write(func(tx *store.Txn) error { return session.Create(tx, index, want) })
				want.CreateIndex, want.ModifyIndex = index, index
				m.sessions[want.ID], m.index = want, index
			},
			"end": func(t *rapid.T) {
				id := ids.Draw(t, "id")
				var ended *api.Session
				write(func(tx *store.Txn) (err error) {
					ended, err = session.End(tx, index, id)
					return err
				})
				want, exists := m.sessions[id]
				if exists != (ended != nil) || exists && cmp.Diff(want, *ended) != "" {
					t.Fatalf("End(%s) = %+v, want %+v (session exists: %t)", id, ended, want, exists)
				}
				if exists {
					delete(m.sessions, id)
					m.index = index
				}
			},
			"restore": func(t *rapid.T) {
				dump, err := session.Export(s.Read())
				if err != nil {
					t.Fatal(err)
				}
				s = newStore(t)
				if err := s.Restore(func(tx *store.Txn) error { return session.Import(tx, dump) }); err != nil {
					t.Fatal(err)
				}
			},
			"": func(t *rapid.T) {
				id, node := ids.Draw(t, "id"), nodes.Draw(t, "node")
				for _, c := range []struct {
					r     api.SessionRequest
					match func(api.Session) bool
				}{
					{api.SessionRequest{}, func(api.Session) bool { return true }},
					{api.SessionRequest{ID: id}, func(x api.Session) bool { return x.ID == id }},
					{api.SessionRequest{Node: node}, func(x api.Session) bool { return strings.EqualFold(x.Node, node) }},
				} {
					gotIndex, got, err := session.Read(s.Read(), nil, c.r)
					if err != nil || gotIndex != m.index {
						t.Fatalf("Read(%+v) = index %d, %v; want %d", c.r, gotIndex, err, m.index)
					}
					if d := cmp.Diff(m.filter(c.match), got, cmpopts.EquateEmpty()); d != "" {
						t.Fatalf("Read(%+v) (-want +got)\n%s", c.r, d)
					}
				}
			},
		})
	})
}

func TestWatchFiresOnCommit(t *testing.T) {
	for name, change := range map[string]func(tx *store.Txn) error{
		"create": func(tx *store.Txn) error { return session.Create(tx, 2, api.Session{ID: "b", Node: "n"}) },
		"end":    func(tx *store.Txn) error { _, err := session.End(tx, 2, "a"); return err },
	} {
		s := newStore(t)
		tx := s.Write()
		if err := session.Create(tx, 1, api.Session{ID: "a", Node: "n"}); err != nil {
			t.Fatal(err)
		}
		tx.Commit()
		ws := store.WatchSet{}
		if _, _, err := session.Read(s.Read(), ws, api.SessionRequest{Node: "n"}); err != nil {
			t.Fatal(err)
		}
		tx = s.Write()
		if err := change(tx); err != nil {
			t.Fatal(err)
		}
		if fired(ws) {
			t.Errorf("%s: the watch of Read() fired before Commit(), want it to fire only afterwards", name)
		}
		if tx.Commit(); !fired(ws) {
			t.Errorf("%s: the watch of Read() did not fire after Commit(), want it to fire", name)
		}
	}
}

// fired reports whether one of the channels is closed.
func fired(ws store.WatchSet) bool {
	for c := range ws {
		select {
		case <-c:
			return true
		default:
		}
	}
	return false
}
