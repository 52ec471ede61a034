package agent_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/agent"
	"tribune/impl/httpapi"
)

// badRequest is a request that is invalid, names an unknown object or needs something that the agent lacks, such as
// ACLs. It includes the expected status and a part of the expected body.
type badRequest struct {
	request, body string // request is "METHOD TARGET"
	status        int
	text          string
}

// badRequests returns at least one bad request for every endpoint of httpapi.Paths except those in withoutInput.
func badRequests() []badRequest {
	var all []badRequest
	for _, r := range strings.Fields("PUT:/v1/catalog/register PUT:/v1/catalog/deregister PUT:/v1/session/create " +
		"PUT:/v1/coordinate/update POST:/v1/query PUT:/v1/query/q PUT:/v1/agent/service/register " +
		"PUT:/v1/agent/check/register PUT:/v1/agent/check/update/c") {
		r = strings.Replace(r, ":", " ", 1)
		for _, body := range []string{`{`, `[]`, `7`, `"x"`, "{\"Node\": \x01}",
			`{"Node": 1, "Name": 1, "Token": 1, "Status": 1, "Segment": 1}`} {
			all = append(all, badRequest{r, body, 400, "Request decode failed: "})
		}
		all = append(all, badRequest{r, `{"x": "` + strings.Repeat("y", 4<<20) + `"}`, 413,
			"Request body too large, max size: 4194304 bytes"},
			badRequest{r, `{"Checks": ` + jsonList("{}", 330_000) + `}`, 413, `"Checks" has more than 4096 elements`})
	}
	for _, r := range strings.Fields("/v1/catalog/nodes /v1/catalog/services /v1/catalog/service/a " +
		"/v1/catalog/node/a /v1/catalog/node-services/a /v1/health/node/a /v1/health/checks/a /v1/health/state/any " +
		"/v1/health/service/a /v1/session/list /v1/session/info/a /v1/session/node/a /v1/coordinate/nodes " +
		"/v1/coordinate/node/a /v1/coordinate/datacenters /v1/query /v1/query/q /v1/query/q/execute " +
		"/v1/query/q/explain /v1/status/leader /v1/status/peers /v1/kv/a /v1/event/list " +
		"/v1/connect/ca/roots /v1/agent/connect/ca/roots /v1/agent/connect/ca/leaf/web") {
		for query, text := range map[string]string{
			"wait=soon": "Invalid wait time", "index=-1": "Invalid index",
			"stale&consistent": "Cannot specify ?stale with ?consistent",
			"max_stale=1":      "Invalid max_stale value",
		} {
			all = append(all, badRequest{"GET " + r + "?" + query, "", 400, text})
		}
		all = append(all, badRequest{"GET " + r + "?a=%zz", "", 500, "the query cannot be decoded"})
	}
	for _, r := range strings.Fields("/v1/catalog/nodes /v1/catalog/services /v1/catalog/service/web " +
		"/v1/catalog/node/m1 /v1/health/node/m1 /v1/health/checks/web /v1/health/state/any /v1/health/service/web " +
		"/v1/agent/services /v1/agent/checks") {
		all = append(all, badRequest{"GET " + r + "?filter=(", "", 500, "Failed to create boolean expression evaluator"})
	}
	return slices.Concat(all, missingNameAndOverviewRequests(), badCatalogRequests(), badStoreRequests(),
		badAgentRequests(), badOperatorRequests(), badMeshRequests(), requestsOverLimits())
}

