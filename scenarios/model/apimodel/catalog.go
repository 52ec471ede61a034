package apimodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	passing, warning, critical = "passing", "warning", "critical"

	serfHealth  = "serfHealth" // the check that reports whether a node's agent is alive
	sessionType = "session"    // the type of a check that follows the sessions with its SessionName
)

var (
	errNoNode    = apiError("Missing node registration")
	errNoService = apiError("Missing service registration")
)

type node struct {
	ID, Node, Address, Datacenter string
	TaggedAddresses, Meta         map[string]string
	indexes
}

type service struct {
	ID, Service       string
	Tags              []string
	Address           string
	TaggedAddresses   map[string]serviceAddress
	Meta              map[string]string
	Port              int
	Ports             []namedPort `json:",omitzero"`
	SocketPath        string
	Weights           weights
	EnableTagOverride bool
	Proxy             *proxy `json:",omitzero"`
	indexes
}

type namedPort struct {
	Name    string
	Port    int
	Default bool
}

type proxy struct {
	DestinationServiceName string
	Config                 json.RawMessage `json:",omitzero"`
}

// keyOn returns the key of the instance on a node.
func (v service) keyOn(node string) nodeKey { return keyOf(node, cmp.Or(v.ID, v.Service)) }

type serviceAddress struct {
	Address string
	Port    int
}

type weights struct{ Passing, Warning int }

// withDefaults returns the service with the default weights, unless its own are valid. Without a Port, it gets the first
// valid default among its named ports.
func (v service) withDefaults() service {
	for _, p := range v.Ports {
		if p.Default && p.Port > 0 && p.Port <= 65535 {
			v.Port = cmp.Or(v.Port, p.Port)
		}
	}
	if w := v.Weights; w.Passing < 1 || w.Passing > 65535 || w.Warning < 0 || w.Warning > 65535 {
		v.Weights = weights{1, 1}
	}
	return v
}

type check struct {
	Node, CheckID, Name     string
	Status, Notes, Output   string
	ServiceID, ServiceName  string
	ServiceTags             []string
	Type, Interval, Timeout string
	Definition              definition
	indexes
}

type definition struct {
	HTTP, TCP, SessionName                                               string
	UDP, GRPC, H2PING, OSService, Method, Body, TLSServerName            string              `json:",omitzero"`
	Header                                                               map[string][]string `json:",omitzero"`
	TLSSkipVerify, DisableRedirects, TCPUseTLS, GRPCUseTLS, H2PingUseTLS bool                `json:",omitzero"`
	Interval, Timeout, DeregisterCriticalServiceAfter                    duration            `json:",omitzero"`
}

// duration is a time.Duration that is encoded as a string in JSON, and as a number in the raft log.
type duration time.Duration

// MarshalJSON implements json.Marshaler.
func (d duration) MarshalJSON() ([]byte, error) { return marshal(time.Duration(d).String()), nil }

// UnmarshalJSON implements json.Unmarshaler.
func (d *duration) UnmarshalJSON(text []byte) error {
	parsed, err := time.ParseDuration(strings.Trim(string(text), `"`))
	*d = duration(parsed)
	return err
}

// withDefaults returns the check with the defaults of a registration.
func (c check) withDefaults() check {
	c.CheckID = cmp.Or(c.CheckID, c.Name)
	switch {
	case c.Type != "" || c.Definition.Interval == 0:
	case c.Definition.HTTP != "":
		c.Type = "http"
	case c.Definition.TCP != "":
		c.Type = "tcp"
	}
	return c
}

// nodeKey is the key of a service or a check.
type nodeKey struct{ node, id string }

func keyOf(node, id string) nodeKey { return nodeKey{fold(node), fold(id)} }

func sortedKeys[V any](table map[nodeKey]V) []nodeKey {
	return slices.SortedFunc(maps.Keys(table), func(a, b nodeKey) int {
		return cmp.Or(strings.Compare(a.node, b.node), strings.Compare(a.id, b.id))
	})
}

type register struct {
	ID, Node, Address         string
	TaggedAddresses, NodeMeta map[string]string
	SkipNodeUpdate            bool
	Service                   *service
	Check                     *check
	Checks                    []check
}

