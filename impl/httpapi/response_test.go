package httpapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"tribune/impl/api"
	"tribune/impl/httpapi"
)

// TestLargeList checks that a list sent in chunks equals the output of encoding/json.
func TestLargeList(t *testing.T) {
	f := &fake{}
	for i := range 3000 {
		f.entries = append(f.entries, api.DirEntry{Key: fmt.Sprintf("<%04d>", i), Value: []byte(fmt.Sprint(i))})
	}
	plain, err := json.Marshal(f.entries)
	if err != nil {
		t.Fatal(err)
	}
	indented, err := json.MarshalIndent(f.entries, "", "    ")
	if err != nil {
		t.Fatal(err)
	}
	for target, want := range map[string]string{"/v1/kv/?recurse": string(plain),
		"/v1/kv/?recurse&pretty": string(indented) + "\n"} {
		got, err := io.ReadAll(do(f, "GET", target, "").Body)
		if err != nil || string(got) != want {
			t.Errorf("GET %s = %d bytes, %v; want the %d bytes of package json", target, len(got), err, len(want))
		}
	}
}

// chunkRecorder is an http.ResponseWriter that records the size of the longest write.
type chunkRecorder struct {
	httptest.ResponseRecorder
	longest int
}

func (r *chunkRecorder) Write(b []byte) (int, error) {
	r.longest = max(r.longest, len(b))
	return r.ResponseRecorder.Write(b)
}

// TestLargeListIsWrittenInChunks checks that a long list is written in chunks, so that a client
// that does not read pins only one of them in the agent's memory.
func TestLargeListIsWrittenInChunks(t *testing.T) {
	f := &fake{}
	for i := range 20000 {
		f.entries = append(f.entries, api.DirEntry{Key: fmt.Sprint(i), Value: make([]byte, 100)})
	}
	w := &chunkRecorder{ResponseRecorder: *httptest.NewRecorder()}
	httpapi.New(httpapi.Config{Backend: f, Logger: slog.New(slog.DiscardHandler)}).ServeHTTP(w,
		httptest.NewRequest("GET", "/v1/kv/?recurse", nil))
	if total := w.Body.Len(); total < 4<<20 || w.longest > 100<<10 {
		t.Errorf("GET /v1/kv/?recurse wrote %d bytes, up to %d per write; want at least 4 MiB, at most 100 KiB per write",
			total, w.longest)
	}
}

// instanceCatalog is a catalog with instances of a service.
type instanceCatalog struct {
	backend
	items []api.CheckServiceNode
}

func (c instanceCatalog) HealthOfService(context.Context, api.CatalogRequest) (api.List[api.CheckServiceNode], error) {
	return api.List[api.CheckServiceNode]{Items: c.items}, nil
}

// TestInstanceEncoding compares short and long lists of instances, with and without cached JSON, with the output of
// package json.
func TestInstanceEncoding(t *testing.T) {
	var all []api.CheckServiceNode
	for i := range 1100 {
		instance := api.CheckServiceNode{
			Node: &api.Node{Node: fmt.Sprintf("<%d>", i), Meta: map[string]string{"b": "\u2028", "a": "&"}},
			Service: &api.NodeService{ID: fmt.Sprint(i), Tags: []string{}, Proxy: &api.ServiceProxy{},
				Connect: &api.ServiceConnect{}},
			Checks: []api.HealthCheck{{Output: "\"\xff\n", ServiceTags: []string{"a"}}, {ServiceTags: []string{}}},
		}
		if i%3 > 0 {
			instance.JSON = new(atomic.Pointer[[]byte])
		}
		all = append(all, instance)
	}
	for _, n := range []int{0, 1, 10, 500, 501, 1100} {
		h := httpapi.New(httpapi.Config{Catalog: instanceCatalog{items: all[:n]}, Agent: backend{&fake{}},
			Logger: slog.New(slog.DiscardHandler)})
		plain, err := json.Marshal(all[:n])
		if err != nil {
			t.Fatal(err)
		}
		indented, err := json.MarshalIndent(all[:n], "", "    ")
		if err != nil {
			t.Fatal(err)
		}
		for target, want := range map[string]string{"/v1/health/service/web": string(plain),
			"/v1/health/service/web?pretty": string(indented) + "\n"} {
			w := httptest.NewRecorder()
			h.ServeHTTP(w, httptest.NewRequest("GET", target, nil))
			if got := w.Body.String(); got != want {
				t.Errorf("with %d instances, GET %s = %.1000s\nwant %.1000s", n, target, got, want)
			}
		}
	}
}
