package httpapi_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/httpapi"
)

// fake is a backend that returns canned responses and records the last KV requests.
type fake struct {
	get      api.KVRequest      // the last request to KVGet
	keys     api.KVKeysRequest  // the last request to KVKeys
	apply    api.KVApplyRequest // the last request to KVApply
	entries  []api.DirEntry
	meta     *api.QueryMeta // returned by KVGet; if nil, the package variable meta is used
	err      error
	casFails bool // KVApply returns OK: false

	selfCalled bool
}

var meta = api.QueryMeta{Index: 42, KnownLeader: true, LastContact: 15 * time.Millisecond, ConsistencyLevel: "stale"}

func (f *fake) KVGet(_ context.Context, r api.KVRequest) (api.KVResponse, error) {
	f.get = r
	m := meta
	if f.meta != nil {
		m = *f.meta
	}
	resp := api.KVResponse{QueryMeta: m}
	for _, e := range f.entries {
		resp.Entries = append(resp.Entries, &e)
	}
	return resp, f.err
}

func (f *fake) KVKeys(_ context.Context, r api.KVKeysRequest) (api.KVKeysResponse, error) {
	f.keys = r
	var keys []string
	for _, e := range f.entries {
		keys = append(keys, e.Key)
	}
	return api.KVKeysResponse{Keys: keys, QueryMeta: meta}, f.err
}

func (f *fake) KVApply(_ context.Context, r api.KVApplyRequest) (api.KVApplyResponse, error) {
	f.apply = r
	return api.KVApplyResponse{OK: !f.casFails}, f.err
}

func (f *fake) RaftLeader(context.Context, api.QueryOptions) (string, error) {
	return "10.0.0.1:8300", f.err
}

func (f *fake) RaftPeers(context.Context, api.QueryOptions) ([]string, error) {
	return []string{"10.0.0.2:8300", "10.0.0.1:8300"}, f.err
}

func (f *fake) Self() api.AgentSelf { f.selfCalled = true; return api.AgentSelf{Config: f.Identity()} }

func (f *fake) Identity() api.AgentConfig {
	return api.AgentConfig{NodeName: "s1", Datacenter: "dc1", Server: true}
}

func (f *fake) Members() []api.Member { return []api.Member{{Name: "s1", Status: 1}} }

func (f *fake) Join(_ context.Context, address string) error {
	if address == "nowhere" {
		return errors.New("joining nowhere: no response")
	}
	return f.err
}

func (f *fake) ForceLeave(string, bool) error { return f.err }
func (f *fake) Leave(context.Context) error   { return f.err }
func (f *fake) Reload() error                 { return f.err }
func (f *fake) Host() api.AgentHost           { return api.AgentHost{} }
func (f *fake) Listen(string, bool) (<-chan string, func(), error) {
	return nil, func() {}, f.err
}

func do(f *fake, method, target, body string) *http.Response {
	h := httpapi.New(httpapi.Config{Backend: f, Agent: f, Logger: slog.New(slog.DiscardHandler),
		Settings: httpapi.Settings{MaxValueSize: 10}})
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, target, strings.NewReader(body)))
	return w.Result()
}

// exchange is a request and its expected response. The response body must contain want, or be
// empty if want is empty.
type exchange struct {
	name, method, target, body string
	fake                       fake
	status                     int
	want                       string
}

func checkExchanges(t *testing.T, exchanges ...exchange) {
	for _, c := range exchanges {
		t.Run(c.name, func(t *testing.T) {
			r := do(&c.fake, c.method, c.target, c.body)
			b, _ := io.ReadAll(r.Body)
			if r.StatusCode != c.status || !strings.Contains(string(b), c.want) || c.want == "" && len(b) > 0 {
				t.Errorf("%s %s = %d %q, want %d with %q in the body (an empty string: no body)",
					c.method, c.target, r.StatusCode, b, c.status, c.want)
			}
		})
	}
}

