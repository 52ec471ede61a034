package agent_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/hashicorp/serf/coordinate"

	"tribune/impl/agent"
)

// registerWeb registers a node with an instance of the service web, and a network coordinate
// that is ms milliseconds from the origin.
func (m machine) registerWeb(a *agent.Agent, node, address, status string, ms float64, tags ...string) {
	m.Helper()
	_, err := m.client(a).Catalog().Register(&capi.CatalogRegistration{
		Node: node, Address: address, Service: &capi.AgentService{Service: "web", Port: 80, Tags: tags},
		Check: &capi.AgentCheck{Node: node, CheckID: "up", ServiceID: "web", Status: status},
	}, nil)
	coord := coordinate.NewCoordinate(coordinate.DefaultConfig())
	coord.Vec[0] = ms / 1000
	if err == nil {
		_, err = m.client(a).Coordinate().Update(&capi.CoordinateEntry{Node: node, Coord: coord}, nil)
	}
	if err != nil {
		m.Fatal(err)
	}
}

func nodesOf(r *capi.PreparedQueryExecuteResponse) string {
	var names []string
	for _, n := range r.Nodes {
		names = append(names, n.Node.Node)
	}
	return strings.Join(names, " ")
}

// TestPreparedQueriesWithOfficialClient follows a query from its creation to its deletion.
func TestPreparedQueriesWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		time.Sleep(time.Second) // the leader registers its own node
		m.registerWeb(a, "n1", "192.0.2.1", "passing", 1, "v1")
		m.registerWeb(a, "n2", "192.0.2.2", "warning", 9, "v2")
		m.registerWeb(a, "n3", "192.0.2.3", "passing", 4, "v2", "old")
		m.registerWeb(a, "n4", "10.0.0.1", "critical", 2)
		time.Sleep(6 * time.Second) // the leader writes coordinates every 5 s
		c := m.client(a).PreparedQuery()
		session, _, err := m.client(a).Session().Create(nil, nil)
		if err != nil {
			w.Fatal(err)
		}
		q := &capi.PreparedQueryDefinition{Name: "the-web", Session: session,
			Service: capi.ServiceQuery{Service: "web", Near: "n1", Failover: capi.QueryFailoverOptions{NearestN: 2}},
			DNS:     capi.QueryDNSOptions{TTL: "7s"}}
		if q.ID, _, err = c.Create(q, nil); err != nil {
			w.Fatal(err)
		}
		if list, meta, err := c.List(nil); err != nil || len(list) != 1 || list[0].Name != "the-web" ||
			list[0].Session != session || list[0].Service.Failover.NearestN != 2 || meta.LastIndex < 2 {
			w.Errorf("List() = %+v, %+v, %v; want the created query and a LastIndex of at least 2", list, meta, err)
		}
		r, _, err := c.Execute("the-WEB", nil)
		if err != nil || nodesOf(r) != "n1 n3 n2" || r.Service != "web" || r.Datacenter != "dc1" ||
			r.DNS.TTL != "7s" || r.Failovers != 0 || r.Nodes[0].Service.Port != 80 || r.Nodes[0].Checks[0].Status != "passing" {
			w.Errorf("Execute() by name = %+v, %v; want n1 (port 80, passing), n3 and n2 of web in dc1, "+
				"with TTL 7s and no failovers", r, err)
		}
		if r, _, err := c.Execute(q.ID, &capi.QueryOptions{Near: "n2"}); err != nil || nodesOf(r) != "n2 n3 n1" {
			w.Errorf("Execute() by ID near n2 = %+v, %v; want n2 n3 n1", r, err)
		}
		q.Service.Tags = []string{"V2", "!old"}
		q.Service.OnlyPassing = false
		if _, err := c.Update(q, nil); err != nil {
			w.Fatal(err)
		}
		if r, _, err := c.Execute(q.ID, nil); err != nil || nodesOf(r) != "n2" {
			w.Errorf("Execute() after Update() = %+v, %v; want n2", r, err)
		}
		if found, _, err := c.Get(q.ID, nil); err != nil || len(found) != 1 ||
			!slices.Equal(found[0].Service.Tags, q.Service.Tags) {
			w.Errorf("Get() = %+v, %v; want the query with its current tags", found, err)
		}
		if _, err := m.client(a).Session().Destroy(session, nil); err != nil {
			w.Fatal(err)
		}
		if r, _, err := c.Execute(q.ID, nil); err == nil || !strings.Contains(err.Error(), "404 (Query not found)") {
			w.Errorf("Execute() after the session was destroyed = %+v, %v; want 404", r, err)
		}
		template := &capi.PreparedQueryDefinition{Name: "t-", Template: capi.QueryTemplate{Type: "name_prefix_match",
			Regexp: "^t-(.*)-(.*)$"}, Service: capi.ServiceQuery{Service: "${match(1)}", Tags: []string{"${match(2)}"}}}
		if template.ID, _, err = c.Create(template, nil); err != nil {
			w.Fatal(err)
		}
		if r, _, err := c.Execute("t-web-old", nil); err != nil || nodesOf(r) != "n3" || r.Service != "web" {
			w.Errorf("Execute() through a template = %+v, %v; want web on n3", r, err)
		}
		if _, err := c.Delete(template.ID, nil); err != nil {
			w.Error(err)
		}
		if list, _, err := c.List(nil); err != nil || len(list) != 0 {
			w.Errorf("List() after all were deleted = %+v, %v; want none", list, err)
		}
	})
}

