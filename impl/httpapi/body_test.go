package httpapi_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/httpapi"
	"tribune/impl/request"
)

// sendJSON sends a body to target, which has the form "METHOD PATH", and returns the response.
func sendJSON(target, body string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(target, " ")
	w := httptest.NewRecorder()
	newHandler(nil).ServeHTTP(w, httptest.NewRequest(method, path, strings.NewReader(body)))
	return w
}

func TestUnknownKeysAreRejected(t *testing.T) {
	for _, c := range []struct{ target, body, want string }{
		{"PUT /v1/catalog/register", `{"Node": "n", "Adress": "a"}`, "Adress"},
		{"PUT /v1/catalog/register", `{"Node": "n", "Service": {"Service": "s", "Prot": 80}}`, "Prot"},
		{"PUT /v1/catalog/register",
			`{"Node": "n", "Service": {"Service": "s", "TaggedAddresses": {"lan": {"IP": "a"}}}}`, "IP"},
		{"PUT /v1/catalog/register", `{"Node": "n", "Checks": [{"Name": "a"}, {"State": "passing"}]}`, "State"},
		{"PUT /v1/catalog/register", `{"Node": "n", "WriteOptions": {}}`, "WriteOptions"},
		{"PUT /v1/catalog/register", `{"Node": "n", "KeepMeta": true}`, "KeepMeta"},
		{"PUT /v1/catalog/deregister", `{"Node": "n", "SeviceID": "s"}`, "SeviceID"},
		{"PUT /v1/agent/service/register", `{"Name": "web", "Cheks": []}`, "Cheks"},
		{"PUT /v1/agent/service/register", `{"Name": "web", "Meta": {"any": "key"}, "Port_": 1, "Prot": 80}`, "Prot"},
		{"PUT /v1/agent/check/register", `{"Name": "c", "Time_To_Live": "1s"}`, "Time_To_Live"},
		{"PUT /v1/agent/check/update/c", `{"Status": "passing", "Note": "x"}`, "Note"},
		{"PUT /v1/coordinate/update", `{"Node": "n", "Coord": {"Hight": 1}}`, "Hight"},
		{"POST /v1/query", `{"Name": "q", "Service": {"Service": "s", "OnlyPasing": true}}`, "OnlyPasing"},
		{"PUT /v1/query/q", `{"Name": "q", "Service": {"Service": "s", "Failover": {"Targets": [{"Dc": "x"}]}}}`, "Dc"},
	} {
		w := sendJSON(c.target, c.body)
		if want := `Request decode failed: json: unknown field "` + c.want + `"`; w.Code != 400 || w.Body.String() != want {
			t.Errorf("%s %s = %d %s, want 400 %s", c.target, c.body, w.Code, w.Body, want)
		}
	}
	w := sendJSON("PUT /v1/txn", `[{"KV": {"Verb": "set", "Key": "a", "Flag": 1}}]`)
	if w.Code != 400 || w.Body.String() != `Failed to parse body: json: unknown field "Flag"` {
		t.Errorf("PUT /v1/txn with the unknown field Flag = %d %s, want 400 and an error that names it", w.Code, w.Body)
	}
}

func TestKeysThatConsulAcceptsAreAccepted(t *testing.T) {
	for _, c := range []struct{ target, body string }{
		// Consul accepts any key in a session.
		{"PUT /v1/session/create", `{"Nam": "any", "ServiceChecks": [{"Id": "c"}]}`},
		{"PUT /v1/catalog/register",
			`{"node": "n", "ADDRESS": "a", "check": {"Definition": {"any": 1, "TTL": "1s"}}, "nodemeta": {"any": "x"}}`},
		{"PUT /v1/agent/service/register",
			`{"name": "web", "enable_tag_override": true, "check": {"args": ["x"], "deregister_critical_service_after": "1m"}}`},
	} {
		if w := sendJSON(c.target, c.body); w.Code != 200 {
			t.Errorf("%s %s = %d %s, want 200", c.target, c.body, w.Code, w.Body)
		}
	}
}

func TestWritesForAPeerAreRefused(t *testing.T) {
	for _, c := range []struct{ target, body string }{
		{"PUT /v1/catalog/register", `{"Node": "n", "Address": "a", "PeerName": NAME}`},
		{"PUT /v1/catalog/register", `{"Node": "n", "Address": "a", "Service": {"Service": "s", "PeerName": NAME}}`},
		{"PUT /v1/catalog/register", `{"Node": "n", "Address": "a", "Checks": [{"Name": "c", "PeerName": NAME}]}`},
		{"PUT /v1/catalog/deregister", `{"Node": "n", "peername": NAME}`},
		{"PUT /v1/txn", `[{"Node": {"Verb": "delete", "Node": {"Node": "n", "PeerName": NAME}}}]`},
		{"PUT /v1/txn", `[{"Service": {"Verb": "delete", "Node": "n", "Service": {"ID": "s", "PeerName": NAME}}}]`},
		{"PUT /v1/txn", `[{"Check": {"Verb": "delete", "Check": {"Node": "n", "CheckID": "c", "PeerName": NAME}}}]`},
	} {
		for name, want := range map[string]int{`"partner"`: 400, `1`: 400, `""`: 200, `null`: 200, `"local"`: 200} {
			body := strings.Replace(c.body, "NAME", name, 1)
			if w := sendJSON(c.target, body); w.Code != want || want == 400 && !strings.Contains(w.Body.String(), "PeerName") {
				t.Errorf("%s %s = %d %s, want %d; an error must name PeerName", c.target, body, w.Code, w.Body, want)
			}
		}
	}
}

