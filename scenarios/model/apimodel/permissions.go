package apimodel

import (
	"cmp"
	"slices"

	"tribune/scenarios/model/aclmodel"
)

// This file is the table "Required permissions" of docs/reference/permissions.md.

func (e entry) toSee() []permission      { return []permission{toRead("key", e.Key)} }
func (n session) toSee() []permission    { return []permission{toRead("session", n.Node)} }
func (n node) toSee() []permission       { return []permission{toRead("node", n.Node)} }
func (c coordinate) toSee() []permission { return []permission{toRead("node", c.Node)} }
func (v service) toSee() []permission    { return []permission{toRead("service", v.Service)} }
func (i instance) toSee() []permission   { return append(i.Node.toSee(), i.Service.toSee()...) }
func (q query) toSee() []permission      { return q.protectedBy(toRead) }

func (c check) toSee() []permission {
	return []permission{toRead("node", c.Node), c.owner(toRead)}
}

func (r txnResult) toSee() []permission {
	switch {
	case r.KV != nil:
		return r.KV.toSee()
	case r.Node != nil:
		return r.Node.toSee()
	case r.Service != nil:
		return r.Service.toSee()
	}
	return []permission{r.Check.owner(toRead)}
}

// owner returns the permission on the service of a stored check or, if it has none, on its node.
func (c check) owner(to func(resource, name string) permission) permission {
	if c.ServiceID != "" {
		return to("service", c.ServiceName)
	}
	return to("node", c.Node)
}

// protectedBy returns the permission on a query. One without a name is protected only by its ID.
func (q query) protectedBy(to func(resource, name string) permission) []permission {
	if q.Name == "" {
		return nil
	}
	return []permission{to("query", q.Name)}
}

// needs returns the permissions without which a request is refused with status 403.
func (s *step) needs(r request) []permission {
	switch r := r.(type) {
	case kvWrite:
		return r.needs()
	case kvRead:
		if r.lists() {
			return s.needsToList(r.key)
		}
		return []permission{toRead("key", r.key)}
	case register:
		return s.needsToRegister(r)
	case deregister:
		return s.needsToDeregister(r)
	case sessionCreate:
		return []permission{s.toWriteOn("session", r.Node)}
	case sessionDestroy:
		return s.needsToChangeSession(r.id)
	case sessionRenew:
		return s.needsToChangeSession(r.id)
	case queryWrite:
		return append(r.protectedBy(toWrite), s.queries[r.ID].protectedBy(toWrite)...)
	case queryRead:
		return s.needsToReadQuery(s.queries[r.id])
	case queryExecute:
		switch q, byID := s.findQuery(r.name); {
		case !r.explain || q.ID == "" || byID && q.Template.Type != "":
		case q.Name == "":
			return []permission{toWrite("acl", "")}
		default:
			return s.needsToReadQuery(q)
		}
	case coordinate:
		return []permission{s.toWriteOn("node", r.Node)}
	case coordinateRead:
		if r.node != "" {
			return []permission{toRead("node", r.node)}
		}
	case autopilotRead:
		return []permission{toRead("operator", "")}
	case autopilotWrite:
		return []permission{toWrite("operator", "")}
	case policyWrite, roleWrite, tokenWrite, tokenClone, aclDelete:
		return []permission{toWrite("acl", "")}
	case aclGet, aclList:
		return []permission{toRead("acl", "")}
	case tokenGet:
		if r.accessor != "" {
			return []permission{toRead("acl", "")}
		}
	case protected:
		return []permission{r.needs}
	}
	return nil
}

func (w kvWrite) needs() []permission {
	p := toWrite("key", w.Key)
	switch w.Verb {
	case "get", "get-or-empty", "get-tree":
		return nil
	case "check-index", "check-session":
		p = toRead("key", w.Key)
	case "delete-tree":
		p.Tree = true
	}
	return []permission{p}
}

func (s *step) needsToList(prefix string) []permission {
	if !s.access.settings.KeyListPolicy {
		return nil
	}
	return []permission{{Resource: "key", Name: prefix, Level: aclmodel.List}}
}

// toWriteOn returns the permission to write a resource that is named after a node, in the spelling of the catalog.
func (s state) toWriteOn(resource, name string) permission {
	return toWrite(resource, cmp.Or(s.nodes[fold(name)].Node, name))
}

func (s state) needsToChangeSession(id string) []permission {
	if n, found := s.sessions[fold(id)]; found {
		return []permission{s.toWriteOn("session", n.Node)}
	}
	return nil
}

func (s *step) needsToReadQuery(q query) []permission {
	if s.access.allows(toWrite("acl", "")) {
		return nil
	}
	return q.toSee()
}

func (s *step) needsToRegister(r register) (all []permission) {
	old, exists := s.nodes[fold(r.Node)]
	checks := r.allChecks()
	switch {
	case !exists || !r.SkipNodeUpdate && old.differs(r.node()):
		all = s.needsToSetNode(r.node())
	case s.logged && r.Service == nil && len(checks) == 0:
		all = append(all, toWrite("node", r.Node)) // any token may repeat a registration, but not add it to the log
	}
	var added []nodeKey
	if r.Service != nil {
		all = append(all, s.needsToSetService(r.Node, *r.Service)...)
		added = append(added, r.Service.keyOn(r.Node))
	}
	for _, c := range checks {
		c.Node = r.Node
		all = append(all, s.needsToSetCheck(c, added)...)
	}
	return all
}

