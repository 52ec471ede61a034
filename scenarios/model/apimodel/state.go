package apimodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// A request is an operation of the API with its parameters.
type request interface {
	// encode returns the HTTP request. Request.encode adds its consistency mode and blocking parameters.
	encode() message
	// apply executes the request. It changes nothing if the response is an error.
	apply(*step) response
}

// A write is a request that may appear in the log.
type write interface {
	request
	// signature identifies the request in the log. Requests of a history share a signature only if they are
	// equivalent.
	signature() string
}

// message is an HTTP request. It also says which parts of the response are not compared.
type message struct {
	method, path string
	query        url.Values
	body         []byte
	token        string // overrides the caller's token, if set

	local  bool // only the agents of the model's datacenter can serve it
	cached bool // an agent authorizes it with cached permissions or, in an outage, by its down policy

	shared     bool     // the response lists objects of other clients, too
	ignored    []string // top-level fields of the response that are not compared
	statusOnly bool     // only the status is compared
}

func get(path string, query url.Values) message {
	return message{method: http.MethodGet, path: path, query: query}
}

func put[Body any](path string, body Body) message {
	return message{method: http.MethodPut, path: path, body: marshal(body)}
}

func marshal[T any](v T) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // all types of this package have a JSON form
	}
	return b
}

// params builds query parameters from alternating names and values. It omits those with an empty value.
func params(pairs ...string) url.Values {
	q := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			q.Add(pair[0], pair[1])
		}
	}
	return q
}

// response is the model's response to a request.
type response struct {
	status int
	bodies [][]byte // in JSON; any of them is correct
	text   string   // if bodies is nil: the exact body, or a substring of it for an error

	// content, if not nil, is a body without the order that coordinates give it. A change of that order alone need not
	// raise the index, or wake a blocking query.
	content [][]byte
	// distances, if not nil, are those of the nodes by which the instances of a prepared query must be sorted, by lower-cased name.
	distances map[string]float64

	otherTexts []string // substrings that an error may have instead of text
	filtered   bool     // the response says that ACLs have hidden a row

	indexed bool   // X-Consul-Index must rise with every change of the response
	index   uint64 // the expected X-Consul-Index; 0 if the model does not predict it
}

func ok[Body any](body Body) response {
	return response{status: http.StatusOK, bodies: [][]byte{marshal(body)}}
}

func fail(status int, format string, args ...any) response {
	return response{status: status, text: fmt.Sprintf(format, args...)}
}

// refuse returns the usual response to an invalid request, which has status 500 in Consul.
func refuse(format string, args ...any) response {
	return fail(http.StatusInternalServerError, format, args...)
}

// apiError returns an error with the API's text, which may begin with a capital letter.
func apiError(format string, args ...any) error { return fmt.Errorf(format, args...) }

// withIndex marks r as the response to a query that can block, with the expected X-Consul-Index (see response.index).
func (r response) withIndex(index uint64) response {
	r.indexed, r.index = true, index
	return r
}

type indexes struct{ CreateIndex, ModifyIndex uint64 }

// state is the replicated state. Its values are replaced, never modified, so a shallow copy of the maps is a snapshot.
// Names in the catalog ignore case, so they are lower-cased when used as map keys.
type state struct {
	keys         map[string]entry
	tombstones   map[string]uint64 // index of the deletion of a key or a tree
	lockDelays   map[string]lockDelay
	maxLockIndex map[string]uint64 // a key's highest LockIndex before a restore, until it is locked again
	sessions     map[string]session

	nodes        map[string]node
	services     map[nodeKey]service
	checks       map[nodeKey]check
	coordinates  map[string]coordinate
	nodeIndex    map[string]uint64 // last change of a node, its services or its checks
	serviceIndex map[string]uint64 // last change of a service's instances, their nodes or their checks

	queries   map[string]query
	policies  map[string]policy
	roles     map[string]role
	tokens    map[string]token
	autopilot autopilot

	restoreIndex uint64 // index of the last restore
	reapIndex    uint64 // index up to which tombstones were removed
}

func (s state) clone() state {
	s.keys, s.tombstones, s.lockDelays, s.maxLockIndex = clone(s.keys), clone(s.tombstones),
		clone(s.lockDelays), clone(s.maxLockIndex)
	s.sessions, s.queries, s.coordinates = clone(s.sessions), clone(s.queries), clone(s.coordinates)
	s.nodes, s.services, s.checks = clone(s.nodes), clone(s.services), clone(s.checks)
	s.nodeIndex, s.serviceIndex = clone(s.nodeIndex), clone(s.serviceIndex)
	s.policies, s.roles, s.tokens = clone(s.policies), clone(s.roles), clone(s.tokens)
	return s
}

func clone[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return maps.Clone(m)
}

// A step is the execution of one request or log entry.
type step struct {
	state
	inputs
	changed  bool
	filtered bool      // ACLs have hidden a row
	failed   []nodeKey // checks that were written as critical since the last call of invalidateSessions
}

// inputs holds what the outcome of a request depends on, besides the state.
type inputs struct {
	access     access    // what the request's token may do
	logged     bool      // the request is in the log
	index      uint64    // the index of the write, as the API reports it
	id, secret string    // the IDs of the object that is written; the leader may have chosen them
	now        time.Time // the time on the server's clock
	asOf       uint64    // the index at which the leader checked lock-delays; a later lock-delay blocks the lock
	delayed    []string  // keys whose lock-delay has not passed, by the leader's clock
}

// execute validates a request, authorizes it and applies it.
func (s *step) execute(r request) response {
	if v, validates := r.(interface{ validate() error }); validates {
		if err := v.validate(); err != nil {
			return refuse("%v", err)
		}
	}
	if s.access.unknown {
		return noToken()
	}
	if s.access.accessor == "" {
		return r.apply(s)
	}
	if missing := s.access.missing(s.needs(r)); len(missing) > 0 {
		return deny(missing)
	}
	resp := r.apply(s)
	resp.filtered = s.filtered && s.access.accessor != anonymous.accessor
	return resp
}

// stamp returns the indexes of an object that this step writes, and marks the state as changed.
func (s *step) stamp(old indexes) indexes {
	s.changed = true
	return indexes{cmp.Or(old.CreateIndex, s.index), s.index}
}

// remove deletes an object and reports whether it existed.
func remove[K comparable, V any](s *step, table map[K]V, key K) bool {
	_, found := table[key]
	delete(table, key)
	s.changed = s.changed || found
	return found
}

// rows returns the values of a table that satisfy keep, in the order of their keys.
func rows[V any](table map[string]V, keep func(V) bool) []V {
	var found []V
	for _, key := range slices.Sorted(maps.Keys(table)) {
		if keep(table[key]) {
			found = append(found, table[key])
		}
	}
	return found
}

func keepAll[V any](V) bool { return true }

func fold(name string) string { return strings.ToLower(name) }

func sameName(a, b string) bool { return fold(a) == fold(b) }
