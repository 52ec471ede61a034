package httpapi

import (
	"cmp"
	"net/http"
	"strconv"

	"tribune/impl/base/fault"
	"tribune/impl/fsm/overview"
	"tribune/impl/request"
)

// overviewEndpoints returns the endpoints of the web UI's summaries; Consul does not have them. They are under
// /v1/health and /v1/session, so that blocking these prefixes (http_config.block_endpoints) also blocks the summaries.
func overviewEndpoints(b request.Backend) []endpoint {
	get := []string{"GET"}
	return []endpoint{
		{"/v1/health/overview/problems", get, byServers, overviewPage(b, request.OverviewProblems())},
		{"/v1/health/overview/services", get, byServers, overviewPage(b, request.OverviewServices())},
		{"/v1/health/overview/instances", get, byServers, overviewPage(b, request.OverviewInstances())},
		{"/v1/health/overview/nodes", get, byServers, overviewPage(b, request.OverviewNodes())},
		{"/v1/session/overview", get, byServers, overviewPage(b, request.OverviewSessions())},
	}
}

func overviewPage[Item any](b request.Backend, m request.Overview[Item]) handler {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		o, err := options(r)
		if err != nil {
			return nil, err
		}
		q := r.URL.Query()
		o.Filter = q.Get("filter")
		req := overview.Request{
			Node: q.Get("node"), Service: q.Get("service"), ID: q.Get("id"), Search: q.Get("search"), QueryOptions: o,
		}
		if req.Offset, err = strconv.Atoi(cmp.Or(q.Get("offset"), "0")); err != nil || req.Offset < 0 {
			return nil, fault.New(fault.Invalid, "Invalid offset %q", q.Get("offset"))
		}
		if req.Limit, err = strconv.Atoi(cmp.Or(q.Get("limit"), "0")); err != nil || req.Limit < 0 {
			return nil, fault.New(fault.Invalid, "Invalid limit %q", q.Get("limit"))
		}
		page, err := m.Do(r.Context(), b, req)
		if err != nil {
			return nil, err
		}
		writeMeta(w, page.QueryMeta)
		return page, nil
	}
}