func TestKVReads(t *testing.T) {
	entry := api.DirEntry{Key: "a", Value: []byte("hello"), Flags: 3, RaftIndex: api.RaftIndex{CreateIndex: 7,
		ModifyIndex: 9}}
	empty := api.DirEntry{Key: "b", Value: []byte{}}
	checkExchanges(t, []exchange{
		{"an entry", "GET", "/v1/kv/a", "", fake{entries: []api.DirEntry{entry}}, 200,
			`[{"LockIndex":0,"Key":"a","Flags":3,"Value":"aGVsbG8=","CreateIndex":7,"ModifyIndex":9}]`},
		{"an empty value is null", "GET", "/v1/kv/b", "", fake{entries: []api.DirEntry{empty}}, 200,
			`[{"LockIndex":0,"Key":"b","Flags":0,"Value":null,"CreateIndex":0,"ModifyIndex":0}]`},
		{"raw", "GET", "/v1/kv/a?raw", "", fake{entries: []api.DirEntry{entry}}, 200, "hello"},
		{"keys", "GET", "/v1/kv/a?keys", "", fake{entries: []api.DirEntry{entry, empty}}, 200, `["a","b"]`},
		{"absent", "GET", "/v1/kv/x", "", fake{}, 404, ""},
		{"no keys", "GET", "/v1/kv/x?keys", "", fake{}, 404, ""},
		{"keys of an empty store", "GET", "/v1/kv/?keys", "", fake{}, 200, "[]"},
		{"recursive read of an empty store", "GET", "/v1/kv/?recurse", "", fake{}, 404, ""},
		{"raw of an absent key", "GET", "/v1/kv/x?raw", "", fake{}, 404, ""},
		{"raw is ignored with recurse", "GET", "/v1/kv/a?raw&recurse", "", fake{entries: []api.DirEntry{entry}}, 200,
			`[{"LockIndex":0,`},
		{"no key name", "GET", "/v1/kv/", "", fake{}, 400, "Missing key name"},
		{"two consistency modes", "GET", "/v1/kv/a?stale&consistent", "", fake{}, 400,
			"Cannot specify ?stale with ?consistent, conflicting semantics."},
		{"a bad index", "GET", "/v1/kv/a?index=x", "", fake{}, 400, "Invalid index"},
		{"a negative index", "GET", "/v1/kv/a?index=-1", "", fake{}, 400, "Invalid index"},
		{"a bad wait", "GET", "/v1/kv/a?wait=x", "", fake{}, 400, "Invalid wait time"},
		{"a wait without a unit", "GET", "/v1/kv/a?wait=5", "", fake{}, 400, "Invalid wait time"},
		{"a bad max_stale", "GET", "/v1/kv/a?max_stale=x", "", fake{}, 400, `Invalid max_stale value "x"`},
		{"max_stale with consistent", "GET", "/v1/kv/a?max_stale=5s&consistent", "", fake{}, 400,
			"Cannot specify ?stale with ?consistent, conflicting semantics."},
		{"an invalid query string", "GET", "/v1/kv/a?%zz", "", fake{}, 500, "cannot be decoded"},
		{"an unreachable datacenter", "GET", "/v1/kv/a?dc=x", "",
			fake{err: fault.New(fault.Internal, fault.TextNoPath)}, 500, "No path to datacenter"},
		{"no leader", "GET", "/v1/kv/a", "", fake{err: fault.New(fault.NoLeader, fault.TextNoLeader)}, 500,
			"No cluster leader"},
		{"denied", "GET", "/v1/kv/a", "", fake{err: fault.New(fault.Denied, fault.TextPermissionDenied)}, 403,
			"Permission denied"},
		{"an unprintable key", "GET", "/v1/kv/a%00b", "", fake{}, 400, ""},
	}...)
}

