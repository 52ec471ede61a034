package overview_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/overview"
	"tribune/impl/fsm/since"
	"tribune/impl/store"
)

// change sets the status of the check of a node, or of a service on it.
type change struct{ node, service, status string }

// apply applies changes to an empty catalog, with timestamps one second apart.
func apply(t rapid.TB, changes []change) *store.Txn {
	s, err := store.New(append(catalog.Tables(), since.Tables()...)...)
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range changes {
		r := api.RegisterRequest{Node: c.node, Address: "10.0.0.1",
			Checks: []api.HealthCheck{{Node: c.node, CheckID: "check" + c.service, ServiceID: c.service, Status: c.status}}}
		if c.service != "" {
			r.Service = &api.NodeService{ID: c.service, Service: c.service}
		}
		tx := s.Write()
		if _, err := catalog.Register(tx, uint64(i+1), r); err != nil {
			t.Fatal(err)
		}
		if err := since.Record(tx, time.Unix(int64(i+1), 0)); err != nil {
			t.Fatal(err)
		}
		tx.Commit()
	}
	return s.Read()
}

func visible(name string) bool { return name != "secret" }

var permissions = overview.Permissions{Node: visible, Service: visible}

// TestServicesAgreeWithHealth compares the counts with what /v1/health/service would give the caller.
func TestServicesAgreeWithHealth(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tx := apply(t, rapid.SliceOf(rapid.Custom(func(t *rapid.T) change {
			pick := func(choices ...string) string { return rapid.SampledFrom(choices).Draw(t, "") }
			return change{pick("n", "N", "n2", "secret"), pick("", "a", "b", "secret"),
				pick("passing", "warning", "critical", "invalid")}
		})).Draw(t, "changes"))

		want := map[string]overview.Counts{}
		for _, name := range []string{"a", "b"} {
			_, instances, err := catalog.Health(tx, nil, name, nil, nil, false)
			if err != nil {
				t.Fatal(err)
			}
			for _, i := range instances {
				has := func(status string) bool {
					return slices.ContainsFunc(i.Checks, func(c api.HealthCheck) bool { return c.Status == status })
				}
				counts := want[name]
				switch {
				case !visible(i.Node.Node):
					continue
				case has("critical"):
					counts.Critical++
				case has("warning") || has("invalid"):
					counts.Warning++
				default:
					counts.Passing++
				}
				want[name] = counts
			}
			_, page, err := overview.Instances(tx, nil, overview.Request{Service: name}, permissions)
			if err != nil || page.Instances != want[name] {
				t.Fatalf("Instances(%s) counts %+v, %v; want %+v", name, page.Instances, err, want[name])
			}
		}
		_, page, err := overview.Services(tx, nil, overview.Request{}, permissions)
		got := map[string]overview.Counts{}
		for _, s := range page.Items {
			got[s.Name] = s.Instances
		}
		if err != nil || !maps.Equal(got, want) {
			t.Fatalf("Services = %+v, %v; want %+v", got, err, want)
		}
		if _, nodes, err := overview.Nodes(tx, nil, overview.Request{Service: "secret"}, permissions); err != nil || nodes.Total > 0 {
			t.Fatalf("Nodes(Service: secret) = %+v, %v; want none", nodes, err)
		}
	})
}

func TestProblems(t *testing.T) {
	tx := apply(t, []change{
		{"n1", "web", "warning"},
		{"n2", "", "critical"},
		{"n3", "db", "critical"},
		{"n2", "web", "warning"},
		{"n2", "cache", "passing"},
		{"n2", "secret", "critical"},
		{"secret", "web", "critical"},
		{"n1", "db", "warning"},
	})
	all := []string{"n1/db warning db", "n2/ critical cache web", "n2/web critical web", "n3/db critical db", "n1/web warning web"}
	for _, c := range []struct {
		request overview.Request
		want    []string
	}{
		{overview.Request{}, all},
		{overview.Request{Offset: 3, Limit: 1}, all[3:4]},
		{overview.Request{Search: "CACHE n2"}, all[1:2]},
		{overview.Request{Search: "secret"}, nil},
		{overview.Request{QueryOptions: api.QueryOptions{Filter: `Node == "n3"`}}, all[3:4]},
	} {
		_, page, err := overview.Problems(tx, nil, c.request, permissions)
		var got []string
		for _, p := range page.Items {
			text := p.Node + "/" + p.Service + " " + p.Status
			for _, s := range p.Affected {
				text += " " + s.Name
			}
			got = append(got, text)
		}
		if diff := cmp.Diff(c.want, got); err != nil || diff != "" {
			t.Errorf("Problems(%+v): error %v, (-want +got):\n%s", c.request, err, diff)
		}
	}
}
