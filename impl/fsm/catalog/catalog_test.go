package catalog_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/store"
)

func newStore(t interface{ Fatal(...any) }) *store.Store {
	s, err := store.New(catalog.Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// register commits the transaction even if the registration is refused, as the state machine does.
func register(s *store.Store, index uint64, r api.RegisterRequest) error {
	tx := s.Write()
	defer tx.Abort()
	_, err := catalog.Register(tx, index, r)
	tx.Commit()
	return err
}

func deregister(t interface{ Fatal(...any) }, s *store.Store, index uint64, r api.DeregisterRequest) {
	tx := s.Write()
	defer tx.Abort()
	if err := catalog.Deregister(tx, index, r); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
}

// model is the catalog as plain maps, without indexes.
type model struct {
	nodes    map[string]api.Node
	services map[string]map[string]api.NodeService // by node and ID
	checks   map[string]map[string]api.HealthCheck // by node and ID
}

func newModel() model {
	return model{map[string]api.Node{}, map[string]map[string]api.NodeService{}, map[string]map[string]api.HealthCheck{}}
}

func (m model) register(r api.RegisterRequest) error {
	if c := r.Check; c != nil && c.ServiceID != "" {
		if _, known := m.services[r.Node][c.ServiceID]; !known {
			return errors.New("Missing service registration")
		}
	}
	if _, known := m.nodes[r.Node]; !known || !r.SkipNodeUpdate {
		m.nodes[r.Node] = api.Node{Node: r.Node, Address: r.Address, Meta: r.NodeMeta}
	}
	if m.services[r.Node] == nil {
		m.services[r.Node] = map[string]api.NodeService{}
		m.checks[r.Node] = map[string]api.HealthCheck{}
	}
	if r.Service != nil {
		s := *r.Service
		s.Weights = api.Weights{Passing: 1, Warning: 1}
		m.services[r.Node][s.ID] = s
		for id, c := range m.checks[r.Node] {
			if c.ServiceID == s.ID {
				c.ServiceName, c.ServiceTags = s.Service, s.Tags
				m.checks[r.Node][id] = c
			}
		}
	}
	if r.Check != nil {
		c := *r.Check
		c.Node = r.Node
		if c.ServiceID != "" {
			s := m.services[r.Node][c.ServiceID]
			c.ServiceName, c.ServiceTags = s.Service, s.Tags
		}
		m.checks[r.Node][c.CheckID] = c
	}
	return nil
}

func (m model) deregister(r api.DeregisterRequest) {
	switch {
	case r.ServiceID != "":
		delete(m.services[r.Node], r.ServiceID)
		maps.DeleteFunc(m.checks[r.Node], func(_ string, c api.HealthCheck) bool { return c.ServiceID == r.ServiceID })
	case r.CheckID != "":
		delete(m.checks[r.Node], r.CheckID)
	default:
		delete(m.nodes, r.Node)
		delete(m.services, r.Node)
		delete(m.checks, r.Node)
	}
}

func (m model) clone() model {
	c := newModel()
	maps.Copy(c.nodes, m.nodes)
	for n := range m.services {
		c.services[n], c.checks[n] = maps.Clone(m.services[n]), maps.Clone(m.checks[n])
	}
	return c
}

// The names and statuses that the property tests use.
var (
	nodeNames    = []string{"n1", "n2", "n3"}
	serviceNames = []string{"web", "db"}
	serviceIDs   = []string{"a", "b", "c"}
	checkIDs     = []string{"k1", "k2"}
	states       = []string{api.HealthPassing, api.HealthWarning, api.HealthCritical}
)

// result holds the rows of a read as text (without their RaftIndex), the index for a blocking query,
// and the channels to watch.
type result struct {
	text  string
	index uint64
	ws    store.WatchSet
}

func toJSON(v any) string {
	b, err := json.Marshal(v)
	return fmt.Sprint(string(b), err)
}

func format(v any) string { return fmt.Sprintf("%+v", v) }

// readAll runs the reads that the model covers, and returns their results by name.
func readAll(t interface{ Fatal(...any) }, s *store.Store) map[string]result {
	tx := s.Read()
	all := map[string]result{}
	record := func(name string, read func(ws store.WatchSet) (uint64, any, error)) {
		ws := store.WatchSet{}
		index, found, err := read(ws)
		if err != nil {
			t.Fatal(err)
		}
		all[name] = result{format(found), index, ws}
	}
	record("nodes", func(ws store.WatchSet) (uint64, any, error) {
		i, found, err := catalog.Nodes(tx, ws, nil)
		for n := range found {
			found[n].RaftIndex = api.RaftIndex{}
		}
		return i, found, err
	})
	record("services", func(ws store.WatchSet) (uint64, any, error) { return asAny(catalog.Services(tx, ws, nil)) })
	for _, state := range append(states, api.HealthAny) {
		record("state "+state, func(ws store.WatchSet) (uint64, any, error) {
			i, found, err := catalog.ChecksInState(tx, ws, state, nil)
			return i, summarize(found), err
		})
	}
	for _, n := range nodeNames {
		record("node "+n, func(ws store.WatchSet) (uint64, any, error) {
			i, node, found, err := catalog.Node(tx, ws, n)
			for j := range found {
				found[j].RaftIndex = api.RaftIndex{}
			}
			return i, fmt.Sprintf("%t %+v", node != nil, found), err
		})
		record("checks of "+n, func(ws store.WatchSet) (uint64, any, error) {
			i, found, err := catalog.ChecksOfNode(tx, ws, n)
			return i, summarize(found), err
		})
	}
	writeTx := s.Write() // reads in a write transaction bypass the cache of derived results
	defer writeTx.Abort()
	for _, name := range serviceNames {
		record("health "+name, func(ws store.WatchSet) (uint64, any, error) {
			i, found, err := catalog.Health(tx, ws, strings.ToUpper(name), nil, nil, false)
			if _, uncached, _ := catalog.Health(writeTx, nil, name, nil, nil, false); toJSON(found) != toJSON(uncached) {
				t.Fatal(fmt.Sprintf("Health(%s) from the cache =\n%s\nwant\n%s", name, toJSON(found), toJSON(uncached)))
			}
			var lines []string
			for _, f := range found {
				lines = append(lines,
					fmt.Sprint(f.Node.Node, f.Node.Address, f.Service.ID, f.Service.Tags, summarize(f.Checks)))
			}
			return i, lines, err
		})
	}
	return all
}

func asAny[T any](i uint64, v T, err error) (uint64, any, error) { return i, v, err }

func summarize(checks []api.HealthCheck) []string {
	var lines []string
	for _, c := range checks {
		lines = append(lines, fmt.Sprint(c.Node, c.CheckID, c.Status, c.ServiceID, c.ServiceName, c.ServiceTags))
	}
	slices.Sort(lines)
	return lines
}

// expected returns the model's results.
func (m model) expected() map[string]string {
	all := map[string]string{}
	nodes := []api.Node(nil)
	services := map[string][]string{}
	byState := map[string][]api.HealthCheck{}
	health := map[string][]string{}
	for _, n := range nodeNames {
		node, known := m.nodes[n]
		if known {
			nodes = append(nodes, node)
		}
		var instances []api.NodeService
		for _, id := range serviceIDs {
			s, exists := m.services[n][id]
			if !exists {
				continue
			}
			instances = append(instances, s)
			tags := append(services[s.Service], s.Tags...)
			slices.Sort(tags)
			services[s.Service] = append([]string{}, slices.Compact(tags)...)
			var applicable []api.HealthCheck
			for _, c := range m.checks[n] {
				if c.ServiceID == "" || c.ServiceID == id {
					applicable = append(applicable, c)
				}
			}
			health[s.Service] = append(health[s.Service], fmt.Sprint(n, node.Address, id, s.Tags, summarize(applicable)))
		}
		var checks []api.HealthCheck
		for _, c := range m.checks[n] {
			checks = append(checks, c)
			byState[c.Status] = append(byState[c.Status], c)
			byState[api.HealthAny] = append(byState[api.HealthAny], c)
		}
		all["node "+n] = fmt.Sprintf("%t %+v", known, instances)
		all["checks of "+n] = format(summarize(checks))
	}
	all["nodes"] = format(nodes)
	all["services"] = format(services)
	for _, state := range append(states, api.HealthAny) {
		all["state "+state] = format(summarize(byState[state]))
	}
	for _, name := range serviceNames {
		all["health "+name] = format(health[name])
	}
	return all
}

// generateChange generates a registration or a removal.
func generateChange(t *rapid.T) (*api.RegisterRequest, api.DeregisterRequest) {
	node := rapid.SampledFrom(nodeNames).Draw(t, "node")
	id := rapid.SampledFrom(serviceIDs).Draw(t, "service ID")
	check := rapid.SampledFrom(checkIDs).Draw(t, "check ID")
	switch rapid.SampledFrom([]string{"node", "service", "service", "check", "check", "remove node", "remove service",
		"remove check"}).Draw(t, "change") {
	case "remove node":
		return nil, api.DeregisterRequest{Node: node}
	case "remove service":
		return nil, api.DeregisterRequest{Node: node, ServiceID: id}
	case "remove check":
		return nil, api.DeregisterRequest{Node: node, CheckID: check}
	case "service":
		return &api.RegisterRequest{Node: node, Address: "10.0.0.1", SkipNodeUpdate: rapid.Bool().Draw(t, "skip"),
			Service: &api.NodeService{
				ID: id, Service: rapid.SampledFrom(serviceNames).Draw(t, "service"),
				Tags: rapid.SampledFrom([][]string{nil, {"x"}, {"y", "x"}}).Draw(t, "tags"),
			}}, api.DeregisterRequest{}
	case "check":
		return &api.RegisterRequest{Node: node, Address: "10.0.0.1", SkipNodeUpdate: true, Check: &api.HealthCheck{
			CheckID: check, Status: rapid.SampledFrom(states).Draw(t, "state"),
			ServiceID: rapid.SampledFrom([]string{"", id}).Draw(t, "service ID of the check"),
		}}, api.DeregisterRequest{}
	}
	return &api.RegisterRequest{Node: node,
		Address: rapid.SampledFrom([]string{"10.0.0.1", "10.0.0.2"}).Draw(t, "address")}, api.DeregisterRequest{}
}

// TestReadsAndWatchesEqualModel compares the reads of readAll with the model after each change. It also
// checks the basis of blocking queries: a changed result has a higher index and wakes its watchers;
// no index decreases; changes do not wake watchers of unrelated nodes and services that exist.
func TestReadsAndWatchesEqualModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		m := newModel()
		before := readAll(t, s)
		for i := range rapid.IntRange(1, 25).Draw(t, "changes") {
			r, d := generateChange(t)
			next := m.clone()
			touched := d.Node
			if r != nil {
				touched = r.Node
				want := next.register(*r)
				if got := register(s, uint64(i+1), *r); fmt.Sprint(got) != fmt.Sprint(want) {
					t.Fatalf("Register(%+v) = %v, want %v", r, got, want)
				}
			} else {
				deregister(t, s, uint64(i+1), d)
				next.deregister(d)
			}
			after := readAll(t, s)
			want := next.expected()
			for _, name := range slices.Sorted(maps.Keys(after)) {
				a, b := after[name], before[name]
				if a.text != want[name] {
					t.Fatalf("read %q =\n%s\nwant\n%s", name, a.text, want[name])
				}
				if a.index < b.index || a.text != b.text && a.index == b.index {
					t.Fatalf("read %q: index went from %d to %d, want no decrease, and an increase if the result "+
						"changed; result before:\n%s\nafter:\n%s", name, b.index, a.index, b.text, a.text)
				}
				node := strings.TrimPrefix(strings.TrimPrefix(name, "node "), "checks of ")
				if slices.Contains(nodeNames, node) && !strings.EqualFold(node, touched) {
					_, exists := m.nodes[node]
					_, touchedExists := next.nodes[touched]
					_, touchedExisted := m.nodes[touched]
					if a.index != b.index && (exists || touchedExists || !touchedExisted) {
						t.Fatalf("read %q: index went from %d to %d by a change of %s, want it unchanged",
							name, b.index, a.index, touched)
					}
					if exists && isWoken(b.ws) {
						t.Fatalf("read %q was woken by a change of %s, want no wake-up", name, touched)
					}
				}
				if woken := isWoken(b.ws); a.text != b.text && !woken {
					t.Fatalf("read %q has a new result but was not woken, want a wake-up", name)
				} else if service, ok := strings.CutPrefix(name, "health "); ok && woken &&
					m.hasInstance(service, "") && !m.hasInstance(service, touched) &&
					!next.hasInstance(service, touched) {
					t.Fatalf("read %q was woken by a change of %s, which does not run the service; want no wake-up",
						name, touched)
				}
			}
			before, m = after, next
		}
	})
}

