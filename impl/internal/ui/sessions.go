package ui

import (
	"context"
	"net/http"
	"net/url"

	"tribune/impl/internal/overview"
)

const sessionsPath = "/v1/session/overview"

func sessionsPage(ctx context.Context, v *visit) (view, error) {
	l, err := fetchList[overview.Session](ctx, v, sessionsPath, nil, rowsPerPage)
	return view{template: "sessions", Title: "Sessions", SearchScope: "sessions", Data: l}, err
}

func endSession(ctx context.Context, v *visit) (view, error) {
	path := "/v1/session/destroy/" + url.PathEscape(v.pathValue("id"))
	_, err := v.api.do(ctx, call{method: http.MethodPut, path: path}, nil)
	return redirect(v.Link("sessions")), err
}