const (
	// noInstances is what follows the service name in an execute response that has no instances.
	noInstances = `"Nodes":[],"DNS":{"TTL":""},"Datacenter":"dc1","Failovers":0,"PeerName":"","Index":1,` +
		`"LastContact":0,"KnownLeader":true,"ConsistencyLevel":"leader","NotModified":false,"Backend":0,` +
		`"ResultsFilteredByACLs":false}`
	// queryJSON is what follows the ID in the API's encoding of the query q.
	queryJSON = `"Name":"q","Session":"","Token":"","Template":{"Type":"","Regexp":"","RemoveEmptyTags":false},` +
		`"Service":{"Service":"consul","Failover":{"NearestN":0,"Datacenters":null,"Targets":null,` +
		`"SkipLocalDatacenter":false},"OnlyPassing":false,"IgnoreCheckIDs":null,"Near":"_agent","Tags":["!x"],` +
		`"NodeMeta":null,"ServiceMeta":null,"Connect":false,"SamenessGroup":"","Peer":"","IncludeAll":false},` +
		`"DNS":{"TTL":""}`
)

func TestPreparedQueryResponses(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		time.Sleep(time.Second) // the leader registers its own node
		create := func(body string) string {
			status, response, err := m.request(a, "POST", "/v1/query", body)
			if err != nil || status != 200 || !strings.HasPrefix(response, `{"ID":"`) {
				w.Fatalf("POST /v1/query %s = %d %s, %v; want 200 with an ID", body, status, response, err)
			}
			return strings.Split(response, `"`)[3]
		}
		id := create(`{"name": "q", "service": {"service": "consul", "near": "_agent", "tags": ["!x"]}}`)
		templateID := create(`{"Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${name.full}"}}`)
		for _, c := range []struct {
			method, path, body string
			status             int
			want               string
		}{
			{"POST", "/v1/query", "{", 400, "Request decode failed: unexpected EOF"},
			{"POST", "/v1/query", "", 400, "Request decode failed: EOF"},
			{"POST", "/v1/query", `{"Name": "x"}`, 500, "Invalid prepared query: Must provide a Service name to query"},
			{"POST", "/v1/query", `{"Name": "` + strings.Repeat("x", 16<<10+1) + `", "Service": {"Service": "s"}}`, 413,
				`the query name "` + strings.Repeat("x", 32) + `"... has 16385 bytes, more than the limit of 16384`},
			{"POST", "/v1/query", `{"ID": "x", "Name": "x"}`, 500, "ID must be empty when creating a new prepared query"},
			{"POST", "/v1/query", `{"Name": "Q", "Service": {"Service": "s"}}`, 500,
				"raft apply failed: name 'Q' aliases an existing query name"},
			{"POST", "/v1/query", `{"Name": "x", "Session": "none", "Service": {"Service": "s"}}`, 500,
				`raft apply failed: invalid session "none"`},
			{"POST", "/v1/query", `{"Name": "x", "Template": {"Type": "x"}, "Service": {"Service": "s"}}`, 500,
				"raft apply failed: failed compiling template: Bad Template.Type 'x'"},
			{"POST", "/v1/query?dc=far", `{"Name": "x", "Service": {"Service": "s"}}`, 500, "No path to datacenter"},
			{"PUT", "/v1/query", "", 405, "method PUT not allowed"},
			{"PUT", "/v1/query/none", `{"Name": "x", "Service": {"Service": "s"}}`, 500,
				"Cannot modify non-existent prepared query: 'none'"},
			{"DELETE", "/v1/query/none", "", 500, "Cannot modify non-existent prepared query: 'none'"},
			{"GET", "/v1/query/none", "", 404, "Query not found"},
			{"GET", "/v1/query/", "", 400, "Missing query ID"},
			{"GET", "/v1/query/" + templateID + "/execute", "", 500,
				"prepared query templates can only be resolved up by name, not by ID"},
			{"GET", "/v1/query/q/execute?limit=x", "", 500, `Bad limit: strconv.Atoi: parsing "x": invalid syntax`},
			{"GET", "/v1/query/q/execute?connect=x", "", 500,
				`Error parsing 'connect' value: strconv.ParseBool: parsing "x": invalid syntax`},
			{"GET", "/v1/query/q/execute?connect=true", "", 200, `{"Service":"consul",` + noInstances},
			{"GET", "/v1/query/none/execute", "", 200, `{"Service":"none",` + noInstances},
			{"DELETE", "/v1/query/" + templateID, "", 200, ""},
			{"GET", "/v1/query/none/execute", "", 404, "Query not found"},
			{"GET", "/v1/query/none/explain", "", 404, "Query not found"},
			{"GET", "/v1/query/q/explain/execute", "", 404, "Query not found"},
		} {
			status, response, err := m.request(a, c.method, c.path, c.body)
			if err != nil || status != c.status || response != c.want {
				w.Errorf("%s %s %s = %d %q, %v; want %d %q", c.method, c.path, c.body, status, response, err, c.status, c.want)
			}
		}
		for path, want := range map[string]string{
			"/v1/query/" + id:           `[{"ID":"` + id + `",` + queryJSON,
			"/v1/query/q/explain":       `{"Query":{"ID":"` + id + `",` + queryJSON,
			"/v1/query/q/execute":       `"Tags":null,`,
			"/v1/query/" + id + "?dc=x": "No path to datacenter",
		} {
			if _, response, err := m.request(a, "GET", path, ""); err != nil || !strings.Contains(response, want) {
				w.Errorf("GET %s = %s, %v; want it to contain %s", path, response, err, want)
			}
		}
	})
}