// missingNameAndOverviewRequests returns requests whose path lacks a name or ID, and bad requests to the
// /overview endpoints.
func missingNameAndOverviewRequests() []badRequest {
	return []badRequest{
		{"GET /v1/catalog/service/", "", 400, "Missing service name"},
		{"GET /v1/catalog/node/", "", 400, "Missing node name"},
		{"GET /v1/catalog/node-services/", "", 400, "Missing node name"},
		{"GET /v1/health/overview/problems?filter=Colour==red", "", 400, "Colour"},
		{"GET /v1/health/overview/services?offset=-1", "", 400, `Invalid offset "-1"`},
		{"GET /v1/health/overview/instances?limit=all", "", 400, `Invalid limit "all"`},
		{"GET /v1/health/overview/nodes?dc=moon", "", 500, "No path to datacenter"},
		{"GET /v1/session/overview?index=x", "", 400, "Invalid index"},
		{"GET /v1/health/node/", "", 400, "Missing node name"},
		{"GET /v1/health/checks/", "", 400, "Missing service name"},
		{"GET /v1/health/state/", "", 400, "Missing check state"},
		{"GET /v1/health/service/", "", 400, "Missing service name"},
		{"PUT /v1/session/destroy/", "", 400, "Missing session"},
		{"PUT /v1/session/renew/", "", 400, "Missing session"},
		{"GET /v1/session/info/", "", 400, "Missing session"},
		{"GET /v1/session/node/", "", 400, "Missing node name"},
		{"GET /v1/coordinate/node/", "", 400, "Missing node name"},
		{"GET /v1/query/", "", 400, "Missing query ID"},
		{"DELETE /v1/query/", "", 400, "Missing query ID"},
		{"PUT /v1/event/fire/", "", 400, "Missing name"},
		{"GET /v1/kv/", "", 400, "Missing key name"},
		{"PUT /v1/kv/", "v", 400, "Missing key name"},
		{"DELETE /v1/kv/", "", 400, "Missing key name"},
		{"PUT /v1/agent/join/", "", 400, "Missing address to join"},
		{"PUT /v1/agent/force-leave/", "", 400, "Missing node name"},
		{"GET /v1/agent/service/web?wait=soon", "", 400, "Invalid wait time"},
		{"GET /v1/agent/service/web?index=-1", "", 400, "Invalid index"},
		{"GET /v1/agent/service/", "", 404, "unknown service ID"},
		{"PUT /v1/agent/service/deregister/", "", 404, `Unknown service ID ""`},
		{"PUT /v1/agent/service/maintenance/?enable=true", "", 400, "Missing service ID"},
		{"PUT /v1/agent/check/deregister/", "", 404, `Unknown check ID ""`},
		{"PUT /v1/agent/check/pass/", "", 404, `Unknown check ID ""`},
		{"PUT /v1/agent/check/warn/", "", 404, `Unknown check ID ""`},
		{"PUT /v1/agent/check/fail/", "", 404, `Unknown check ID ""`},
		{"PUT /v1/agent/check/update/", `{"Status": "passing"}`, 404, `Unknown check ID ""`},
		{"GET /v1/agent/health/service/id/", "", 400, "Missing serviceID"},
		{"GET /v1/agent/health/service/name/", "", 400, "Missing service Name"},
	}
}

