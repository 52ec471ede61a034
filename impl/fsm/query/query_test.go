package query_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/query"
	"tribune/impl/store"
)

type tb interface {
	Helper()
	Fatal(...any)
	Fatalf(string, ...any)
}

func newStore(t tb) *store.Store {
	t.Helper()
	s, err := store.New(query.Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// apply applies a command in its own transaction.
func apply(s *store.Store, index uint64, op api.QueryOp, q api.PreparedQuery) error {
	tx := s.Write()
	defer tx.Commit()
	return query.Apply(tx, index, api.QueryApplyRequest{Op: op, Query: q})
}

func resolve(t tb, s *store.Store, name string) *api.PreparedQuery {
	t.Helper()
	q, err := query.Resolve(s.Read(), name)
	if err != nil {
		t.Fatal(err)
	}
	return q
}

func plainQuery(id, name string) api.PreparedQuery {
	return api.PreparedQuery{ID: id, Name: name, Service: api.ServiceQuery{Service: "web"}}
}

func template(id, name string) api.PreparedQuery {
	q := plainQuery(id, name)
	q.Template.Type = api.QueryNamePrefix
	return q
}

func TestTemplateThatBecomesAPlainQueryMatchesNoPrefix(t *testing.T) {
	s := newStore(t)
	if err := apply(s, 1, api.QueryCreate, template("id", "web")); err != nil {
		t.Fatal(err)
	}
	if err := apply(s, 2, api.QueryUpdate, plainQuery("id", "web")); err != nil {
		t.Fatal(err)
	}
	if q := resolve(t, s, "web-1"); q != nil {
		t.Errorf("Resolve(web-1) = %+v, want nil", q)
	}
}

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		change func(*api.PreparedQuery)
		want   string
	}{
		{func(*api.PreparedQuery) {}, ""},
		{func(q *api.PreparedQuery) { q.Name = "" }, "Must be bound to a session"},
		{func(q *api.PreparedQuery) { q.Name, q.Session = "", "s" }, ""},
		{func(q *api.PreparedQuery) {
			q.Name = ""
			q.Template.Type = api.QueryNamePrefix
		}, ""},
		{func(q *api.PreparedQuery) { q.Token = "<hidden>" }, "Bad Token '<hidden>'"},
		{func(q *api.PreparedQuery) { q.Service.Service = "" }, "Must provide a Service name to query"},
		{func(q *api.PreparedQuery) { q.Service.Failover.NearestN = -1 }, "Bad NearestN '-1', must be >= 0"},
		{func(q *api.PreparedQuery) {
			q.Service.Failover = api.QueryFailover{NearestN: 1, Datacenters: []string{"dc2"}}
		}, ""},
		{func(q *api.PreparedQuery) {
			q.Service.Failover = api.QueryFailover{NearestN: 1, Targets: []api.QueryFailoverTarget{{Datacenter: "dc2"}}}
		}, "Targets cannot be populated with NearestN or Datacenters"},
		{func(q *api.PreparedQuery) { q.DNS.TTL = "10s" }, ""},
		{func(q *api.PreparedQuery) { q.DNS.TTL = "soon" }, "Bad DNS TTL 'soon'"},
		{func(q *api.PreparedQuery) { q.DNS.TTL = "-1s" }, "DNS TTL '-1000000000', must be >=0"},
	} {
		q := plainQuery("", "q")
		c.change(&q)
		if err := query.Check(q); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("Check(%+v) = %v, want %q", q, err, c.want)
		}
	}
}

