package httpapi_test

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"testing"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/httpapi"
)

// oneService is an agent with a single service.
type oneService struct {
	httpapi.Local
	id string
}

func (l oneService) Services() []api.AgentService { return []api.AgentService{{ID: l.id}} }
func (l oneService) Checks() []api.HealthCheck    { return nil }
func (l oneService) Flush(context.Context)        {}

func (l oneService) RemoveService(id string) error {
	if id != l.id {
		return fault.New(fault.NotFound, "unknown service %q", id)
	}
	return nil
}

func TestUnusualNamesInPaths(t *testing.T) {
	const deregister = "/v1/agent/service/deregister/"
	for _, tt := range []struct {
		stored, method, target string
		mergeSlashes           bool
		status                 int
		location               string
	}{
		{"a\u00a0b", "PUT", deregister + "a%C2%A0b", false, 200, ""},
		{"a\n", "PUT", deregister + "a%0A", false, 200, ""},
		{"/web", "PUT", deregister + "/web", false, 200, ""},
		{"web", "PUT", deregister + "/web", false, 307, deregister + "web"},
		{"tcp://a", "PUT", deregister + "tcp://a", true, 200, ""},
		{"a\t", "DELETE", "/v1/kv/a%09", false, 200, ""},
		{"a\t", "PUT", "/v1/kv/a%09", false, 400, ""},
		{"a ", "GET", "/v1/kv/a%20", false, 200, ""},
		{"a ", "PUT", "/v1/kv/a%20", false, 500, ""},
		{"a/../b", "DELETE", "/v1/kv/a/../b", false, 200, ""},
		{"a//b", "GET", "/v1/kv/a//b", false, 200, ""},
		{"a//b", "GET", "/v1/kv/a//b//?raw", true, 307, "/v1/kv/a/b/?raw"},
		{"a//b", "DELETE", "/v1/kv/a/%2Fb", true, 200, ""},
	} {
		h := httpapi.New(httpapi.Config{
			Backend:  &fake{entries: []api.DirEntry{{Key: tt.stored}}},
			Local:    oneService{id: tt.stored},
			Logger:   slog.New(slog.DiscardHandler),
			Settings: httpapi.Settings{CheckKeys: true, MergeSlashes: tt.mergeSlashes},
		})
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(tt.method, tt.target, nil))
		if to := w.Header().Get("Location"); w.Code != tt.status || to != tt.location {
			t.Errorf("%s %s with %q stored: status %d, Location %q, want %d, %q",
				tt.method, tt.target, tt.stored, w.Code, to, tt.status, tt.location)
		}
	}
}
