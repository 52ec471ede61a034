package apimodel

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"
)

type session struct {
	ID, Name, Node     string
	LockDelay          time.Duration
	Behavior, TTL      string
	Checks, NodeChecks []string
	ServiceChecks      []serviceCheck
	indexes
}

type serviceCheck struct{ ID string }

func (n session) checkIDs() []string {
	ids := slices.Concat(n.Checks, n.NodeChecks)
	for _, c := range n.ServiceChecks {
		ids = append(ids, c.ID)
	}
	return ids
}

// lockDelay returns the part of LockDelay that takes effect.
func (n session) lockDelay() time.Duration { return min(n.LockDelay, time.Minute) }

// ttl returns 0 for a session that does not expire.
func (n session) ttl() time.Duration {
	d, _ := time.ParseDuration(n.TTL)
	return d
}

type sessionCreate struct {
	Name, Node    string
	Behavior, TTL string
	LockDelay     string         `json:",omitzero"`
	NodeChecks    []string       `json:",omitzero"` // nil means the default, serfHealth
	Checks        []string       `json:",omitzero"` // deprecated in the API; see checks
	ServiceChecks []serviceCheck `json:",omitzero"`
}

func (c sessionCreate) signature() string { return "create session " + c.Name }
func (c sessionCreate) encode() message   { return put("/v1/session/create", c) }

func (c sessionCreate) validate() error {
	switch ttl, err := time.ParseDuration(cmp.Or(c.TTL, "0s")); {
	case c.Behavior != "" && c.Behavior != "release" && c.Behavior != "delete":
		return apiError("Invalid Behavior setting '%s'", c.Behavior)
	case err != nil:
		return apiError("Session TTL '%s' invalid", c.TTL)
	case ttl != 0 && (ttl < 10*time.Second || ttl > 24*time.Hour):
		return apiError("Invalid Session TTL '%d', must be between [10s=24h0m0s]", ttl)
	}
	return nil
}

func (c sessionCreate) apply(s *step) response {
	delay, _ := time.ParseDuration(cmp.Or(c.LockDelay, "15s"))
	n := session{
		ID: s.id, Name: c.Name, Node: c.Node, LockDelay: delay, TTL: c.TTL,
		Behavior: cmp.Or(c.Behavior, "release"), ServiceChecks: c.ServiceChecks,
	}
	n.Checks, n.NodeChecks = c.checks()
	if err := s.validateSession(n); err != nil {
		return refuse("%v", err)
	}
	n.indexes = s.stamp(indexes{})
	s.sessions[n.ID] = n
	s.followSession(n, passing, "in force")
	return ok(struct{ ID string }{n.ID})
}

// checks returns the fields Checks and NodeChecks of the new session.
func (c sessionCreate) checks() (checks, nodeChecks []string) {
	if nodeChecks = c.NodeChecks; nodeChecks == nil {
		nodeChecks = []string{serfHealth}
	}
	switch {
	case c.Checks == nil || slices.Equal(c.Checks, []string{serfHealth}):
		return nil, nodeChecks
	case len(c.Checks) == 0:
		return nil, nil
	}
	return c.Checks, nodeChecks
}

// followSession sets the status of the checks that follow a session.
func (s *step) followSession(n session, status, text string) {
	for key, c := range s.checks {
		if key.node == fold(n.Node) && c.Type == sessionType && c.Definition.SessionName == n.Name {
			c.Status, c.Output = status, fmt.Sprintf("Session '%s' %s", n.ID, text)
			_ = s.putCheck(c) // the service of a stored check exists
		}
	}
}

// validateSession returns the reason why a session cannot exist, if there is one.
func (s state) validateSession(n session) error {
	if _, found := s.nodes[fold(n.Node)]; !found {
		return errNoNode
	}
	for _, id := range n.checkIDs() {
		switch c, found := s.checks[keyOf(n.Node, id)]; {
		case !found:
			return apiError("Missing check '%s' registration", id)
		case c.Status == critical && c.Type != sessionType:
			return apiError("Check '%s' is in critical state", id)
		}
	}
	return nil
}

func (s state) checkSessionExists(id string) error {
	if _, found := s.sessions[fold(id)]; !found {
		return fmt.Errorf("invalid session %q", id)
	}
	return nil
}

// endSession removes a session with its prepared queries, and releases or deletes the keys that it holds. The
// checks that follow it fail.
func (s *step) endSession(id string) {
	n := s.sessions[fold(id)]
	if !remove(s, s.sessions, n.ID) {
		return
	}
	for _, q := range s.queries {
		if q.Session == n.ID {
			delete(s.queries, q.ID)
		}
	}
	for key, e := range s.keys {
		if e.Session != n.ID {
			continue
		}
		if n.LockDelay > 0 {
			s.startDelay(key, n.lockDelay())
		}
		if n.Behavior == "delete" {
			s.deleteKey(key)
		} else {
			e.Session, e.ModifyIndex = "", s.index
			s.keys[key] = e
		}
	}
	s.followSession(n, critical, "is invalid")
	s.invalidateSessions()
}

type sessionDestroy struct{ id string }

func (d sessionDestroy) signature() string { return "destroy session " + d.id }

// encode names the datacenter, which distinguishes this request from an expiry in the raft log.
func (d sessionDestroy) encode() message {
	return message{method: http.MethodPut, path: "/v1/session/destroy/" + d.id, query: params("dc", datacenter)}
}

func (d sessionDestroy) apply(s *step) response {
	s.endSession(d.id)
	return ok(true)
}

type sessionRenew struct{ id string }

func (r sessionRenew) encode() message {
	return message{method: http.MethodPut, path: "/v1/session/renew/" + r.id}
}

func (r sessionRenew) apply(s *step) response {
	if n, found := s.sessions[fold(r.id)]; found {
		return ok([]session{n})
	}
	return fail(http.StatusNotFound, "Session id '%s' not found", r.id)
}

// sessionRead reads one session, the sessions of a node, or all sessions.
type sessionRead struct{ id, node string }

func (r sessionRead) encode() message {
	switch {
	case r.id != "":
		return get("/v1/session/info/"+r.id, nil)
	case r.node != "":
		return get("/v1/session/node/"+r.node, nil)
	}
	return message{method: http.MethodGet, path: "/v1/session/list", shared: true}
}

func (r sessionRead) apply(s *step) response {
	return ok(rows(s.sessions, func(n session) bool {
		return (r.id == "" || n.ID == fold(r.id)) && (r.node == "" || sameName(n.Node, r.node)) && s.sees(n)
	})).withIndex(0)
}
