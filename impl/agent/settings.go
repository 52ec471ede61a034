package agent

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"tribune/impl/base/system"
	"tribune/impl/config"
	"tribune/impl/httpapi"
	"tribune/impl/httpapi/access"
)

// listenAPI listens on an address of the HTTP API, with or without TLS: an IP address or a Unix socket.
func (a *Agent) listenAPI(protocol, address string, port int) (l net.Listener, err error) {
	if path, ok := strings.CutPrefix(address, config.UnixPrefix); ok {
		l, err = system.ListenUnix(path, a.config.UnixSocket)
	} else {
		address = net.JoinHostPort(address, strconv.Itoa(port))
		l, err = net.Listen("tcp", address)
	}
	if err != nil {
		return nil, fmt.Errorf("the %s API %s: %w", protocol, address, err)
	}
	return l, nil
}

// withSettings applies the settings of the HTTP API to its handler.
func withSettings(c config.HTTP, acls *httpapi.ACL, api http.Handler) http.Handler {
	rules := access.Rules{Headers: c.Headers, Blocked: c.Blocked, Origins: c.WriteOrigins}
	for _, w := range c.Writers {
		rules.Writers = append(rules.Writers, netip.MustParsePrefix(w)) // validated
	}
	return rules.Handler(withProfiles(c.Profiles, acls, withMaxStale(c.MaxStale, api)))
}

// withProfiles serves Go's profiles, if enabled. All other requests bypass the
// http.ServeMux, which would redirect paths such as a KV key with a double slash.
func withProfiles(enabled bool, acls *httpapi.ACL, next http.Handler) http.Handler {
	if !enabled {
		return next
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", http.NotFound) // -encrypt and -hcl carry secrets
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/debug/pprof/") {
			operatorsOnly(acls, mux).ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// withMaxStale adds ?max_stale to catalog and health reads that request no consistency mode, so that any
// server whose state is recent enough can serve them. A maxStale of 0 disables it.
func withMaxStale(maxStale time.Duration, next http.Handler) http.Handler {
	if maxStale == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		hasMode := query.Has("consistent") || query.Has("stale") || query.Has("leader") || query.Has("max_stale")
		if r.Method == http.MethodGet && !hasMode && (strings.HasPrefix(r.URL.Path, "/v1/catalog/") ||
			strings.HasPrefix(r.URL.Path, "/v1/health/")) {
			query.Set("max_stale", maxStale.String())
			r = r.Clone(r.Context())
			r.URL.RawQuery = query.Encode()
		}
		next.ServeHTTP(w, r)
	})
}

// taggedAddresses returns the addresses of a node under Consul's names. The advertised address is
// the default for "lan" and "wan".
func taggedAddresses(t config.Tagged, address netip.Addr) map[string]string {
	lan := address.String()
	family := "_ipv4"
	if address.Is6() {
		family = "_ipv6"
	}
	wan := cmp.Or(t.WAN, lan)
	tagged := map[string]string{"lan": lan, "lan" + family: lan, "wan": wan}
	if ip, err := netip.ParseAddr(wan); err == nil && ip.Is6() {
		tagged["wan_ipv6"] = wan
	} else {
		tagged["wan_ipv4"] = wan
	}
	for name, configured := range map[string]string{"lan_ipv4": t.LANv4, "lan_ipv6": t.LANv6, "wan_ipv4": t.WANv4,
		"wan_ipv6": t.WANv6} {
		if configured != "" {
			tagged[name] = configured
		}
	}
	maps.Copy(tagged, t.More)
	return tagged
}