func (r register) encode() message { return put("/v1/catalog/register", r) }

func (r register) signature() string {
	r.Check, r.Checks = nil, r.allChecks()
	if r.Service != nil {
		r.Service = new(r.Service.withDefaults())
	}
	return "register " + string(marshal(r)) // not canonical, since an empty list or map differs from none
}

func (r register) node() node {
	return node{ID: r.ID, Node: r.Node, Address: r.Address, TaggedAddresses: r.TaggedAddresses, Meta: r.NodeMeta}
}

func (r register) allChecks() []check {
	var all []check
	for _, c := range r.Checks {
		all = append(all, c.withDefaults())
	}
	if r.Check != nil {
		all = append(all, r.Check.withDefaults())
	}
	return all
}

func (r register) apply(s *step) response {
	if err := s.atomically(func(s *step) error { return s.register(r) }); err != nil {
		return refuse("%v", err)
	}
	return ok(true)
}

// atomically keeps the changes of f only if it succeeds.
func (s *step) atomically(f func(*step) error) error {
	trial := *s
	trial.state = s.clone()
	err := f(&trial)
	if err == nil {
		*s = trial
	}
	return err
}

func (s *step) register(r register) error {
	if _, found := s.nodes[fold(r.Node)]; !found || !r.SkipNodeUpdate {
		if err := s.putNode(r.node()); err != nil {
			return err
		}
	}
	if r.Service != nil {
		s.putService(r.Node, *r.Service)
	}
	for _, c := range r.allChecks() {
		if c.Node = cmp.Or(c.Node, r.Node); !sameName(c.Node, r.Node) {
			return apiError("Node '%s' for check '%s' doesn't match register request node '%s'", c.Node, c.CheckID, r.Node)
		}
		if s.putCheck(c) != nil {
			return apiError("Unknown service ID '%s' for check ID '%s'", c.ServiceID, c.CheckID)
		}
	}
	s.invalidateSessions()
	return nil
}

func (s state) nodeByID(id string) (node, bool) {
	for _, n := range s.nodes {
		if id != "" && sameName(n.ID, id) {
			return n, true
		}
	}
	return node{}, false
}

func (s state) alive(name string) bool {
	c, found := s.checks[keyOf(name, serfHealth)]
	return found && c.Status != critical
}

func (n node) hasOtherID(id string) bool {
	return n.ID != "" && id != "" && !sameName(n.ID, id)
}

// differs reports whether writing next changes the stored node n. Another spelling of its name does not.
func (n node) differs(next node) bool {
	next.Node, next.Datacenter, next.indexes = n.Node, n.Datacenter, n.indexes
	return !reflect.DeepEqual(n, next)
}

func nameReservedError(n, owner node, renamed bool) error {
	id := fmt.Sprintf("%q", n.ID)
	if renamed {
		id += " (" + n.Address + ")"
	}
	return apiError("Error while renaming Node ID: %s: Node name %s is reserved by node %s with name %s (%s)", id, n.Node,
		owner.ID, owner.Node, owner.Address)
}

// putNode creates, updates or renames a node. A node whose agent is alive keeps both its name and its ID.
func (s *step) putNode(n node) error {
	old, exists := s.nodes[fold(n.Node)]
	former, renamed := s.nodeByID(n.ID)
	renamed = renamed && !sameName(former.Node, n.Node)
	switch {
	case renamed && s.alive(former.Node):
		return apiError("Node ID %s is in use by node %s (%s), which is alive; %s needs an ID of its own", n.ID,
			former.Node, former.Address, n.Node)
	case (renamed || old.hasOtherID(n.ID)) && s.alive(n.Node):
		return nameReservedError(n, old, renamed)
	case renamed:
		s.deleteNode(former.Node)
		old.CreateIndex = former.CreateIndex
	}
	if !exists || old.differs(n) {
		n.Datacenter, n.indexes = datacenter, s.stamp(old.indexes)
		s.nodes[fold(n.Node)] = n
		s.raiseIndexes(n.Node, "")
	}
	return nil
}

