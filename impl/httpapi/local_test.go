package httpapi_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/httpapi"
)

// localWithHealth reports one service instance for each health status in statuses.
type localWithHealth struct {
	fakeLocal
	statuses []string
}

func (l localWithHealth) Health(func(api.AgentService) bool) (all []api.AgentServiceHealth) {
	for _, s := range l.statuses {
		all = append(all, api.AgentServiceHealth{AggregatedStatus: s})
	}
	return all
}

func TestServiceHealth(t *testing.T) {
	for _, c := range []struct {
		health, path, accept string
		status               int
		reason, body         string
	}{
		{"passing", "id/web", "", 200, "passing", `{"AggregatedStatus":"passing",`},
		{"passing", "id/web", "text/plain;q=0.9, */*", 200, "passing", "passing"},
		{"passing", "id/web", "application/json, text/plain", 200, "passing", `{"Agg`},
		{"passing", "id/web?format=text", "application/json", 200, "passing", "passing"},
		{"passing", "id/web?pretty", "", 200, "passing", "{\n    \"AggregatedStatus\": \"passing\","},
		{"passing warning", "name/web", "text/plain", 429, "warning", "warning"},
		{"warning maintenance passing", "name/web", "", 503, "maintenance", "[{"},
		{"", "id/web", "text/plain", 404, "ServiceId web not found", "ServiceId web not found"},
		{"", "name/web", "", 404, "ServiceName web Not Found", "[]"},
	} {
		l := localWithHealth{fakeLocal{backend{&fake{}}}, strings.Fields(c.health)}
		r := httptest.NewRequest("GET", "/v1/agent/health/service/"+c.path, nil)
		r.Header.Set("Accept", c.accept)
		w := httptest.NewRecorder()
		httpapi.New(httpapi.Config{Local: l, Logger: slog.New(slog.DiscardHandler)}).ServeHTTP(w, r)
		if w.Code != c.status || w.Header().Get("X-Consul-Reason") != c.reason ||
			!strings.HasPrefix(w.Body.String(), c.body) {
			t.Errorf("health %q, GET %s, Accept %q: got %d, reason %q, body %s; want %d, %q, body prefix %s",
				c.health, c.path, c.accept, w.Code,
				w.Header().Get("X-Consul-Reason"), w.Body, c.status, c.reason, c.body)
		}
	}
}

// flushCounter counts the calls of Flush.
type flushCounter struct {
	fakeLocal
	flushes int
}

func (l *flushCounter) Flush(context.Context) { l.flushes++ }

// A change of maintenance mode that is not saved is still in effect, so a script may go on to stop the service.
func TestResponseToMaintenanceWaitsForCatalog(t *testing.T) {
	for _, c := range []struct {
		err             error
		status, flushes int
	}{
		{nil, 200, 1},
		{errors.New("maintenance mode is enabled, but is not saved"), 500, 1},
		{fault.New(fault.NotFound, "unknown service"), 404, 0},
	} {
		for _, target := range []string{"maintenance?enable=true", "maintenance?enable=false", "service/maintenance/web?enable=true"} {
			l := &flushCounter{fakeLocal: fakeLocal{backend{&fake{err: c.err}}}}
			handler := httpapi.New(httpapi.Config{Local: l, Agent: l.backend, Logger: slog.New(slog.DiscardHandler)})
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, httptest.NewRequest("PUT", "/v1/agent/"+target, nil))
			if w.Code != c.status || l.flushes != c.flushes {
				t.Errorf("PUT %s with the error %v has status %d after %d calls of Flush, want %d after %d",
					target, c.err, w.Code, l.flushes, c.status, c.flushes)
			}
		}
	}
}