// hasInstance reports whether a service has an instance on a node, or on any node if node is empty.
func (m model) hasInstance(service, node string) bool {
	for n, instances := range m.services {
		for _, s := range instances {
			if s.Service == service && (node == "" || node == n) {
				return true
			}
		}
	}
	return false
}

func isWoken(ws store.WatchSet) bool {
	for c := range ws {
		select {
		case <-c:
			return true
		default:
		}
	}
	return false
}

func TestExportAndImport(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		for i := range rapid.IntRange(0, 20).Draw(t, "changes") {
			if r, d := generateChange(t); r != nil {
				_ = register(s, uint64(i+1), *r) // a refused registration changes nothing
			} else {
				deregister(t, s, uint64(i+1), d)
			}
		}
		d, err := catalog.Export(s.Read())
		if err != nil {
			t.Fatal(err)
		}
		restored := newStore(t)
		if err := restored.Restore(func(tx *store.Txn) error { return catalog.Import(tx, d) }); err != nil {
			t.Fatal(err)
		}
		got, err := catalog.Export(restored.Read())
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(d, got) {
			t.Errorf("Export() after Import() =\n%+v\nwant\n%+v", got, d)
		}
		before, after := readAll(t, s), readAll(t, restored)
		for name := range before {
			if before[name].text != after[name].text || before[name].index != after[name].index {
				t.Errorf("read %q after Import() = %s at index %d, want %s at index %d",
					name, after[name].text, after[name].index, before[name].text, before[name].index)
			}
		}
	})
}

