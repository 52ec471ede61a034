package agent

import (
	"maps"
	"net/http"
	"strings"

	"tribune/impl/base/logging"
	"tribune/impl/base/revision"
	"tribune/impl/config"
	"tribune/impl/httpapi/access"
	"tribune/impl/httpapi/ui"
)

// withUI adds the web UI, if it is enabled. api must be the HTTP API with all its restrictions, since
// the UI has no access control of its own.
func (a *Agent) withUI(api http.Handler) http.Handler {
	c := a.config
	if !c.UI.Enabled {
		return api
	}
	pages := ui.New(ui.Config{
		API: api, Logger: logging.Component(a.log, "ui"),
		Path: c.UI.Path(), Dashboard: c.UI.Dashboard, MaxValueSize: c.KVMaxValueSize,
		Datacenter: c.Datacenter, Node: c.NodeName, Version: Version, Revision: revision.Current().ID, ACL: c.ACL.Enabled,
	})
	a.log.Info("serving the web UI", "path", c.UI.Path())
	restricted := uiRules(c.HTTP).Handler(pages)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if pages.Serves(r.URL.Path) {
			restricted.ServeHTTP(w, r)
			return
		}
		api.ServeHTTP(w, r)
	})
}

// uiRules returns the restrictions on requests for the UI's pages, which include the check of a form's origin.
// Signing in is a POST but not a write, so allow_write_http_from applies only to the UI's API calls.
func uiRules(c config.HTTP) access.Rules {
	// This header, often "*", opens the API to pages that bring their own token. A form would use the visitor's.
	headers := maps.Clone(c.Headers)
	maps.DeleteFunc(headers, func(name, _ string) bool { return strings.EqualFold(name, "Access-Control-Allow-Origin") })
	return access.Rules{Headers: headers, Blocked: c.Blocked, Origins: c.WriteOrigins}
}