// badCatalogRequests returns bad requests about nodes, services, checks, coordinates and sessions.
func badCatalogRequests() []badRequest {
	return []badRequest{
		{"PUT /v1/catalog/register", `{}`, 500, "Must provide node"},
		{"PUT /v1/catalog/register", `{"Node": "a\u0000b", "Address": "192.0.2.1"}`, 500, "contains a zero byte"},
		{"PUT /v1/txn", `[{"Node": {"Verb": "set", "Node": {"Node": "a\u0000b"}}}]`, 409, "contains a zero byte"},
		{"PUT /v1/catalog/register", `{"Node": "a"}`, 500, "Must provide address if SkipNodeUpdate is not set"},
		{"PUT /v1/catalog/register", `{"Node": "a", "Address": "b", "ID": "7"}`, 500, "Bad node ID: "},
		{"PUT /v1/catalog/register", `{"Node": "a", "Address": "b", "Service": {"ID": "x"}}`, 500,
			"Must provide service name (Service.Service) when service ID is provided"},
		{"PUT /v1/catalog/register",
			`{"Node": "a", "Address": "b", "Service": {"Service": "x", "Address": "0.0.0.0"}}`, 500, "Invalid service address"},
		{"PUT /v1/catalog/register", `{"Node": "a", "Address": "b", "Service": {"Service": "x", "Address": "::"}}`,
			500, "Invalid service address"},
		{"PUT /v1/catalog/register", `{"Node": "a", "Address": "b", "Check": {}}`, 500, "Must provide a check ID or a name"},
		{"PUT /v1/catalog/register", `{"Node": "a", "Address": "b", "Check": {"Name": "c", "ServiceID": "none"}}`,
			500, "Unknown service ID 'none' for check ID 'c'"},
		{"PUT /v1/catalog/register", `{"Node": "a", "Address": "b", "Check": {"Name": "c", "Node": "nowhere"}}`, 500,
			"Node 'nowhere' for check 'c' doesn't match register request node 'a'"},
		{"PUT /v1/catalog/register",
			`{"Node": "a", "Address": "b", "Check": {"Name": "c", "Definition": {"Interval": "soon"}}}`, 400,
			`invalid duration "soon"`},
		{"PUT /v1/catalog/register", `{"Node": "a", "Address": "b", "Service": {"Service": "x", "Port": "80"}}`, 400,
			"Request decode failed: "},
		{"PUT /v1/catalog/register?dc=moon", `{"Node": "a", "Address": "b"}`, 500, "No path to datacenter"},
		{"PUT /v1/catalog/deregister", `{}`, 500, "Must provide node"},
		{"PUT /v1/catalog/deregister", `{"Node": "m1", "SeviceID": "web"}`, 400, `json: unknown field "SeviceID"`},
		{"GET /v1/health/service/web?passing=maybe", "", 400, "Invalid value for ?passing"},
		{"GET /v1/health/service/web?effective=maybe", "", 400, "Invalid value for effective"},
		{"GET /v1/catalog/nodes?dc=moon", "", 500, "No path to datacenter"},
		{"GET /v1/catalog/node/unknown", "", 200, "null"},
		{"GET /v1/health/node/unknown", "", 200, "[]"},
		{"GET /v1/coordinate/node/unknown", "", 404, ""},
		{"PUT /v1/coordinate/update", `{}`, 500, "Must provide node"},
		{"PUT /v1/coordinate/update", `{"Node": "m1"}`, 500, "invalid coordinate"},
		{"PUT /v1/coordinate/update", `{"Node": "m1", "Coord": {"Vec": [1]}}`, 500, "incompatible coordinate"},
		{"PUT /v1/session/create", `{"Node": "unknown"}`, 500, "Missing node registration"},
		{"PUT /v1/session/create", `{"TTL": "1s"}`, 500, "must be between [10s=24h0m0s]"},
		{"PUT /v1/session/create", `{"TTL": "soon"}`, 500, "Session TTL 'soon' invalid"},
		{"PUT /v1/session/create", `{"LockDelay": "soon"}`, 400, `invalid duration "soon"`},
		{"PUT /v1/session/create", `{"Behavior": "explode"}`, 500, "Invalid Behavior setting 'explode'"},
		{"PUT /v1/session/create", `{"NodeChecks": ["none"]}`, 500, "Missing check 'none' registration"},
		{"PUT /v1/session/renew/none", "", 404, "Session id 'none' not found"},
		{"PUT /v1/session/destroy/none?dc=moon", "", 500, "No path to datacenter"},
	}
}