func (s *step) needsToDeregister(d deregister) []permission {
	switch onNode := s.toWriteOn("node", d.Node); {
	case s.access.allows(onNode):
		return nil
	case d.ServiceID != "":
		return s.needsToChangeService(d.Node, d.ServiceID, nil)
	case d.CheckID != "":
		return s.needsToChangeCheck(d.Node, d.CheckID)
	default:
		return []permission{onNode}
	}
}

// needsToSetNode covers the new name of a node, and the nodes that have its name or its ID.
func (s state) needsToSetNode(n node) []permission {
	all := []permission{toWrite("node", n.Node), s.toWriteOn("node", n.Node)}
	if former, found := s.nodeByID(n.ID); found {
		all = append(all, toWrite("node", former.Node))
	}
	return all
}

func (s state) needsToSetService(name string, v service) []permission {
	all := []permission{toWrite("service", v.Service)}
	if v.Proxy != nil && v.Proxy.DestinationServiceName != "" {
		all = append(all, toWrite("service", v.Proxy.DestinationServiceName))
	}
	if old, found := s.services[v.keyOn(name)]; found {
		all = append(all, toWrite("service", old.Service))
	}
	return all
}

// needsToSetCheck covers the check that is replaced, and the new owner. For added, see needsToChangeService.
func (s state) needsToSetCheck(c check, added []nodeKey) (all []permission) {
	if old, found := s.checks[keyOf(c.Node, c.CheckID)]; found {
		all = append(all, old.owner(toWrite))
	}
	if c.ServiceID == "" || sameName(c.CheckID, serfHealth) {
		all = append(all, s.toWriteOn("node", c.Node))
	}
	if c.ServiceID != "" {
		all = append(all, s.needsToChangeService(c.Node, c.ServiceID, added)...)
	}
	return all
}

// needsToChangeService returns the permission on an instance, or on its node if it does not exist. The instances
// that earlier parts of the same request have added need none.
func (s state) needsToChangeService(name, id string, added []nodeKey) []permission {
	switch v, found := s.services[keyOf(name, id)]; {
	case slices.Contains(added, keyOf(name, id)):
		return nil
	case found:
		return []permission{toWrite("service", v.Service)}
	}
	return []permission{s.toWriteOn("node", name)}
}

func (s state) needsToChangeCheck(name, id string) []permission {
	if c, found := s.checks[keyOf(name, id)]; found {
		return []permission{c.owner(toWrite)}
	}
	return []permission{s.toWriteOn("node", name)}
}

// deniedOps returns an error for each operation that the token may not perform in the state before the transaction.
func (s *step) deniedOps(t txn) (denied []txnError) {
	var added []nodeKey
	for i, op := range t {
		if !s.access.allows(s.needsInTxn(op, added)...) {
			denied = append(denied, txnError{i, textDenied})
		} else if op.Service != nil && sets(op.Service.Verb) {
			added = append(added, op.Service.Service.keyOn(op.Service.Node))
		}
	}
	return denied
}

func sets(verb string) bool { return verb == "set" || verb == "cas" }

func (s *step) needsInTxn(op txnOp, added []nodeKey) []permission {
	switch n, v, c := op.Node, op.Service, op.Check; {
	case op.KV != nil && op.KV.Verb == "get-tree" && !s.logged: // servers may differ in the setting, so the leader decides
		return s.needsToList(op.KV.Key)
	case op.KV != nil:
		return op.KV.needs()
	case op.Session != nil:
		return []permission{s.toWriteOn("session", s.sessions[fold(op.Session.Session.ID)].Node)}
	case n != nil && n.Verb == "get", v != nil && v.Verb == "get", c != nil && c.Verb == "get":
		return nil
	case n != nil && sets(n.Verb):
		return s.needsToSetNode(n.Node)
	case n != nil:
		return []permission{s.toWriteOn("node", n.Node.Node)}
	case v != nil && sets(v.Verb):
		return s.needsToSetService(v.Node, v.Service)
	case v != nil:
		key := v.Service.keyOn(v.Node)
		if _, found := s.services[key]; !found && s.access.allows(toWrite("service", v.Service.Service)) {
			return nil // its owner may repeat the deletion of an instance
		}
		return s.needsToChangeService(v.Node, key.id, added)
	case sets(c.Verb):
		return s.needsToSetCheck(c.Check, added)
	default:
		return s.needsToChangeCheck(c.Check.Node, c.Check.CheckID)
	}
}

// protected is a request of which the model knows only the permission that it needs, and its usual response.
type protected struct {
	stateless
	needs  permission
	cached bool // see message.cached
}

func (p protected) encode() message {
	m := p.stateless.encode()
	m.cached = p.cached
	ignoresDatacenter := m.path == "/v1/operator/raft/transfer-leader" // as in Consul
	m.local = p.cached || ignoresDatacenter
	return m
}

// authorizeRead asks an agent which permissions the token has.
type authorizeRead []permission

type authorization struct {
	Resource, Segment, Access string
	Allow                     bool
}

func (r authorizeRead) encode() message {
	return message{method: "POST", path: "/v1/internal/acl/authorize", cached: true, local: true,
		body: marshal(r.answers(func(...permission) bool { return false }))}
}

func (r authorizeRead) apply(s *step) response { return ok(r.answers(s.access.allows)) }

func (r authorizeRead) answers(allows func(...permission) bool) (all []authorization) {
	for _, p := range r {
		level := p.Level.String()
		if p.Tree {
			level = "write-prefix"
		}
		all = append(all, authorization{p.Resource, p.Name, level, allows(p)})
	}
	return all
}
