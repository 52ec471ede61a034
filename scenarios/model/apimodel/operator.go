package apimodel

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode"
)

// autopilot has the settings that the model may change without affecting the cluster. The others keep their defaults.
type autopilot struct {
	RedundancyZoneTag, UpgradeVersionTag string
	DisableUpgradeMigration              bool
	indexes
}

const autopilotPath = "/v1/operator/autopilot/configuration"

// autopilotWrite replaces the settings. Each write has a unique UpgradeVersionTag, which identifies it in the log.
type autopilotWrite struct {
	autopilot
	cas *uint64
}

func (w autopilotWrite) signature() string { return "autopilot " + w.UpgradeVersionTag }

func (w autopilotWrite) encode() message {
	m := put(autopilotPath, w.autopilot)
	if w.cas != nil {
		m.query = params("cas", fmt.Sprint(*w.cas))
	}
	return m
}

func (w autopilotWrite) apply(s *step) response {
	if w.cas != nil && *w.cas != s.autopilot.ModifyIndex {
		return ok(false)
	}
	w.indexes = s.stamp(s.autopilot.indexes)
	s.autopilot = w.autopilot
	return ok(true)
}

type autopilotRead struct{}

func (autopilotRead) encode() message { return get(autopilotPath, nil) }

func (autopilotRead) apply(s *step) response {
	return ok(struct {
		CleanupDeadServers                            bool
		LastContactThreshold, ServerStabilizationTime string
		MaxTrailingLogs                               int
		autopilot
	}{true, "200ms", "10s", 250, s.autopilot})
}

// coordinate is a node's network coordinate, and the request to set it. Servers commit such requests later, in batches.
type coordinate struct {
	Node  string
	Coord struct {
		Vec   []float64
		Error float64
	}
}

func (c coordinate) signature() string    { return "coordinate " + string(marshal(c)) }
func (c coordinate) apply(*step) response { return response{status: http.StatusOK} }

func (c coordinate) encode() message {
	m := put("/v1/coordinate/update", c)
	m.cached = true
	return m
}

// setCoordinate stores a coordinate, if its node exists.
func (s *step) setCoordinate(c coordinate) {
	if n, found := s.nodes[fold(c.Node)]; found {
		c.Node, s.changed = n.Node, true
		s.coordinates[fold(c.Node)] = c
	}
}

// coordinateRead reads the coordinate of a node, or all coordinates if node is empty.
type coordinateRead struct{ node string }

func (r coordinateRead) encode() message {
	if r.node == "" {
		return message{method: http.MethodGet, path: "/v1/coordinate/nodes", shared: true}
	}
	return get("/v1/coordinate/node/"+r.node, nil)
}

func (r coordinateRead) apply(s *step) response {
	found := visible(s, rows(s.coordinates, func(c coordinate) bool { return r.node == "" || sameName(c.Node, r.node) }))
	if r.node != "" && len(found) == 0 {
		return response{status: http.StatusNotFound}.withIndex(0)
	}
	return ok(found).withIndex(0)
}

// stateless is a request whose expected response does not depend on the model's state: an invalid request, or a read
// of which only the status is compared.
type stateless struct {
	method, target, body string
	status               int
	text                 string // a substring of the expected error; if empty, the body is not compared
}

func (r stateless) encode() message {
	u, err := url.Parse(r.target)
	if err != nil {
		panic(err) // the targets are constants
	}
	return message{method: r.method, path: u.Path, query: u.Query(), body: []byte(r.body), statusOnly: r.text == ""}
}

func (r stateless) apply(*step) response { return response{status: r.status, text: r.text} }

// unprintable is a request that is refused because its path has a character such as a zero byte.
type unprintable struct{ request }

func (unprintable) apply(*step) response { return response{status: http.StatusBadRequest} }

func (m message) isUnprintable() bool {
	return m.method != http.MethodDelete && strings.ContainsFunc(m.path, func(c rune) bool { return !unicode.IsPrint(c) })
}