// badStoreRequests returns bad requests about keys, transactions, prepared queries and events.
func badStoreRequests() []badRequest {
	return []badRequest{
		{"PUT /v1/kv/a?cas=x", "v", 500, `parsing "x": invalid syntax`},
		{"PUT /v1/kv/a?flags=-1", "v", 500, `parsing "-1": invalid syntax`},
		{"PUT /v1/kv/a?cas=1&acquire=x", "v", 400, "Conflicting flags: acquire=x&cas=1"},
		{"PUT /v1/kv/a?acquire=none", "v", 500, `invalid session "none"`},
		{"PUT /v1/kv/a?dc=moon", "v", 500, "No path to datacenter"},
		{"PUT /v1/kv/a/%2E%2E/b", "v", 500, "invalid key name"},
		{"PUT /v1/kv/%20a", "v", 500, "invalid key name"},
		{"PUT /v1/kv/a%00", "v", 400, ""},
		{"PUT /v1/kv/a", strings.Repeat("v", 512<<10+1), 413, "Request body(524289 bytes) too large, max size: 524288 bytes"},
		{"DELETE /v1/kv/a?recurse&cas=1", "", 400, "Conflicting flags: cas=1&recurse="},
		{"DELETE /v1/kv/a?cas=x", "", 500, `parsing "x": invalid syntax`},
		{"PUT /v1/txn", `{`, 400, "Failed to parse body: "},
		{"PUT /v1/txn", `{}`, 400, "Failed to parse body: "},
		{"PUT /v1/txn", `[{"KV": {"Verb": 1}}]`, 400, "Failed to parse body: "},
		{"PUT /v1/txn", `[{"KV": {"Verb": "explode", "Key": "a"}}]`, 409, `unknown KV operation: explode`},
		{"PUT /v1/txn", `[{"KV": {"Verb": "set", "Key": "a", "Value": "dg=="}}, {"KV": {"Verb": "check-index", ` +
			`"Key": "a", "Index": 1}}]`, 409, "current modify index"},
		{"PUT /v1/txn", `[{"Node": {"Verb": "set", "Node": {"Node": "a", "Address": "b", "ID": "7"}}}]`, 409,
			"Bad node ID: "},
		{"PUT /v1/txn", `[{"Service": {"Verb": "set", "Node": "m1", "Service": {"Service": "x", ` +
			`"Address": "[::]"}}}]`, 409, "Invalid service address"},
		{"PUT /v1/txn", `[{"Service": {"Verb": "cas", "Node": "m1", "Service": {"Service": "x", ` +
			`"Address": "0.0.0.0"}}}]`, 409, "Invalid service address"},
		{"PUT /v1/txn", `[` + strings.Repeat(`{"KV":{"Verb":"set","Key":"a"}},`, 128) + `{}]`, 413,
			"Transaction contains too many operations (129 > 128)"},
		{"PUT /v1/txn", `[{"x": "` + strings.Repeat("y", 4<<20) + `"}]`, 413, "Request body too large"},
		{"POST /v1/query", `{"Name": "q", "Service": {}}`, 500, "Must provide a Service name to query"},
		{"POST /v1/query", `{"Service": {"Service": "web"}, "Session": "none"}`, 500, `invalid session "none"`},
		{"POST /v1/query", `{"Service": {"Service": "web"}}`, 500, "Must be bound to a session"},
		{"POST /v1/query", `{"Name": "q", "Service": {"Service": "web"}, "DNS": {"TTL": "soon"}}`, 500, "Bad DNS TTL 'soon'"},
		{"POST /v1/query", "", 400, "EOF"},
		{"PUT /v1/query/none", `{"Name": "q", "Service": {"Service": "web"}}`, 500,
			"Cannot modify non-existent prepared query: 'none'"},
		{"GET /v1/query/none", "", 404, "Query not found"},
		{"GET /v1/query/none/execute", "", 404, "Query not found"},
		{"GET /v1/query/none/explain", "", 404, "Query not found"},
		{"GET /v1/query/none/execute?limit=few", "", 500, "Bad limit: "},
		{"PUT /v1/event/fire/deploy", strings.Repeat("x", 513), 500, "Request body too large, max size: 512 bytes"},
		{"PUT /v1/event/fire/deploy?node=(", "", 500, "Invalid node filter: "},
		{"PUT /v1/event/fire/deploy?tag=a", "", 500, "Cannot provide tag filter without service filter"},
		{"GET /v1/event/list?since-ltime=x", "", 400, "Invalid since-ltime"},
	}
}