func TestKVWrites(t *testing.T) {
	checkExchanges(t, []exchange{
		{"put", "PUT", "/v1/kv/a", "v", fake{}, 200, "true"},
		{"a failed CAS", "PUT", "/v1/kv/a?cas=3", "v", fake{casFails: true}, 200, "false"},
		{"a bad CAS", "PUT", "/v1/kv/a?cas=x", "v", fake{}, 500, `strconv.ParseUint: parsing "x": invalid syntax`},
		{"a CAS without an index", "PUT", "/v1/kv/a?cas", "v", fake{}, 500,
			`strconv.ParseUint: parsing "": invalid syntax`},
		{"a negative CAS", "PUT", "/v1/kv/a?cas=-1", "v", fake{}, 500, `strconv.ParseUint: parsing "-1": invalid syntax`},
		{"bad flags", "PUT", "/v1/kv/a?flags=x", "v", fake{}, 500, `strconv.ParseUint: parsing "x": invalid syntax`},
		{"flags out of range", "PUT", "/v1/kv/a?flags=18446744073709551616", "v", fake{}, 500, "value out of range"},
		{"cas with acquire", "PUT", "/v1/kv/a?cas=1&acquire=x", "v", fake{}, 400,
			"Conflicting flags: acquire=x&cas=1\n"},
		{"acquire with release", "PUT", "/v1/kv/a?release=y&acquire=x", "v", fake{}, 400,
			"Conflicting flags: acquire=x&release=y\n"},
		{"put without a key", "PUT", "/v1/kv/", "v", fake{}, 400, "Missing key name"},
		{"put with a bad index", "PUT", "/v1/kv/a?index=x", "v", fake{}, 400, "Invalid index"},
		{"too large", "PUT", "/v1/kv/a", "12345678901", fake{}, 413,
			"Request body(11 bytes) too large, max size: 10 bytes. Value exceeds 10 byte limit. See https://"},
		{"delete", "DELETE", "/v1/kv/a", "", fake{}, 200, "true"},
		{"delete without a key", "DELETE", "/v1/kv/", "", fake{}, 400, "Missing key name"},
		{"delete with recurse and cas", "DELETE", "/v1/kv/a?recurse&cas=1", "", fake{}, 400,
			"Conflicting flags: cas=1&recurse=\n"},
		{"delete with a bad CAS", "DELETE", "/v1/kv/a?cas=x", "", fake{}, 500,
			`strconv.ParseUint: parsing "x": invalid syntax`},
		{"a failed delete by CAS", "DELETE", "/v1/kv/a?cas=3", "", fake{casFails: true}, 200, "false"},
		{"delete everything", "DELETE", "/v1/kv/?recurse", "", fake{}, 200, "true"},
	}...)
}

