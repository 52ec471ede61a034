package apimodel

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

type session struct {
	ID, Name, Node string
	LockDelay      time.Duration
	Behavior, TTL  string
	NodeChecks     []string
	ServiceChecks  []serviceCheck
	indexes
}

type serviceCheck struct{ ID string }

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
	Checks        []string       `json:",omitzero"` // deprecated in the API; see nodeChecks
	ServiceChecks []serviceCheck `json:",omitzero"`
}

func (c sessionCreate) signature() string { return "create session " + c.Name }
func (c sessionCreate) encode() message   { return put("/v1/session/create", c) }

func (c sessionCreate) apply(s *step) response {
	delay, _ := time.ParseDuration(cmp.Or(c.LockDelay, "15s"))
	n := session{
		ID: s.id, Name: c.Name, Node: c.Node, LockDelay: min(delay, time.Minute), TTL: c.TTL,
		Behavior: cmp.Or(c.Behavior, "release"), NodeChecks: c.nodeChecks(), ServiceChecks: c.ServiceChecks,
	}
	switch ttl, err := time.ParseDuration(cmp.Or(c.TTL, "0s")); {
	case n.Behavior != "release" && n.Behavior != "delete":
		return refuse("Invalid Behavior setting '%s'", n.Behavior)
	case err != nil:
		return refuse("Session TTL '%s' invalid", c.TTL)
	case ttl != 0 && (ttl < 10*time.Second || ttl > 24*time.Hour):
		return refuse("Invalid Session TTL '%d', must be between [10s=24h0m0s]", ttl)
	}
	if err := s.validateSession(n); err != nil {
		return refuse("%v", err)
	}
	n.indexes = s.stamp(indexes{})
	s.sessions[n.ID] = n
	return ok(struct{ ID string }{n.ID})
}

func (c sessionCreate) nodeChecks() []string {
	checks := c.NodeChecks
	if checks == nil {
		checks = []string{serfHealth}
	}
	switch {
	case c.Checks == nil || slices.Equal(c.Checks, []string{serfHealth}):
		return checks
	case len(c.Checks) == 0:
		return nil
	}
	return distinct(slices.Concat(checks, c.Checks))
}

// validateSession returns the reason why a session cannot exist, if there is one.
func (s state) validateSession(n session) error {
	if _, found := s.nodes[fold(n.Node)]; !found {
		return errNoNode
	}
	ids := slices.Clone(n.NodeChecks)
	for _, c := range n.ServiceChecks {
		ids = append(ids, c.ID)
	}
	for _, id := range ids {
		switch c, found := s.checks[keyOf(n.Node, id)]; {
		case !found:
			return apiError("Missing check '%s' registration", id)
		case c.Status == critical:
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

// endSession removes a session with its prepared queries, and releases or deletes the keys that it holds.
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
			s.lockDelays[key] = lockDelay{index: s.index, delay: n.LockDelay}
		}
		if n.Behavior == "delete" {
			s.deleteKey(key)
		} else {
			e.Session, e.ModifyIndex = "", s.index
			s.keys[key] = e
		}
	}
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
		return (r.id == "" || n.ID == fold(r.id)) && (r.node == "" || strings.EqualFold(n.Node, r.node))
	})).withIndex(0)
}