// badAgentRequests returns bad requests about the agent, its registrations, ACLs and certificates.
func badAgentRequests() []badRequest {
	return []badRequest{
		{"GET /v1/agent/members?segment=a&wan=1", "", 400, "Cannot provide a segment with wan=true"},
		{"GET /v1/agent/monitor?loglevel=loud", "", 400, "Unknown log level: loud"},
		{"GET /v1/agent/monitor?logjson=perhaps", "", 400, "Invalid value for logjson"},
		{"PUT /v1/agent/force-leave/unknown", "", 500, "No node found with name 'unknown'"},
		{"PUT /v1/agent/join/192.0.2.99", "", 500, "192.0.2.99"},
		{"PUT /v1/agent/token/default", `{"Token": "x"}`, 401, "ACL support disabled"},
		{"POST /v1/internal/acl/authorize", `[{"Resource":"keys"}]`, 400, "Invalid ACL resource"},
		{"GET /v1/acl/tokens", "", 401, "ACL support disabled"},
		{"PUT /v1/acl/bootstrap", "", 401, "ACL support disabled"},
		{"POST /v1/acl/login", "{}", 401, "ACL support disabled"},
		{"DELETE /v1/acl/policy/x", "", 401, "ACL support disabled"},
		{"GET /v1/agent/connect/ca/leaf/", "", 400, "Missing service name"},
		{"GET /v1/connect/ca/roots?pem=perhaps", "", 400, "Invalid value for pem"},
		{"GET /v1/agent/service/none", "", 404, "unknown service ID: none"},
		{"PUT /v1/agent/service/register", `{}`, 400, "Missing service name"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Cheks": []}`, 400, `json: unknown field "Cheks"`},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Port": 70000}`, 400, "Invalid service port 70000"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Address": "0.0.0.0"}`, 400, "Invalid service address"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Meta": {"a b": "c"}}`, 400, "Key contains invalid characters"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Weights": {"Passing": 0}}`, 400, "Passing must be greater than 0"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Check": {"TTL": "soon"}}`, 400, `time: invalid duration "soon"`},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Check": {"HTTP": "http://x"}}`, 400, "Interval must be > 0"},
		{"PUT /v1/agent/service/register", `{"Name": "a", "Check": {"Args": ["true"], "Interval": "1s"}}`, 400,
			"Scripts are disabled on this agent"},
		{"PUT /v1/agent/service/register?replace-existing-checks=perhaps", `{"Name": "a"}`, 400,
			"Invalid value for replace-existing-checks"},
		{"PUT /v1/agent/service/deregister/none", "", 404, `Unknown service ID "none"`},
		{"PUT /v1/agent/service/maintenance/web", "", 400, "Missing value for enable"},
		{"PUT /v1/agent/service/maintenance/web?enable=perhaps", "", 400, "Invalid value for enable"},
		{"PUT /v1/agent/service/maintenance/none?enable=true", "", 404, `Unknown service ID "none"`},
		{"PUT /v1/agent/maintenance", "", 400, "Missing value for enable"},
		{"PUT /v1/agent/maintenance?enable=perhaps", "", 400, "Invalid value for enable"},
		{"PUT /v1/agent/check/register", `{"TTL": "1m"}`, 400, "Missing check name"},
		{"PUT /v1/agent/check/register", `{"Name": "a", "TTL": "1m", "Status": "fine"}`, 400, "Bad check status"},
		{"PUT /v1/agent/check/register", `{"Name": "a", "TTL": "1m", "ServiceID": "none"}`, 404,
			`ServiceID "none" does not exist`},
		{"PUT /v1/agent/check/register", `{"Name": "a", "TTL": "1m", "Interval": "1m", "TCP": "a:1"}`, 400,
			"Interval and TTL cannot both be specified"},
		{"PUT /v1/agent/check/deregister/none", "", 404, `Unknown check ID "none"`},
		{"PUT /v1/agent/check/pass/none", "", 404, `Unknown check ID "none"`},
		{"PUT /v1/agent/check/warn/none", "", 404, `Unknown check ID "none"`},
		{"PUT /v1/agent/check/fail/none", "", 404, `Unknown check ID "none"`},
		{"PUT /v1/agent/check/update/c", `{"Status": "fine"}`, 400, "Invalid check status: 'fine'"},
		{"PUT /v1/agent/check/update/none", `{"Status": "passing"}`, 404, `Unknown check ID "none"`},
		{"GET /v1/agent/health/service/id/none", "", 404, "critical"},
		{"GET /v1/agent/health/service/name/none", "", 404, "[]"},
	}
}

