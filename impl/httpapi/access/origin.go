package access

import (
	"net/http"
	"slices"
	"strings"
)

const textCrossOrigin = "Cross-origin write refused: add the page's origin to http_config.allow_write_origins"

// allowsOrigin reports whether the configuration lets pages of an origin write. Configurations written
// for Consul allow an origin by setting the CORS response header.
func (r Rules) allowsOrigin(origin string) bool {
	for name, value := range r.Headers {
		if strings.EqualFold(name, "Access-Control-Allow-Origin") && (value == "*" || value == origin) {
			return true
		}
	}
	return slices.Contains(r.Origins, origin)
}

// allowCORS sets the CORS headers if the request comes from one of r.Origins.
func (r Rules) allowCORS(h http.Header, req *http.Request) {
	origin := req.Header.Get("Origin")
	if !slices.Contains(r.Origins, origin) {
		return
	}
	h.Set("Access-Control-Allow-Origin", origin)
	h.Set("Access-Control-Allow-Methods", "GET, PUT, POST, DELETE")
	h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, X-Consul-Token")
	h.Set("Access-Control-Expose-Headers", "*")
}
