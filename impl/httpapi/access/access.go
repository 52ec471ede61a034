// Package access restricts the HTTP API. It blocks paths, limits writes to certain networks and web
// origins, and adds headers to all responses (Consul documentation: Agent Configuration, http_config).
package access

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Rules configures the restrictions.
type Rules struct {
	Headers map[string]string // added to all responses
	Blocked []string          // prefixes of blocked paths
	Writers []netip.Prefix    // networks from which clients may write; empty allows all
	Origins []string          // web origins from which cross-origin writes are allowed
}

// Handler passes allowed requests to next. Other requests get status 403.
func (r Rules) Handler(next http.Handler) http.Handler {
	sameOrigin := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		for name, value := range r.Headers {
			w.Header().Set(name, value)
		}
		r.allowCORS(w.Header(), req)
		switch {
		case slices.ContainsFunc(r.Blocked, func(p string) bool { return strings.HasPrefix(req.URL.Path, p) }):
			http.Error(w, "Endpoint is blocked by agent configuration", http.StatusForbidden)
		case !r.mayWrite(req):
			http.Error(w, "Access is restricted", http.StatusForbidden)
		case sameOrigin.Check(req) != nil && !r.allowsOrigin(req.Header.Get("Origin")):
			http.Error(w, textCrossOrigin, http.StatusForbidden)
		default:
			next.ServeHTTP(w, req)
		}
	})
}

// mayWrite reports whether a request only reads, or comes from a network that may write. Clients of a
// Unix socket count as 127.0.0.1.
func (r Rules) mayWrite(req *http.Request) bool {
	if len(r.Writers) == 0 || req.Method == http.MethodGet || req.Method == http.MethodHead ||
		req.Method == http.MethodOptions {
		return true
	}
	addr := netip.AddrFrom4([4]byte{127, 0, 0, 1})
	if client, err := netip.ParseAddrPort(req.RemoteAddr); err == nil {
		addr = client.Addr().Unmap()
	}
	return slices.ContainsFunc(r.Writers, func(n netip.Prefix) bool { return n.Contains(addr) })
}