func TestWeights(t *testing.T) {
	for given, want := range map[api.Weights]api.Weights{
		{}:                       {Passing: 1, Warning: 1},
		{Passing: 5}:             {Passing: 5},
		{Passing: 5, Warning: 2}: {Passing: 5, Warning: 2},
		{Passing: -1}:            {Passing: 1},
	} {
		s := newStore(t)
		if err := register(s, 1, api.RegisterRequest{Node: "a", Address: "10.0.0.1",
			Service: &api.NodeService{ID: "w", Service: "w", Weights: given}}); err != nil {
			t.Fatal(err)
		}
		_, _, found, err := catalog.Node(s.Read(), nil, "a")
		if err != nil || len(found) != 1 || found[0].Weights != want {
			t.Errorf("service registered with weights %+v = %+v, %v; want weights %+v", given, found, err, want)
		}
	}
}

func TestHealthFilters(t *testing.T) {
	s := newStore(t)
	for i, r := range []api.RegisterRequest{
		{Node: "n1", Address: "10.0.0.1", NodeMeta: map[string]string{"rack": "1"},
			Service: &api.NodeService{Service: "web", Tags: []string{"Blue", "v1"}},
			Check:   &api.HealthCheck{CheckID: "k", Status: "passing", ServiceID: "web"}},
		{Node: "n2", Address: "10.0.0.2", NodeMeta: map[string]string{"rack": "2"},
			Service: &api.NodeService{Service: "web", Tags: []string{"blue"}}, Check: &api.HealthCheck{CheckID: "k",
				Status: "warning"}},
	} {
		if err := register(s, uint64(i+1), r); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name    string
		tags    []string
		meta    map[string]string
		passing bool
		want    string
	}{
		{"everything", nil, nil, false, "n1 n2"},
		{"a tag in upper case", []string{"BLUE"}, nil, false, "n1 n2"},
		{"two tags", []string{"blue", "v1"}, nil, false, "n1"},
		{"an unknown tag", []string{"red"}, nil, false, ""},
		{"a rack", nil, map[string]string{"rack": "2"}, false, "n2"},
		{"metadata that no node has", nil, map[string]string{"canary": ""}, false, ""},
		{"passing instances", nil, nil, true, "n1"},
	} {
		_, found, err := catalog.Health(s.Read(), nil, "web", c.tags, c.meta, c.passing)
		var names []string
		for _, f := range found {
			names = append(names, f.Node.Node)
		}
		if got := strings.Join(names, " "); err != nil || got != c.want {
			t.Errorf("%s: Health() = %q, %v; want %q", c.name, got, err, c.want)
		}
	}
}