func TestAgentEndpointsAndRouting(t *testing.T) {
	checkExchanges(t, []exchange{
		{"leader", "GET", "/v1/status/leader", "", fake{}, 200, `"10.0.0.1:8300"`},
		{"peers", "GET", "/v1/status/peers", "", fake{}, 200, `["10.0.0.1:8300","10.0.0.2:8300"]`},
		{"join", "PUT", "/v1/agent/join/10.0.0.9", "", fake{}, 200, ""},
		{"failed join", "PUT", "/v1/agent/join/nowhere", "", fake{}, 500, "1 error occurred:\n\t* No response\n\n"},
		{"leave", "PUT", "/v1/agent/leave", "", fake{}, 200, ""},
		{"force-leave", "PUT", "/v1/agent/force-leave/s2", "", fake{}, 200, ""},
		{"a method that is not allowed", "POST", "/v1/kv/a", "", fake{}, 405, "method POST not allowed"},
		{"members", "GET", "/v1/agent/members?segment=_all", "", fake{}, 200, `[{"Name":"s1"`},
		{"members that match a filter", "GET", "/v1/agent/members?filter=Name==s1", "", fake{}, 200, `[{"Name":"s1"`},
		{"members without a match", "GET", "/v1/agent/members?filter=Name==s9", "", fake{}, 200, "[]"},
		{"members with an invalid filter", "GET", "/v1/agent/members?filter=Name==", "", fake{}, 500,
			"Failed to create boolean expression evaluator"},
		{"WAN members", "GET", "/v1/agent/members?wan=1", "", fake{}, 200, "[]"},
		{"members of a segment", "GET", "/v1/agent/members?segment=x", "", fake{}, 500, "segments are not supported"},
		{"WAN members of a segment", "GET", "/v1/agent/members?segment=x&wan=1", "", fake{}, 400,
			"Cannot provide a segment with wan=true"},
		{"WAN join without federation", "PUT", "/v1/agent/join/10.0.0.9?wan=1", "", fake{}, 500,
			"WAN federation is disabled"},
		{"WAN force-leave without federation", "PUT", "/v1/agent/force-leave/s2?wan", "", fake{}, 500,
			"WAN federation is disabled"},
		{"force-leave of an unknown node", "PUT", "/v1/agent/force-leave/x", "",
			fake{err: errors.New("agent: No node found with name 'x'")}, 500, "agent: No node found with name 'x'"},
		{"GET of leave", "GET", "/v1/agent/leave", "", fake{}, 405, "method GET not allowed"},
		{"GET of join", "GET", "/v1/agent/join/10.0.0.9", "", fake{}, 405, "method GET not allowed"},
		{"GET of a check update", "GET", "/v1/agent/check/pass/a", "", fake{}, 405, "method GET not allowed"},
		{"HEAD of a key", "HEAD", "/v1/kv/a", "", fake{}, 405, "method HEAD not allowed"},
		{"an unknown path", "GET", "/v1/nothing", "", fake{}, 404,
			"Invalid URL path: not a recognized HTTP API endpoint\n"},
		{"a path without a version", "GET", "/kv/a", "", fake{}, 404,
			"Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'\n"},
		{"the root", "GET", "/", "", fake{}, 200, "Consul Agent"},
	}...)
}

func TestHeadersOfReads(t *testing.T) {
	for _, f := range []*fake{{}, {entries: []api.DirEntry{{Key: "a"}}}} {
		h := do(f, "GET", "/v1/kv/a", "").Header
		for name, want := range map[string]string{
			"X-Consul-Index": "42", "X-Consul-KnownLeader": "true", "X-Consul-LastContact": "15",
			"X-Consul-Effective-Consistency": "stale", "X-Consul-Default-ACL-Policy": "allow", "Vary": "Accept-Encoding",
			"X-Consul-Query-Backend": "blocking-query",
		} {
			if got := h.Get(name); got != want {
				t.Errorf("GET /v1/kv/a: header %s = %q, want %q", name, got, want)
			}
		}
	}
}

func TestKeysKeepSlashesAndDots(t *testing.T) {
	for target, want := range map[string]string{
		"/v1/kv/a//b": "a//b", "/v1/kv/a/../b": "a/../b", "/v1/kv/a%2Fb%20c": "a/b c", "/v1/kv/a/./b/": "a/./b/",
		"/v1/kv/%2Fa": "/a", "/v1/kv/a%2F%2Fb": "a//b", "/v1/kv/a%252Fb": "a%2Fb",
		"/v1/kv/%C3%BCber/%E6%97%A5": "über/日", "/v1/kv/a+b": "a+b",
	} {
		var f fake
		do(&f, "GET", target, "")
		if f.get.Key != want {
			t.Errorf("GET %s: key = %q, want %q", target, f.get.Key, want)
		}
	}
}

func TestExtraSlashesAreRedirected(t *testing.T) {
	for target, want := range map[string]string{
		"//v1/kv/a": "/v1/kv/a", "///v1//kv/a": "/v1/kv/a", "/v1/kv//a": "/v1/kv/a",
		"//v1/kv//a%2F%2Fb//c?raw&dc=x": "/v1/kv/a%2F%2Fb//c?raw&dc=x",
		"/v1//kv///a//b/":               "/v1/kv/a//b/",
		"/v1/agent//self":               "/v1/agent/self",
		"/v1/health/service//web":       "/v1/health/service/web",
		"/v1/query/q//execute":          "/v1/query/q/execute",
		"//example.org/":                "/example.org/",
	} {
		var f fake
		w := do(&f, "PUT", target, "v")
		if w.StatusCode != http.StatusTemporaryRedirect || w.Header.Get("Location") != want {
			t.Errorf("PUT %s = %d with Location %q, want 307 with %q", target, w.StatusCode, w.Header.Get("Location"), want)
		}
	}
}

