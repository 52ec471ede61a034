package ui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"

	"tribune/impl/fsm/overview"
)

const sessionsPath = "/v1/session/overview"

func sessionsPage(ctx context.Context, v *visit) (view, error) {
	l, err := fetchList[overview.Session](ctx, v, sessionsPath, nil, rowsPerPage)
	return view{template: "sessions", Title: "Sessions", SearchScope: "sessions", Data: l}, err
}

// sessionPage lists the locks of a session, which may be more than its row in a table shows.
func sessionPage(ctx context.Context, v *visit) (view, error) {
	id := v.pathValue("id")
	var found overview.Page[overview.Session]
	if err := v.get(ctx, sessionsPath, url.Values{"id": {id}, "offset": {strconv.Itoa(v.offset())}}, &found); err != nil {
		return view{}, err
	}
	if found.Total == 0 {
		return view{}, v.notFoundError("session", id)
	}
	if len(found.Items) == 0 { // they apply the offset to the sessions
		return view{}, errorf(http.StatusNotImplemented, "Further locks of this session can be listed once the servers are upgraded.")
	}
	session := found.Items[0]
	locks := list[overview.Lock]{Page: overview.Page[overview.Lock]{Items: session.Locks, Total: session.TotalLocks}}
	locks.paginate(v, rowsPerPage)
	return view{template: "session", Title: cmp.Or(session.Name, id), Data: locks}, nil
}

func endSession(ctx context.Context, v *visit) (view, error) {
	path := "/v1/session/destroy/" + url.PathEscape(v.pathValue("id"))
	_, err := v.api.do(ctx, call{method: http.MethodPut, path: path}, nil)
	return redirect(v.Link("sessions")), err
}