// raiseIndexes raises the index of a node, and the index of the service of the instance serviceID on that node. An
// empty serviceID stands for all instances on the node.
func (s *step) raiseIndexes(name, serviceID string) {
	s.nodeIndex[fold(name)] = s.index
	for key, v := range s.services {
		if key.node == fold(name) && (serviceID == "" || key.id == fold(serviceID)) {
			s.serviceIndex[fold(v.Service)] = s.index
		}
	}
}

func (s *step) putService(name string, v service) service {
	v = v.withDefaults()
	v.ID = cmp.Or(v.ID, v.Service)
	key := keyOf(name, v.ID)
	old := s.services[key]
	if v.indexes = old.indexes; reflect.DeepEqual(v, old) {
		return old
	}
	s.raiseIndexes(name, v.ID) // for the old service too, since the instance may move to another one
	v.indexes = s.stamp(old.indexes)
	s.services[key] = v
	s.raiseIndexes(name, v.ID)
	for k, c := range s.checks {
		if keyOf(k.node, c.ServiceID) == key && (c.ServiceName != v.Service || !slices.Equal(c.ServiceTags, v.Tags)) {
			c.ServiceName, c.ServiceTags, c.ModifyIndex = v.Service, v.Tags, s.index
			s.checks[k] = c
		}
	}
	return v
}

func (s *step) putCheck(c check) error {
	v, found := s.services[keyOf(c.Node, c.ServiceID)]
	if c.ServiceID != "" && !found {
		return errNoService
	}
	c.Node, c.Status = s.nodes[fold(c.Node)].Node, cmp.Or(c.Status, critical)
	c.ServiceName, c.ServiceTags = v.Service, v.Tags
	key := keyOf(c.Node, c.CheckID)
	old, exists := s.checks[key]
	if c.Status == critical {
		s.failed = append(s.failed, key)
	}
	if c.indexes = old.indexes; slices.Equal(c.ServiceTags, old.ServiceTags) {
		c.ServiceTags = old.ServiceTags // an empty list equals none
	}
	if reflect.DeepEqual(c, old) {
		return nil
	}
	if exists {
		s.raiseIndexes(c.Node, old.ServiceID)
	}
	c.indexes = s.stamp(old.indexes)
	s.checks[key] = c
	s.raiseIndexes(c.Node, c.ServiceID)
	return nil
}

type deregister struct{ Node, ServiceID, CheckID string }

func (d deregister) signature() string { return "deregister " + string(marshal(d)) }
func (d deregister) encode() message   { return put("/v1/catalog/deregister", d) }

func (d deregister) apply(s *step) response {
	switch {
	case d.ServiceID != "":
		s.deleteService(keyOf(d.Node, d.ServiceID))
	case d.CheckID != "":
		s.deleteCheck(keyOf(d.Node, d.CheckID))
	default:
		s.deleteNode(d.Node)
	}
	s.invalidateSessions()
	return ok(true)
}

func (s *step) deleteCheck(key nodeKey) {
	if c := s.checks[key]; remove(s, s.checks, key) {
		s.raiseIndexes(key.node, c.ServiceID)
	}
}

func (s *step) deleteService(key nodeKey) {
	if _, found := s.services[key]; !found {
		return
	}
	s.raiseIndexes(key.node, key.id)
	remove(s, s.services, key)
	maps.DeleteFunc(s.checks, func(k nodeKey, c check) bool { return keyOf(k.node, c.ServiceID) == key })
}

func (s *step) deleteNode(name string) {
	if !remove(s, s.nodes, fold(name)) {
		return
	}
	s.raiseIndexes(name, "")
	maps.DeleteFunc(s.services, func(k nodeKey, _ service) bool { return k.node == fold(name) })
	maps.DeleteFunc(s.checks, func(k nodeKey, _ check) bool { return k.node == fold(name) })
	delete(s.coordinates, fold(name))
}

// invalidateSessions ends the sessions that have lost their node or a check, or one of whose checks has failed.
func (s *step) invalidateSessions() {
	failed := s.failed
	s.failed = nil
	for _, n := range s.sessions {
		hasFailed := func(id string) bool { return slices.Contains(failed, keyOf(n.Node, id)) }
		if s.validateSession(n) != nil || slices.ContainsFunc(n.checkIDs(), hasFailed) {
			s.endSession(n.ID)
		}
	}
}
