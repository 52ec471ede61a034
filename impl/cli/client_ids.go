package cli

import (
	"net/http"
	"net/url"
	"strings"
)

// exactIDs is a transport that escapes the leading and repeated slashes of an ID or a name in a path. Consul's client sends
// them bare. The agent takes them for a mistake in the route, and redirects the request to another object: from "/web" to "web".
//
// Keys are left alone: they have their own rules (storedName), and http_config.merge_slashes must apply to them.
type exactIDs struct {
	next       http.RoundTripper
	pathPrefix string // of the agent's address
}

// RoundTrip implements http.RoundTripper.
func (t exactIDs) RoundTrip(r *http.Request) (*http.Response, error) {
	root := (&url.URL{Path: t.pathPrefix + "/v1/"}).EscapedPath()
	rest, isAPI := strings.CutPrefix(r.URL.EscapedPath(), root)
	if !isAPI || strings.HasPrefix(rest, "kv/") || !strings.Contains(rest, "//") {
		return t.next.RoundTrip(r)
	}
	r = r.Clone(r.Context())
	r.URL.RawPath = root + strings.ReplaceAll(rest, "//", "/%2F") // no route has a repeated slash of its own
	return t.next.RoundTrip(r)
}