// TestAllFieldsOfOfficialClient checks that the official client's request types can be decoded
// when their fields are set to non-zero values.
func TestAllFieldsOfOfficialClient(t *testing.T) {
	for _, c := range []struct {
		target string
		body   any
	}{
		{"PUT /v1/catalog/register", &capi.CatalogRegistration{}},
		{"PUT /v1/catalog/deregister", &capi.CatalogDeregistration{}},
		{"PUT /v1/session/create", &capi.SessionEntry{}},
		{"PUT /v1/txn", &capi.TxnOps{}},
		{"PUT /v1/coordinate/update", &capi.CoordinateEntry{}},
		{"POST /v1/query", &capi.PreparedQueryDefinition{}},
		{"PUT /v1/agent/service/register", &capi.AgentServiceRegistration{}},
		{"PUT /v1/agent/check/register", &capi.AgentCheckRegistration{}},
	} {
		fill(reflect.ValueOf(c.body).Elem(), 8)
		body, err := json.Marshal(c.body)
		if err != nil {
			t.Fatal(err)
		}
		// The combination of all fields may be invalid and refused, but only after all keys were
		// read. Kind, PeerName and DockerContainerID are cleared, since "1s" makes no sense for them.
		text := strings.NewReplacer(`"Kind":"1s"`, `"Kind":""`, `"PeerName":"1s"`, `"PeerName":""`, `"DockerContainerID":"1s"`,
			`"DockerContainerID":""`).Replace(string(body))
		if w := sendJSON(c.target, text); w.Code == 413 || strings.Contains(w.Body.String(), "decode failed") ||
			strings.Contains(w.Body.String(), "parse body") {
			t.Errorf("%s = %d %s, want this body to be decoded:\n%s", c.target, w.Code, w.Body, text)
		}
	}
}

// fill recursively sets exported fields to non-zero values, down to a depth. It leaves interfaces nil.
func fill(v reflect.Value, depth int) {
	if depth == 0 {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), depth-1)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(v.Field(i), depth-1)
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), depth-1)
	case reflect.Map:
		key := reflect.New(v.Type().Key()).Elem()
		value := reflect.New(v.Type().Elem()).Elem()
		fill(key, depth-1)
		fill(value, depth-1)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.String:
		v.SetString("1s") // also a valid duration
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(1)
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(1)
	case reflect.Float32, reflect.Float64:
		v.SetFloat(1)
	}
}

// datacenterRecorder records the datacenter of the last write.
type datacenterRecorder struct {
	backend
	datacenter string
}

func (b *datacenterRecorder) Register(_ context.Context, r api.RegisterRequest) (api.WriteResponse, error) {
	b.datacenter = r.Datacenter
	return api.WriteResponse{}, nil
}

func (b *datacenterRecorder) Deregister(_ context.Context, r api.DeregisterRequest) (api.WriteResponse, error) {
	b.datacenter = r.Datacenter
	return api.WriteResponse{}, nil
}

func (b *datacenterRecorder) Do(_ context.Context, c *request.Call) error {
	b.datacenter = c.Request.(*api.CoordinateUpdate).Datacenter
	return nil
}

func TestDatacenterOfBodyAndOfParameter(t *testing.T) {
	for _, c := range []struct{ target, inBody, want string }{
		{"catalog/register?dc=east", "west", "west"},
		{"catalog/register?dc=east", "", "east"},
		{"catalog/register?dc=east", "East", "east"},
		{"catalog/deregister?dc=east", "west", "west"},
		{"catalog/deregister?datacenter=east", "west", "west"},
		{"catalog/deregister?dc=east", "", "east"},
		{"catalog/deregister", "west", "west"},
		{"coordinate/update?dc=east", "west", "east"},
		{"coordinate/update", "west", "west"},
	} {
		b := &datacenterRecorder{backend: backend{&fake{}}}
		handler := httpapi.New(httpapi.Config{Catalog: b, Backend: b, Agent: b, Logger: slog.New(slog.DiscardHandler)})
		body := `{"Node": "n", "Datacenter": "` + c.inBody + `"}`
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest("PUT", "/v1/"+c.target, strings.NewReader(body)))
		if w.Code != 200 || b.datacenter != c.want {
			t.Errorf("PUT %s with %s has status %d and went to %q, want 200 and %q", c.target, body, w.Code, b.datacenter, c.want)
		}
	}
}