// badOperatorRequests returns bad requests to the operator and snapshot endpoints.
func badOperatorRequests() []badRequest {
	list := []badRequest{
		{"PUT /v1/operator/autopilot/configuration", `{"LastContactThreshold": "soon"}`, 400,
			`Error parsing autopilot config: time: invalid duration "soon"`},
		{"PUT /v1/operator/autopilot/configuration?cas=x", `{}`, 400, "Error parsing cas value: "},
		{"DELETE /v1/operator/raft/peer", "", 400, "Must specify either ?id"},
		{"DELETE /v1/operator/raft/peer?id=a&address=b", "", 400, "Must specify only one of"},
		{"DELETE /v1/operator/raft/peer?id=a", "", 500, `id "a" was not found in the Raft configuration`},
		{"POST /v1/operator/raft/transfer-leader", "", 500, "cannot find peer"},
		{"POST /v1/operator/raft/transfer-leader?id=a", "", 500, "Could not find address for server id a"},
		{"GET /v1/snapshot?stale&consistent", "", 400, "Cannot specify"},
		{"PUT /v1/snapshot", "", 500, "failed to decompress snapshot"},
	}
	for _, method := range []string{"GET", "PUT", "POST", "DELETE"} {
		list = append(list, badRequest{method + " /v1/operator/keyring", "{}", 500, "encryption not enabled"})
	}
	for _, path := range []string{"raft/configuration", "raft/verify", "autopilot/configuration", "autopilot/health",
		"autopilot/state", "usage"} {
		list = append(list, badRequest{"GET /v1/operator/" + path + "?dc=moon", "", 500, "No path to datacenter"})
	}
	return list
}

// withoutInput lists the endpoints that have no input of their own to reject, and so no entry in badRequests.
var withoutInput = []string{
	"GET /v1/catalog/datacenters", "GET /v1/agent/self", "GET /v1/agent/host", "GET /v1/agent/metrics",
	"GET /v1/agent/version", "PUT /v1/agent/reload", "PUT /v1/agent/leave", "GET /v1/status/confirmation",
}

// stateDigest returns a digest of the replicated state, followed by the agent's own registrations.
func (m machine) stateDigest(a *agent.Agent) string {
	m.Helper()
	digest, err := a.Server().StateDigest()
	if err != nil {
		m.Fatal(err)
	}
	return fmt.Sprint(digest, a.Local().Services(), a.Local().Checks())
}

// TestInvalidRequests sends badRequests to an agent with ACLs disabled. None may change its state.
// It also tests that every endpoint rejects the method PATCH.
func TestInvalidRequests(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/agent/service/register", `{"Name": "web", "Check": {"CheckID": "c", "TTL": "1h"}}`, "")
		w.eventually(30*time.Second, func() error {
			if !strings.Contains(fmt.Sprint(m.request(a, "GET", "/v1/catalog/service/web", "")), "m1") {
				return errors.New("the service is not in the catalog")
			}
			return nil
		})
		untested := httpapi.Paths()
		for _, c := range badRequests() {
			method, target, _ := strings.Cut(c.request, " ")
			before := m.stateDigest(a)
			status, got, err := m.request(a, method, target, c.body)
			if status != c.status || !strings.Contains(got, c.text) || err != nil {
				w.Errorf("%s %.80s = %d %.200q, %v; want %d %q", c.request, c.body, status, got, err, c.status, c.text)
			}
			if m.stateDigest(a) != before {
				w.Errorf("%s %.80s changed the state, want no change", c.request, c.body)
			}
			path, _, _ := strings.Cut(c.request, "?")
			untested = slices.DeleteFunc(untested, func(route string) bool {
				return path == route || strings.HasSuffix(route, "/") && strings.HasPrefix(path, route)
			})
		}
		slices.Sort(untested)
		if want := slices.Sorted(slices.Values(withoutInput)); !slices.Equal(untested, want) {
			w.Errorf("endpoints without an invalid request = %q, want %q", untested, want)
		}
		for _, route := range httpapi.Paths() {
			_, path, _ := strings.Cut(route, " ")
			if status, got, err := m.request(a, "PATCH", path, ""); status != 405 || got != "method PATCH not allowed" ||
				err != nil {
				w.Errorf("PATCH %s = %d %q, %v; want 405 method PATCH not allowed", path, status, got, err)
			}
		}
	})
}
