package agent_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/agent"
	"tribune/impl/api"
)

// client returns Consul's official API client for an agent. It sends requests from machine m.
func (m machine) client(a *agent.Agent) *capi.Client {
	m.Helper()
	c := capi.DefaultConfig()
	c.Address = a.HTTPAddr()
	c.HttpClient = &http.Client{Transport: &http.Transport{DialContext: m.Network().Dial, DisableKeepAlives: true}}
	client, err := capi.NewClient(c)
	if err != nil {
		m.Fatal(err)
	}
	return client
}

// TestCatalogWithOfficialClient registers, reads and deregisters a service on an external node.
func TestCatalogWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		c := m.client(a)
		catalog := c.Catalog()
		health := c.Health()
		if dcs, err := catalog.Datacenters(); err != nil || !slices.Equal(dcs, []string{"dc1"}) {
			w.Errorf("Datacenters() = %v, %v; want [dc1]", dcs, err)
		}
		registerDatabase(w, catalog)
		nodes, meta, err := catalog.Nodes(&capi.QueryOptions{NodeMeta: map[string]string{"rack": "r1"}})
		if err != nil || len(nodes) != 1 || nodes[0].Node != "db1" ||
			nodes[0].TaggedAddresses["lan"] != "192.0.2.7" || meta.LastIndex == 0 {
			w.Errorf("Nodes() = %+v, %+v, %v; want db1 with its tagged address, and an index", nodes, meta, err)
		}
		services, _, err := catalog.Services(nil)
		if err != nil || !slices.Equal(services["pg"], []string{"primary", "v15"}) || services["consul"] == nil {
			w.Errorf("Services() = %v, %v; want consul, and pg with its tags", services, err)
		}
		instances, _, err := catalog.ServiceMultipleTags("pg", []string{"v15", "PRIMARY"}, nil)
		if err != nil || len(instances) != 1 || instances[0].ServicePort != 5432 ||
			instances[0].ServiceWeights.Passing != 5 || instances[0].NodeMeta["rack"] != "r1" ||
			instances[0].Datacenter != "dc1" {
			w.Errorf("ServiceMultipleTags(pg) = %+v, %v; want the registered instance", instances, err)
		}
		for _, name := range []string{"DB1", "c0ffee00-0000-0000-0000-000000000001", "C0FFEE"} {
			node, _, err := catalog.Node(name, nil)
			if err != nil || node == nil || node.Node.Address != "192.0.2.7" || node.Services["pg-1"].Meta["v"] != "15" {
				w.Errorf("Node(%q) = %+v, %v; want the node with pg-1", name, node, err)
			}
			list, _, err := catalog.NodeServiceList(name, nil)
			if err != nil || len(list.Services) != 1 || list.Services[0].ID != "pg-1" {
				w.Errorf("NodeServiceList(%q) = %+v, %v; want pg-1", name, list, err)
			}
		}
		if node, _, err := catalog.Node("unknown", nil); node != nil || err != nil {
			w.Errorf("Node(unknown) = %+v, %v; want nil", node, err)
		}
		wantHealthCounts(w, health)
		filtered, _, err := health.Service("pg", "", false,
			&capi.QueryOptions{Filter: `Service.Meta.v == "15" and primary in Service.Tags`})
		if err != nil || len(filtered) != 1 {
			w.Errorf("Health().Service(pg) with a filter = %+v, %v; want one result", filtered, err)
		}
		if _, err := catalog.Deregister(&capi.CatalogDeregistration{Node: "db1", ServiceID: "pg-1"}, nil); err != nil {
			w.Error(err)
		}
		if remaining, _, err := health.Node("db1", nil); err != nil || len(remaining) != 1 {
			w.Errorf("Health().Node(db1) after Deregister() = %+v, %v; want one check", remaining, err)
		}
	})
}

