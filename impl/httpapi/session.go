package httpapi

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
)

// sessionAPI has the endpoints for sessions.
type sessionAPI struct {
	backend request.Backend
	Agent   Agent
}

// endpoints returns these handlers' entries in the routing table.
func (s sessionAPI) endpoints() []endpoint {
	get := []string{"GET"}
	put := []string{"PUT"}
	return []endpoint{
		{"/v1/session/create", put, byServers, s.sessionCreate},
		{"/v1/session/list", get, byServers, s.sessionList},
		{"/v1/session/destroy/", put, byServers, s.sessionDestroy},
		{"/v1/session/renew/", put, byServers, s.sessionRenew},
		{"/v1/session/info/", get, byServers, s.sessionInfo},
		{"/v1/session/node/", get, byServers, s.sessionNode},
	}
}

// lockDelay is the LockDelay in a request body: text such as "15s", or a number of nanoseconds. As in Consul,
// null is ignored, and a positive value below 1000 nanoseconds is taken as that many seconds.
type lockDelay time.Duration

// UnmarshalJSON implements json.Unmarshaler.
func (d *lockDelay) UnmarshalJSON(b []byte) error {
	if string(b) == "null" {
		return nil
	}
	var value time.Duration
	var number float64 // not an integer type, so that 1e9 and 2.5 are accepted
	if json.Unmarshal(b, &number) == nil {
		value = time.Duration(max(0, min(number, float64(maxDelay))))
	} else {
		var text string
		err := json.Unmarshal(b, &text)
		if err == nil {
			value, err = time.ParseDuration(text)
		}
		if err != nil {
			return err
		}
	}
	if 0 < value && value < 1000 {
		value *= time.Second
	}
	*d = lockDelay(value)
	return nil
}

// maxDelay caps a numeric delay so that it cannot overflow a time.Duration. At most api.MaxLockDelay takes effect.
const maxDelay = 24 * time.Hour

// sessionBody is the body of a request to create a session.
type sessionBody struct {
	Name, Node, Behavior, TTL string
	LockDelay                 lockDelay
	Checks                    []string // the predecessor of NodeChecks
	NodeChecks                []string
	ServiceChecks             []api.ServiceCheck
}

// session returns the session that the body describes. As in Consul, an empty Checks means no checks of the node, and
// if Checks holds only api.SerfCheckID, NodeChecks decides.
func (b sessionBody) session() api.Session {
	s := api.Session{
		Name: b.Name, Node: b.Node, Behavior: b.Behavior, TTL: b.TTL, LockDelay: time.Duration(b.LockDelay),
		NodeChecks: b.NodeChecks, ServiceChecks: b.ServiceChecks,
	}
	switch {
	case len(b.Checks) == 0:
		s.NodeChecks = []string{}
	case !slices.Equal(b.Checks, []string{api.SerfCheckID}):
		s.Checks = b.Checks
	}
	return s
}

const defaultLockDelay = 15 * time.Second

func (s sessionAPI) sessionCreate(_ http.ResponseWriter, r *http.Request) (any, error) {
	body := sessionBody{
		Node: s.Agent.Identity().NodeName, LockDelay: lockDelay(defaultLockDelay),
		Checks: []string{api.SerfCheckID}, NodeChecks: []string{api.SerfCheckID},
	}
	if err := decodeLoosely(r, &body); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	q := r.URL.Query()
	given := body.session()
	req := api.SessionApplyRequest{
		Op: api.SessionCreate, Session: given.Normalized(),
		WriteOptions: api.WriteOptions{Datacenter: datacenter(q), Token: token(r, q)},
	}
	if len(given.Checks) > 0 || given.LockDelay > api.MaxLockDelay {
		req.AsGiven = &api.SessionAsGiven{Checks: given.Checks, NodeChecks: given.NodeChecks, LockDelay: given.LockDelay}
	}
	resp, err := request.SessionApply().Do(r.Context(), s.backend, req)
	return map[string]string{"ID": resp.ID}, err
}

func (s sessionAPI) sessionDestroy(_ http.ResponseWriter, r *http.Request) (any, error) {
	id, err := pathSuffix(r, "/v1/session/destroy/", "session")
	if err != nil {
		return nil, err
	}
	q := r.URL.Query()
	_, err = request.SessionApply().Do(r.Context(), s.backend, api.SessionApplyRequest{
		Op: api.SessionDestroy, Session: api.Session{ID: id},
		WriteOptions: api.WriteOptions{Datacenter: datacenter(q), Token: token(r, q)},
	})
	return true, err
}

func (s sessionAPI) sessionRenew(_ http.ResponseWriter, r *http.Request) (any, error) {
	id, err := pathSuffix(r, "/v1/session/renew/", "session")
	if err != nil {
		return nil, err
	}
	q := r.URL.Query()
	resp, err := request.SessionRenew().Do(r.Context(), s.backend,
		api.SessionRequest{ID: id, QueryOptions: api.QueryOptions{Datacenter: datacenter(q), Token: token(r, q)}})
	if err != nil {
		return nil, err
	}
	if len(resp.Items) == 0 {
		return nil, fault.New(fault.NotFound, "Session id '%s' not found", id)
	}
	return resp.Items, nil
}

func (s sessionAPI) sessionRead(w http.ResponseWriter, r *http.Request, req api.SessionRequest) (any, error) {
	var err error
	if req.QueryOptions, err = options(r); err != nil {
		return nil, err
	}
	resp, err := request.SessionRead().Do(r.Context(), s.backend, req)
	return listResponse(w, resp, err)
}

func (s sessionAPI) sessionList(w http.ResponseWriter, r *http.Request) (any, error) {
	return s.sessionRead(w, r, api.SessionRequest{})
}

func (s sessionAPI) sessionInfo(w http.ResponseWriter, r *http.Request) (any, error) {
	id, err := pathSuffix(r, "/v1/session/info/", "session")
	if err != nil {
		return nil, err
	}
	return s.sessionRead(w, r, api.SessionRequest{ID: id})
}

func (s sessionAPI) sessionNode(w http.ResponseWriter, r *http.Request) (any, error) {
	node, err := pathSuffix(r, "/v1/session/node/", "node name")
	if err != nil {
		return nil, err
	}
	return s.sessionRead(w, r, api.SessionRequest{Node: node})
}
