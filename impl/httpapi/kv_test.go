package httpapi_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/httpapi"
	"tribune/impl/request"
)

// slowKV takes a minute for each read.
type slowKV struct{ *fake }

func (s slowKV) Do(ctx context.Context, c *request.Call) error {
	if c.Name == request.KVGet().Name {
		return serveWith(ctx, c, s.KVGet)
	}
	return s.fake.Do(ctx, c)
}

func (slowKV) KVGet(ctx context.Context, _ api.KVRequest) (api.KVResponse, error) {
	select {
	case <-ctx.Done():
	case <-time.After(time.Minute):
	}
	return api.KVResponse{}, ctx.Err()
}

func TestFirstReadOfLockMonitorFailsWithinLockDelay(t *testing.T) {
	for _, test := range []struct {
		target string
		status int
		after  time.Duration
	}{
		{"/v1/kv/a?consistent", http.StatusInternalServerError, 14 * time.Second},
		{"/v1/kv/a?consistent&index=7", http.StatusNotFound, time.Minute},
		{"/v1/kv/a?consistent&recurse", http.StatusNotFound, time.Minute},
		{"/v1/kv/a", http.StatusNotFound, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &fake{}
			h := httpapi.New(httpapi.Config{Backend: slowKV{f}, Agent: f, Logger: slog.New(slog.DiscardHandler)})
			w := httptest.NewRecorder()
			start := time.Now()
			h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, test.target, nil))
			if took := time.Since(start); w.Code != test.status || took != test.after {
				t.Errorf("GET %s: status %d after %v, want %d after %v", test.target, w.Code, took, test.status, test.after)
			}
		})
	}
}