// TestNamesAreUnique checks that Apply refuses duplicate names and other invalid commands, and that a
// refused command changes nothing.
func TestNamesAreUnique(t *testing.T) {
	s := newStore(t)
	for i, c := range []struct {
		op   api.QueryOp
		q    api.PreparedQuery
		want string
	}{
		{api.QueryCreate, plainQuery("1", "a"), ""},
		{api.QueryCreate, plainQuery("2", "A"), "name 'A' aliases an existing query name"},
		{api.QueryCreate, template("2", "a"), "name 'a' aliases an existing query name"},
		{api.QueryCreate, plainQuery("2", "1"), "name '1' aliases an existing query ID"},
		{api.QueryUpdate, plainQuery("1", "A"), ""},
		{api.QueryUpdate, plainQuery("2", "b"), "Cannot modify non-existent prepared query: '2'"},
		{api.QueryDelete, plainQuery("2", ""), "Cannot modify non-existent prepared query: '2'"},
		{api.QueryCreate, template("2", ""), ""},
		{api.QueryCreate, template("3", ""), "a query template with an empty name already exists"},
		{api.QueryUpdate, template("2", ""), ""},
		{api.QueryUpdate, template("2", "a"), "name 'a' aliases an existing query name"},
		{api.QueryCreate, plainQuery("3", ""), ""},
		{api.QueryCreate, plainQuery("4", ""), ""},
		{"merge", plainQuery("4", ""), `query: unknown operation "merge"`},
		{api.QueryDelete, plainQuery("1", ""), ""},
		{api.QueryCreate, plainQuery("5", "a"), ""},
	} {
		before, _ := query.Export(s.Read())
		err := apply(s, uint64(i+1), c.op, c.q)
		if (err == nil) != (c.want == "") || err != nil && err.Error() != c.want {
			t.Errorf("Apply(%s %+v) = %v, want %q", c.op, c.q, err, c.want)
		}
		if after, _ := query.Export(s.Read()); (fmt.Sprint(before) == fmt.Sprint(after)) != (err != nil) {
			t.Errorf("Apply(%s %+v) = %v, and %+v became %+v; want a change iff there is no error",
				c.op, c.q, err, before, after)
		}
	}
}

func TestUpdateKeepsCreateIndex(t *testing.T) {
	s := newStore(t)
	for i, op := range []api.QueryOp{api.QueryCreate, api.QueryUpdate} {
		if err := apply(s, uint64(7+i), op, plainQuery("1", "a")); err != nil {
			t.Fatal(err)
		}
	}
	index, found, err := query.Read(s.Read(), nil, api.QueryRequest{ID: "1"})
	if err != nil || index != 8 || len(found) != 1 ||
		found[0].RaftIndex != (api.RaftIndex{CreateIndex: 7, ModifyIndex: 8}) {
		t.Errorf("Read() = index %d, %+v, %v; want index 8 and one query, created at 7 and modified at 8",
			index, found, err)
	}
}

func TestResolve(t *testing.T) {
	s := newStore(t)
	for i, q := range []api.PreparedQuery{plainQuery("id-1", "web"), template("id-2", "we"), template("id-3", "web-"),
		plainQuery("id-4", "web-x"), template("id-5", "Straße")} {
		if err := apply(s, uint64(i+1), api.QueryCreate, q); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{
		"id-1": "id-1", "ID-1": "id-1", "web": "id-1", "WEB": "id-1", "we": "id-2", "wex": "id-2", "web-": "id-3",
		"web-y": "id-3", "web-x": "id-4",
		"WEB-X": "id-4", "web-xy": "id-3", "w": "", "": "", "id-9": "", "straßenbahn": "id-5",
	} {
		got := ""
		if q := resolve(t, s, name); q != nil {
			got = q.ID
		}
		if got != want {
			t.Errorf("Resolve(%q) = %q, want %q", name, got, want)
		}
	}
	if q, err := query.Resolve(s.Read(), "id-2"); err == nil {
		t.Errorf("Resolve() of a template's ID = %+v, want an error", q)
	}
}

// TestTemplateWithLongestPrefixWins compares Resolve with a search through a list of all queries.
func TestTemplateWithLongestPrefixWins(t *testing.T) {
	name := rapid.StringOfN(rapid.SampledFrom([]rune("abABİſ")), 0, 5, -1)
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		var all []api.PreparedQuery
		for i := range rapid.IntRange(0, 8).Draw(t, "queries") {
			q := plainQuery(fmt.Sprint("id-", i), name.Draw(t, "name"))
			if rapid.Bool().Draw(t, "template") {
				q = template(q.ID, q.Name)
				q.Template.Regexp = `^(.)(.)`
				q.Service.Service = "${name.full}|${name.prefix}|${name.suffix}|${match(2)}"
			}
			lower := strings.ToLower(q.Name)
			taken := slices.ContainsFunc(all, func(o api.PreparedQuery) bool {
				return strings.ToLower(o.Name) == lower && (q.Name != "" || q.Template.Type != "" && o.Template.Type != "")
			})
			if err := apply(s, uint64(i+1), api.QueryCreate, q); (err == nil) == taken {
				t.Fatalf("Apply(create %+v) after %+v = %v, want an error iff its name is taken", q, all, err)
			}
			if !taken {
				all = append(all, q)
			}
		}
		if len(all) > 0 && rapid.Bool().Draw(t, "delete one") {
			i := rapid.IntRange(0, len(all)-1).Draw(t, "which")
			if err := apply(s, 100, api.QueryDelete, all[i]); err != nil {
				t.Fatal(err)
			}
			all = slices.Delete(all, i, i+1)
		}
		requested := name.Draw(t, "requested")
		want := expectedResult(all, requested)
		got := ""
		if q := resolve(t, s, requested); q != nil {
			got = q.ID + " " + q.Service.Service
		}
		if got != want {
			t.Fatalf("Resolve(%q) = %q, want %q", requested, got, want)
		}
	})
}

