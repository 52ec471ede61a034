package httpapi_test

import (
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"tribune/impl/api"
	"tribune/impl/httpapi"
)

// serveRequest sends a request to a handler whose backend never fails.
func serveRequest(method, target, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	newHandler(nil).ServeHTTP(w, httptest.NewRequest(method, target, strings.NewReader(body)))
	return w
}

func TestEmptyValues(t *testing.T) {
	const mesh = `"Proxy":{"Mode":"","MeshGateway":{},"Expose":{}}`
	for target, substrings := range map[string][]string{
		"/v1/catalog/service/web": {`"ServiceTags":[]`, `"ServiceMeta":{}`, `"ServiceConnect":{}`,
			`"Service` + mesh[1:], `"ServiceLocality":null`, `"ServiceKind":""`},
		"/v1/health/service/web": {`"Tags":[]`, mesh, `"Connect":{}`, `"ExposedPort":0`, `"PeerName":""`},
		"/v1/query/q/execute":    {`"KnownLeader":false`, `"ResultsFilteredByACLs":false`, `"PeerName":""`},
		"/v1/connect/ca/roots":   {`"IntermediateCerts":null`, `"Active":false`},
	} {
		got := serveRequest("GET", target, "").Body.String()
		for _, want := range substrings {
			if !strings.Contains(got, want) {
				t.Errorf("GET %s = %s, want it to contain %s", target, got, want)
			}
		}
	}
}

// registrationRecorder is a backend that records the last service and catalog registrations.
type registrationRecorder struct {
	backend
	service api.ServiceDefinition
	catalog api.RegisterRequest
}

func (r *registrationRecorder) Register(_ context.Context, request api.RegisterRequest) (api.WriteResponse, error) {
	r.catalog = request
	return api.WriteResponse{}, nil
}

func register(t *testing.T, target, body string) registrationRecorder {
	t.Helper()
	r := registrationRecorder{backend: backend{&fake{}}}
	h := httpapi.New(httpapi.Config{Catalog: &r, Local: serviceRecorder{fakeLocal{r.backend}, &r.service},
		Agent: r.backend, Logger: slog.New(slog.DiscardHandler)})
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("PUT", target, strings.NewReader(body)))
	if w.Code != 200 {
		t.Fatalf("PUT %s = %d %s, want 200", target, w.Code, w.Body)
	}
	return r
}

// serviceRecorder extends fakeLocal: it records the registered service.
type serviceRecorder struct {
	fakeLocal
	service *api.ServiceDefinition
}

func (r serviceRecorder) AddService(d api.ServiceDefinition, _ bool) error {
	*r.service = d
	return nil
}

func TestServiceMeshRegistrationIsKept(t *testing.T) {
	const proxy = `{"DestinationServiceName":"web","LocalServicePort":80,"Mode":"","Config":{"a":[1,{"b":null}]},` +
		`"Upstreams":[{"DestinationName":"db"}],"MeshGateway":{"Mode":"local"},"Expose":{"Checks":true}}`
	const meshFields = `"SocketPath":"/run/x","Ports":[{"Name":"admin","Port":81,"Default":false}],"Proxy":` + proxy +
		`,"Connect":{"Native":true},"Locality":{"Region":"eu","Zone":"eu-1"}`
	d := register(t, "/v1/agent/service/register", `{"Name":"p","kind":"connect-proxy",`+meshFields+`}`).service
	n := register(t, "/v1/catalog/register",
		`{"Node":"n","Address":"a","Service":{"Service":"p","Kind":"connect-proxy",`+meshFields+`}}`).catalog.Service
	for name, got := range map[string]any{"agent": d, "catalog": n} {
		b, err := json.Marshal(got)
		if err != nil {
			t.Fatal(err)
		}
		var fields, want map[string]any
		if err := json.Unmarshal(b, &fields); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(`{"Kind":"connect-proxy",`+meshFields+`}`), &want); err != nil {
			t.Fatal(err)
		}
		for key := range want {
			if diff := cmp.Diff(want[key], fields[key]); diff != "" {
				t.Errorf("%s: field %s differs (-want +got):\n%s", name, key, diff)
			}
		}
	}
}

func TestCheckTypeIsInferred(t *testing.T) {
	r := register(t, "/v1/catalog/register",
		`{"Node":"n","Address":"a","Check":{"Name":"a","Definition":{"TCP":"x:1","Interval":"1s"}},"Checks":[{"Name":"b",`+
			`"Definition":{"HTTP":"x","Interval":"1s"}},{"Name":"c","Type":"custom","Definition":{"UDP":"x:1","Interval":"1s"}},`+
			`{"Name":"d","Definition":{"TCP":"x:1"}}]}`).catalog
	got := []string{r.Check.Type}
	for _, c := range r.Checks {
		got = append(got, c.Type)
	}
	if diff := cmp.Diff([]string{"tcp", "http", "custom", ""}, got); diff != "" {
		t.Errorf("types of the checks (-want +got):\n%s", diff)
	}
}

func TestCompression(t *testing.T) {
	long := strings.Repeat("value ", 1000)
	f := &fake{entries: []api.DirEntry{{Key: "a", Value: []byte(long)}}}
	h := httpapi.New(httpapi.Config{Backend: f, Agent: f, Logger: slog.New(slog.DiscardHandler)})
	for accept, want := range map[string]string{"": "", "gzip": "gzip", "br": ""} {
		r := httptest.NewRequest("GET", "/v1/kv/a?raw", nil)
		r.Header.Set("Accept-Encoding", accept)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if got := w.Header().Get("Content-Encoding"); got != want {
			t.Errorf("Accept-Encoding %q: Content-Encoding = %q, want %q", accept, got, want)
		}
		var body io.Reader = w.Body
		if want == "gzip" {
			var err error
			if body, err = gzip.NewReader(w.Body); err != nil {
				t.Fatal(err)
			}
		}
		if b, err := io.ReadAll(body); err != nil || string(b) != long {
			t.Errorf("Accept-Encoding %q: body = %d bytes, %v; want %d", accept, len(b), err, len(long))
		}
	}
}

func TestPrettySettingAlwaysIndents(t *testing.T) {
	f := &fake{}
	w := httptest.NewRecorder()
	httpapi.New(httpapi.Config{Backend: f, Agent: f, Settings: httpapi.Settings{Pretty: true},
		Logger: slog.New(slog.DiscardHandler)}).ServeHTTP(w, httptest.NewRequest("GET", "/v1/status/peers", nil))
	if !strings.HasPrefix(w.Body.String(), "[\n    ") {
		t.Errorf("GET /v1/status/peers = %q, want indented JSON", w.Body)
	}
}