// registerDatabase registers an external node with a service and two checks.
func registerDatabase(w world, catalog *capi.Catalog) {
	_, err := catalog.Register(&capi.CatalogRegistration{
		ID: "c0ffee00-0000-0000-0000-000000000001", Node: "db1", Address: "192.0.2.7",
		NodeMeta: map[string]string{"rack": "r1"}, TaggedAddresses: map[string]string{"lan": "192.0.2.7"},
		Service: &capi.AgentService{ID: "pg-1", Service: "pg", Tags: []string{"primary", "v15"}, Port: 5432,
			Meta: map[string]string{"v": "15"}, Weights: capi.AgentWeights{Passing: 5, Warning: 2}},
		Checks: capi.HealthChecks{{Node: "db1", CheckID: "pg-up", Name: "up", Status: "passing", ServiceID: "pg-1",
			Output: "ok"}, {Node: "db1", CheckID: "disk", Name: "disk", Status: "warning"}},
	}, nil)
	if err != nil {
		w.Fatal(err)
	}
}

// wantHealthCounts counts the results of the health endpoints after registerDatabase. Each case adds an offset to
// its count, if needed, so that all cases expect 2.
func wantHealthCounts(w world, health *capi.Health) {
	for name, read := range map[string]func() (int, error){
		"checks of a node":    func() (int, error) { l, _, err := health.Node("db1", nil); return len(l), err },
		"checks of a service": func() (int, error) { l, _, err := health.Checks("pg", nil); return len(l) + 1, err },
		"checks in state warning": func() (int, error) {
			l, _, err := health.State("warning", nil)
			return len(l) + 1, err
		},
		// The result includes the server's serfHealth check.
		"checks in any state": func() (int, error) { l, _, err := health.State("any", nil); return len(l) - 1, err },
		"checks of an instance": func() (int, error) {
			l, _, err := health.Service("pg", "", false, nil)
			return len(l[0].Checks), err
		},
		"passing instances": func() (int, error) {
			l, _, err := health.Service("pg", "", true, nil)
			return len(l) + 2, err
		},
	} {
		if n, err := read(); n != 2 || err != nil {
			w.Errorf("%s: adjusted count = %d, %v; want 2", name, n, err)
		}
	}
}

// TestBlockingQueryIgnoresOtherServices checks that a blocking query for web returns when web changes,
// but not when db changes.
func TestBlockingQueryIgnoresOtherServices(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		c := m.client(a)
		register := func(service, tag string) {
			if _, err := c.Catalog().Register(&capi.CatalogRegistration{Node: "n-" + service, Address: "192.0.2.1",
				Service: &capi.AgentService{Service: service, Tags: []string{tag}}}, nil); err != nil {
				w.Fatal(err)
			}
		}
		register("web", "1")
		register("db", "1")
		_, meta, err := c.Health().Service("web", "", false, nil)
		if err != nil {
			w.Fatal(err)
		}
		start := time.Now()
		go func() {
			time.Sleep(5 * time.Second)
			register("db", "2")
			time.Sleep(5 * time.Second)
			register("web", "2")
		}()
		found, newMeta, err := c.Health().Service("web", "", false, &capi.QueryOptions{WaitIndex: meta.LastIndex,
			WaitTime: time.Minute})
		if waited := time.Since(start); err != nil || waited < 9*time.Second || waited > 11*time.Second ||
			newMeta.LastIndex <= meta.LastIndex || found[0].Service.Tags[0] != "2" {
			w.Errorf("blocking Health().Service(web) returned after %v with %+v, %v; want the change after 10s",
				waited, newMeta, err)
		}
	})
}

