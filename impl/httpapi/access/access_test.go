package access_test

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"tribune/impl/httpapi/access"
)

func TestHandler(t *testing.T) {
	rules := access.Rules{
		Headers: map[string]string{"X-Frame-Options": "DENY"},
		Blocked: []string{"/v1/agent/force-leave"},
		Writers: []netip.Prefix{netip.MustParsePrefix("10.1.0.0/16"), netip.MustParsePrefix("127.0.0.0/8")},
	}
	handler := rules.Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNoContent)
	}))
	for _, c := range []struct {
		method, path, from string
		want               int
	}{
		{"GET", "/v1/kv/a", "10.2.0.1:1", http.StatusNoContent},
		{"PUT", "/v1/kv/a", "10.1.2.3:1", http.StatusNoContent},
		{"PUT", "/v1/kv/a", "[::ffff:10.1.2.3]:1", http.StatusNoContent},
		{"PUT", "/v1/kv/a", "10.2.0.1:1", http.StatusForbidden},
		{"DELETE", "/v1/kv/a", "[2001:db8::1]:1", http.StatusForbidden},
		{"PUT", "/v1/kv/a", "@", http.StatusNoContent}, // a Unix socket
		{"GET", "/v1/agent/force-leave/a", "10.1.2.3:1", http.StatusForbidden},
		{"GET", "/v1/agent/leave", "10.1.2.3:1", http.StatusNoContent},
	} {
		r := httptest.NewRequest(c.method, c.path, nil)
		r.RemoteAddr = c.from
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		if w.Code != c.want || w.Header().Get("X-Frame-Options") != "DENY" {
			t.Errorf("%s %s from %s = %d, header %v; want %d and X-Frame-Options: DENY",
				c.method, c.path, c.from, w.Code, w.Header(), c.want)
		}
	}
}