// expectedResult returns the ID and the service that a name should resolve to.
func expectedResult(all []api.PreparedQuery, requested string) string {
	if requested == "" {
		return ""
	}
	length, best := -1, ""
	for _, q := range all {
		queryName := []rune(strings.ToLower(q.Name))
		lower := []rune(strings.ToLower(requested))
		if q.Name != "" && string(queryName) == string(lower) {
			length = 100
			best = q.ID + " web"
		}
		if q.Template.Type == "" || len(queryName) > len(lower) || string(lower[:len(queryName)]) != string(queryName) {
			continue
		}
		secondGroup := ""
		if len(lower) > 1 {
			secondGroup = string([]rune(requested)[1])
		}
		if full := len(queryName) == len(lower); len(queryName) > length || full {
			length = len(queryName)
			best = fmt.Sprintf("%s %s|%s|%s|%s",
				q.ID, requested, q.Name, string([]rune(requested)[len(queryName):]), secondGroup)
		}
	}
	return best
}

func TestEndSessionDeletesQueries(t *testing.T) {
	s := newStore(t)
	for i, session := range []string{"s1", "S1", "s2", ""} {
		q := plainQuery(fmt.Sprint("id-", i), fmt.Sprint("q", i))
		q.Session = session
		if err := apply(s, uint64(i+1), api.QueryCreate, q); err != nil {
			t.Fatal(err)
		}
	}
	tx := s.Write()
	if err := query.EndSession(tx, 9, "s1"); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	index, remaining, err := query.Read(s.Read(), nil, api.QueryRequest{})
	if err != nil || index != 9 || len(remaining) != 2 || remaining[0].ID != "id-2" || remaining[1].ID != "id-3" {
		t.Errorf("Read() = index %d, %+v, %v; want id-2 and id-3 at index 9", index, remaining, err)
	}
}

func TestExportAndImport(t *testing.T) {
	s := newStore(t)
	q := template("id-1", "web-")
	q.Template.Regexp = "^web-(.*)$"
	q.Service.Service = "${match(1)}"
	if err := apply(s, 3, api.QueryCreate, q); err != nil {
		t.Fatal(err)
	}
	dump, err := query.Export(s.Read())
	if err != nil {
		t.Fatal(err)
	}
	other := newStore(t)
	tx := other.Write()
	if err := query.Import(tx, dump); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	if got, err := query.Export(other.Read()); err != nil || fmt.Sprint(got) != fmt.Sprint(dump) || got.Index != 3 {
		t.Errorf("Export() after Import(%+v) = %+v, %v; want the same", dump, got, err)
	}
	if q := resolve(t, other, "web-db"); q == nil || q.Service.Service != "db" {
		t.Errorf("Resolve(web-db) = %+v, want a query for db", q)
	}
}