func TestCatalogResponses(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		for _, c := range []struct {
			method, path, body string
			status             int
			want               string
		}{
			{"PUT", "/v1/catalog/register", "{", 400, "Request decode failed: "},
			{"PUT", "/v1/catalog/register", `{"Node": 7}`, 400, "Request decode failed: "},
			{"PUT", "/v1/catalog/register", `{"Node": "a"}`, 500, "Must provide address if SkipNodeUpdate is not set"},
			{"PUT", "/v1/catalog/register", `{"Datacenter": "moon", "Node": "a", "Address": "b"}`, 500, "No path to datacenter"},
			{"PUT", "/v1/catalog/register", `{"x": "` + strings.Repeat("y", 4<<20) + `"}`, 413, "Request body too large"},
			{"PUT", "/v1/catalog/deregister", `{}`, 500, "Must provide node"},
			{"GET", "/v1/catalog/register", "", 405, "method GET not allowed"},
			{"GET", "/v1/catalog/service/", "", 400, "Missing service name"},
			{"GET", "/v1/catalog/node/", "", 400, "Missing node name"},
			{"GET", "/v1/health/service/web?passing=maybe", "", 400, "Invalid value for ?passing"},
			{"GET", "/v1/catalog/nodes?filter=Color==red", "", 500,
				`Failed to create boolean expression evaluator: Selector "Color" is not valid`},
			{"GET", "/v1/health/service/unknown?filter=Color==red", "", 500,
				`Failed to create boolean expression evaluator: Selector "Color" is not valid`},
			{"GET", "/v1/catalog/service/consul?filter=ServiceKind!=%22%22", "", 200, "[]"},
			{"GET", "/v1/health/service/consul?filter=Service.Kind!=%22%22", "", 200, "[]"},
			{"GET", "/v1/catalog/node-services/m1?filter=Kind!=%22%22+or+Service==consul", "", 200, `{"Node":{"ID":`},
			{"GET", "/v1/agent/checks?filter=Color==red", "", 500,
				`Failed to create boolean expression evaluator: Selector "Color" is not valid`},
			{"GET", "/v1/catalog/nodes?filter=(", "", 500, "Failed to create boolean expression evaluator"},
			{"GET", "/v1/catalog/service/none", "", 200, "[]"},
			{"GET", "/v1/catalog/node/none", "", 200, "null"},
			{"GET", "/v1/health/state/any?node-meta=a:b", "", 200, "[]"},
		} {
			status, response, err := m.request(a, c.method, c.path, c.body)
			if err != nil || status != c.status || !strings.HasPrefix(response, c.want) {
				w.Errorf("%s %s = %d %.100q, %v; want %d %q", c.method, c.path, status, response, err, c.status, c.want)
			}
		}
	})
}

// TestCheckDefinitionWithOfficialClient registers a check that an external program runs. With
// ?effective it must read as critical, because its node's serfHealth check is critical.
func TestCheckDefinitionWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		c := m.client(a)
		want := capi.HealthCheckDefinition{
			HTTP: "http://db/health", Header: map[string][]string{"A": {"b"}}, Method: "PUT", TLSSkipVerify: true,
			IntervalDuration: 10 * time.Second, TimeoutDuration: time.Second, DeregisterCriticalServiceAfterDuration: time.Hour,
		}
		_, err := c.Catalog().Register(&capi.CatalogRegistration{
			Node: "db1", Address: "192.0.2.7", Service: &capi.AgentService{Service: "pg"},
			Checks: capi.HealthChecks{{CheckID: "up", Name: "up", Status: "passing", ServiceID: "pg", Definition: want},
				{CheckID: api.SerfCheckID, Status: "critical"}},
		}, nil)
		if err != nil {
			w.Fatal(err)
		}
		checks, _, err := c.Health().Checks("pg", nil)
		if err != nil || len(checks) != 1 {
			w.Fatalf("Health().Checks(pg) = %+v, %v; want one check", checks, err)
		}
		got := checks[0].Definition
		if got.HTTP != want.HTTP || got.Header["A"][0] != "b" || got.Method != "PUT" || !got.TLSSkipVerify ||
			got.IntervalDuration != want.IntervalDuration || got.TimeoutDuration != want.TimeoutDuration ||
			got.DeregisterCriticalServiceAfterDuration != time.Hour {
			w.Errorf("Definition = %+v, want %+v", got, want)
		}
		for query, status := range map[string]string{"": "passing", "?effective": "critical",
			"?effective=false": "passing", "?effective=1": "critical"} {
			for _, path := range []string{"checks/pg", "service/pg", "node/db1"} {
				_, response, err := m.request(a, "GET", "/v1/health/"+path+query, "")
				if i := strings.Index(response, `"CheckID":"up"`); err != nil || i < 0 ||
					!strings.Contains(response[i:], `"Name":"up","Status":"`+status+`"`) {
					w.Errorf("GET /v1/health/%s%s = %s, %v; want status %s", path, query, response, err, status)
				}
			}
		}
	})
}