func TestParametersOfKV(t *testing.T) {
	var f fake
	do(&f, "GET", "/v1/kv/p?recurse&index=7&wait=3s&consistent&dc=dc2", "")
	want := api.KVRequest{Key: "p", Recurse: true, QueryOptions: api.QueryOptions{Datacenter: "dc2",
		RequireConsistent: true, MinQueryIndex: 7, MaxQueryTime: 3 * time.Second}}
	if f.get != want {
		t.Errorf("read request = %+v, want %+v", f.get, want)
	}
	do(&f, "GET", "/v1/kv/p?keys&separator=/&stale&max_stale=2s", "")
	if k := f.keys; k.Prefix != "p" || k.Separator != "/" || !k.AllowStale || k.MaxStaleDuration != 2*time.Second {
		t.Errorf("keys request = %+v, want prefix p, separator / and at most 2s of staleness", k)
	}
	do(&f, "PUT", "/v1/kv/p?flags=5&cas=0", "v")
	if a := f.apply; a.Op != api.KVCAS || a.Entry.Flags != 5 || string(a.Entry.Value) != "v" ||
		a.Entry.ModifyIndex != 0 {
		t.Errorf("write request = %+v, want a CAS at index 0 with value v and flags 5", a)
	}
	do(&f, "DELETE", "/v1/kv/p?recurse", "")
	if f.apply.Op != api.KVDeleteTree || f.apply.Entry.Key != "p" {
		t.Errorf("DELETE ?recurse: request = %+v, want a tree deletion of p", f.apply)
	}
	do(&f, "DELETE", "/v1/kv/p?cas=9", "")
	if f.apply.Op != api.KVDeleteCAS || f.apply.Entry.ModifyIndex != 9 {
		t.Errorf("DELETE ?cas=9: request = %+v, want a CAS deletion at index 9", f.apply)
	}
}

func TestOptionsMethod(t *testing.T) {
	r := do(&fake{}, "OPTIONS", "/v1/kv/a", "")
	if got := r.Header.Get("Allow"); r.StatusCode != 200 || got != "OPTIONS,GET,PUT,DELETE" {
		t.Errorf("OPTIONS = %d with Allow %q, want 200 with OPTIONS,GET,PUT,DELETE", r.StatusCode, got)
	}
}

func TestPretty(t *testing.T) {
	b, _ := io.ReadAll(do(&fake{}, "GET", "/v1/status/peers?pretty", "").Body)
	if want := "[\n    \"10.0.0.1:8300\",\n    \"10.0.0.2:8300\"\n]\n"; string(b) != want {
		t.Errorf("GET /v1/status/peers?pretty = %q, want %q", b, want)
	}
}

func TestOnlyAgentSelfEndpointCallsSelf(t *testing.T) {
	for target, want := range map[string]bool{
		"GET /v1/agent/self": true, "GET /v1/agent/version": false, "GET /v1/catalog/datacenters": false,
		"GET /v1/catalog/nodes?near=_agent": false,
		"PUT /v1/session/create":            false, "GET /v1/query/q/execute?near=_agent": false,
	} {
		f := &fake{}
		method, path, _ := strings.Cut(target, " ")
		h := httpapi.New(httpapi.Config{Catalog: backend{f}, Backend: f, Agent: f,
			Logger: slog.New(slog.DiscardHandler)})
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(method, path, nil))
		if f.selfCalled != want || w.Code != 200 {
			t.Errorf("%s: Self called = %t, want %t; status %d, want 200", target, f.selfCalled, want, w.Code)
		}
	}
}