func TestKeepMetaPreservesNodeDetails(t *testing.T) {
	s := newStore(t)
	original := api.RegisterRequest{ID: "a", Node: "n1", Address: "1", NodeMeta: map[string]string{"rack": "7"},
		TaggedAddresses: map[string]string{"lan": "1"}}
	for i, r := range []api.RegisterRequest{original, {ID: "a", Node: "n1", Address: "2", KeepMeta: true}} {
		if err := register(s, uint64(i+1), r); err != nil {
			t.Fatal(err)
		}
	}
	_, n, _, err := catalog.Node(s.Read(), nil, "n1")
	if err != nil || n.Address != "2" || n.Meta["rack"] != "7" || n.TaggedAddresses["lan"] != "1" {
		t.Errorf("Node(n1) = %+v, %v; want address 2 with the old metadata and tagged addresses", n, err)
	}
}

func TestReadByIDWakesWhenTheIDChanges(t *testing.T) {
	const id, other = "aa000000-0000-0000-0000-000000000001", "bb000000-0000-0000-0000-000000000002"
	s := newStore(t)
	for i, given := range []string{other, id, other} {
		ws := store.WatchSet{}
		if _, _, _, err := catalog.NodeByNameOrID(s.Read(), ws, id); err != nil {
			t.Fatal(err)
		}
		want := uint64(i + 1)
		if err := register(s, want, api.RegisterRequest{Node: "one", Address: "1", ID: given}); err != nil {
			t.Fatal(err)
		}
		woke := false
		for changed := range ws {
			select {
			case <-changed:
				woke = true
			default:
			}
		}
		index, n, _, err := catalog.NodeByNameOrID(s.Read(), nil, id)
		if err != nil || !woke || index != want || (n != nil) != (given == id) {
			t.Errorf("after the node got the ID %s: NodeByNameOrID(%s) = %d, %v, %v, woke: %t; "+
				"want index %d, a wake-up, and the node if and only if the IDs match",
				given, id, index, n, err, woke, want)
		}
	}
}

func TestResolveNodeName(t *testing.T) {
	s := newStore(t)
	for i, r := range []api.RegisterRequest{
		{Node: "one", Address: "1", ID: "aa000000-0000-0000-0000-000000000001"},
		{Node: "two", Address: "2", ID: "ab000000-0000-0000-0000-000000000002"},
		{Node: "three", Address: "3", ID: "ab000000-0000-0000-0000-000000000003"},
		{Node: "aa", Address: "4"},
	} {
		if err := register(s, uint64(i+1), r); err != nil {
			t.Fatal(err)
		}
	}
	for nameOrID, want := range map[string]string{
		"ONE": "ONE", "AA00": "one", "aa0": "one", "aa000000-0000-0000-0000-000000000001": "one",
		"aa000000-0000-0000-0000-0000000000012": "aa000000-0000-0000-0000-0000000000012",
		"ab000000-0000-0000-0000-000000000003":  "three", "ab": "ab", "a": "a", "aa": "aa", "": "", "unknown": "unknown",
	} {
		if got, err := catalog.ResolveNodeName(s.Read(), nameOrID); got != want || err != nil {
			t.Errorf("ResolveNodeName(%q) = %q, %v; want %q", nameOrID, got, err, want)
		}
	}
}
