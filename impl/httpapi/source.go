package httpapi

import (
	"net/http"
	"net/netip"
	"strings"

	"tribune/impl/api"
)

// source returns the origin from which results are sorted by distance. ?near names a node, and
// ?near=_agent means this agent's node. IP is the client's address, for ?near=_ip.
func source(r *http.Request, a Agent) api.Source {
	from := api.Source{Node: r.URL.Query().Get("near"), IP: clientIP(r)}
	if from.Node == api.NearAgent {
		from.Node = a.Identity().NodeName
	}
	return from
}

// clientIP returns the client's address: the first one in X-Forwarded-For, else the peer's, else "".
func clientIP(r *http.Request) string {
	first, _, _ := strings.Cut(r.Header.Get("X-Forwarded-For"), ",")
	if ip, err := netip.ParseAddr(strings.TrimSpace(first)); err == nil {
		return ip.Unmap().String()
	}
	if peer, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		return peer.Addr().Unmap().String()
	}
	return ""
}
