// Package access restricts the HTTP API: blocked paths, networks and web pages that may write, and
// headers of all responses (Consul documentation: Agent Configuration, http_config).
package access

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Rules are the settings.
type Rules struct {
	Headers map[string]string // of all responses
	Blocked []string          // prefixes of paths
	Writers []netip.Prefix    // networks of clients that may write; none: all
	Origins []string          // of other web pages that may write
}

// Handler passes allowed requests to next. Other requests get status 403.
func (r Rules) Handler(next http.Handler) http.Handler {
	sameOrigin := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		for name, value := range r.Headers {
			w.Header().Set(name, value)
		}
		r.allowCORS(w.Header(), q)
		switch {
		case slices.ContainsFunc(r.Blocked, func(prefix string) bool { return strings.HasPrefix(q.URL.Path, prefix) }):
			http.Error(w, "Endpoint is blocked by agent configuration", http.StatusForbidden)
		case !r.mayWrite(q):
			http.Error(w, "Access is restricted", http.StatusForbidden)
		case sameOrigin.Check(q) != nil && !r.allowsOrigin(q.Header.Get("Origin")):
			http.Error(w, textCrossOrigin, http.StatusForbidden)
		default:
			next.ServeHTTP(w, q)
		}
	})
}

// mayWrite reports whether a request only reads, or comes from a network that may write. Clients of a
// Unix socket are on this machine and may write.
func (r Rules) mayWrite(q *http.Request) bool {
	if len(r.Writers) == 0 || q.Method == http.MethodGet || q.Method == http.MethodHead || q.Method == http.MethodOptions {
		return true
	}
	from := netip.AddrFrom4([4]byte{127, 0, 0, 1})
	if client, err := netip.ParseAddrPort(q.RemoteAddr); err == nil {
		from = client.Addr().Unmap()
	}
	return slices.ContainsFunc(r.Writers, func(n netip.Prefix) bool { return n.Contains(from) })
}
