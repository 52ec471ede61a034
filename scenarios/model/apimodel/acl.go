package apimodel

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/model/aclmodel"
)

type policy struct {
	ID, Name, Description, Rules string
	Datacenters                  []string
	indexes

	rules aclmodel.Rules // the meaning of Rules
}

type link struct{ ID, Name string }

type grants struct {
	Policies          []link
	ServiceIdentities []serviceIdentity
	NodeIdentities    []nodeIdentity
	TemplatedPolicies []templatedPolicy
}

// scope is the datacenter to which a grant is limited, if any. It is an array so that grants are comparable.
type scope [1]string

type serviceIdentity struct {
	ServiceName string
	Datacenters scope `json:",omitzero"`
}

type nodeIdentity struct{ NodeName, Datacenter string }

type templatedPolicy struct {
	TemplateName      string
	TemplateVariables templateVariables `json:",omitzero"`
	Datacenters       scope             `json:",omitzero"`
}

type templateVariables struct {
	Name string `json:"name"`
}

type role struct {
	ID, Name, Description string
	grants
	indexes
}

type token struct {
	AccessorID, SecretID, Description string
	grants
	Roles                      []link
	Local                      bool
	CreateTime, ExpirationTime time.Time `json:",omitzero"`
	indexes
}

func (t token) expired(now time.Time) bool {
	return !t.ExpirationTime.IsZero() && !now.Before(t.ExpirationTime)
}

func (p policy) link() link { return link{p.ID, p.Name} }
func (r role) link() link   { return link{r.ID, r.Name} }

type linkable interface{ link() link }

// lookup finds an object by the link's ID or, if that is empty, by its name.
func lookup[T linkable](table map[string]T, l link) (T, bool) {
	for id, object := range table {
		if l.ID == "" && object.link().Name == l.Name {
			l.ID = id
		}
	}
	object, found := table[l.ID]
	return object, found
}

// resolveLinks fills in the missing ID or name of each link in a request, and removes duplicates.
func resolveLinks[T linkable](table map[string]T, kind string, links []link) ([]link, error) {
	var resolved []link
	for _, l := range links {
		switch object, found := lookup(table, l); {
		case found:
			resolved = append(resolved, object.link())
		case l.ID != "":
			return nil, apiError("No such ACL %s with ID %q", kind, l.ID)
		default:
			return nil, apiError("No such ACL %s with name %q", kind, l.Name)
		}
	}
	return distinct(resolved), nil
}

// currentLinks returns the links to objects that still exist, with their current names.
func currentLinks[T linkable](table map[string]T, links []link) []link {
	var current []link
	for _, l := range links {
		if object, found := table[l.ID]; found {
			current = append(current, object.link())
		}
	}
	return current
}

func distinct[T comparable](items []T) []T {
	var kept []T
	for _, item := range items {
		if !slices.Contains(kept, item) {
			kept = append(kept, item)
		}
	}
	return kept
}

func (s state) resolveGrants(g grants) (_ grants, err error) {
	g.ServiceIdentities, g.NodeIdentities = distinct(g.ServiceIdentities), distinct(g.NodeIdentities)
	g.TemplatedPolicies = distinct(g.TemplatedPolicies)
	g.Policies, err = resolveLinks(s.policies, "policy", g.Policies)
	return g, err
}

func (s state) viewToken(t token) token {
	t.Policies, t.Roles = currentLinks(s.policies, t.Policies), currentLinks(s.roles, t.Roles)
	return t
}

func (s state) viewRole(r role) role {
	r.Policies = currentLinks(s.policies, r.Policies)
	return r
}

// aclTarget identifies the object that a request creates or updates. Each such request has a unique Description, which
// its signature uses.
type aclTarget struct {
	kind string // "policy", "role" or "token"
	id   string // empty for a creation
	cas  uint64 // the ModifyIndex that an update requires; 0: unconditional
}

func aclSignature(verb, kind, subject string) string { return verb + " " + kind + " " + subject }

func (t aclTarget) message(body []byte) message {
	m := message{method: http.MethodPut, path: strings.TrimSuffix("/v1/acl/"+t.kind+"/"+t.id, "/"), body: body}
	if t.cas != 0 {
		m.query = params("cas", fmt.Sprint(t.cas))
	}
	return m
}

// stale reports whether the request has a cas index that differs from old.ModifyIndex, and returns the response for
// that case.
func (t aclTarget) stale(old indexes) (response, bool) {
	return fail(http.StatusBadRequest, "cas index %d is stale: the object was modified at index %d", t.cas,
		old.ModifyIndex), t.cas != 0 && t.cas != old.ModifyIndex
}

// validateNamed validates a write of a policy or a role. If it is refused, it returns the response and true.
func validateNamed[T linkable](table map[string]T, t aclTarget, name string, old indexes) (response, bool) {
	switch existing, taken := lookup(table, link{Name: name}); {
	case t.id != "" && old.CreateIndex == 0:
		return refuse("cannot find %s %s", t.kind, t.id), true
	case taken && existing.link().ID != t.id:
		return refuse("with Name %q already exists", name), true
	}
	return t.stale(old)
}

type policyWrite struct {
	aclTarget
	policy
}

func (w policyWrite) signature() string { return aclSignature("set", w.kind, w.Description) }
func (w policyWrite) encode() message   { return w.message(marshal(w.policy)) }

func (w policyWrite) apply(s *step) response {
	p, old := w.policy, s.policies[w.id]
	if resp, refused := validateNamed(s.policies, w.aclTarget, p.Name, old.indexes); refused {
		return resp
	}
	p.ID, p.indexes = cmp.Or(w.id, s.id), s.stamp(old.indexes)
	s.policies[p.ID] = p
	return ok(p)
}

type roleWrite struct {
	aclTarget
	role
}

func (w roleWrite) signature() string { return aclSignature("set", w.kind, w.Description) }
func (w roleWrite) encode() message   { return w.message(marshal(w.role)) }

func (w roleWrite) apply(s *step) response {
	r, old := w.role, s.roles[w.id]
	if resp, refused := validateNamed(s.roles, w.aclTarget, r.Name, old.indexes); refused {
		return resp
	}
	var err error
	if r.grants, err = s.resolveGrants(r.grants); err != nil {
		return refuse("%v", err)
	}
	r.ID, r.indexes = cmp.Or(w.id, s.id), s.stamp(old.indexes)
	s.roles[r.ID] = r
	return ok(r)
}

type tokenWrite struct {
	aclTarget
	token
	ExpirationTTL duration `json:",omitzero"`
}

func (w tokenWrite) signature() string { return aclSignature("set", w.kind, w.Description) }

// encode keeps the request in the model's datacenter if it may concern a local token.
func (w tokenWrite) encode() message {
	m := w.message(marshal(w))
	m.local = w.Local || w.id != ""
	return m
}

func (w tokenWrite) apply(s *step) response {
	if w.id == "" {
		return w.create(s)
	}
	t := w.token
	old, found := s.tokens[w.id]
	switch resp, stale := w.stale(old.indexes); {
	case w.ExpirationTTL != 0:
		return refuse("Cannot change expiration time of %s", w.id)
	case !found:
		return refuse("Cannot find token %q", w.id)
	case t.SecretID != "" && t.SecretID != old.SecretID:
		return refuse("Changing a token's SecretID is not permitted")
	case t.Local != old.Local:
		return refuse("Cannot toggle local mode of %s", w.id)
	case stale:
		return resp
	}
	t.AccessorID, t.SecretID, t.CreateTime, t.ExpirationTime = w.id, old.SecretID, old.CreateTime, old.ExpirationTime
	return s.putToken(t)
}

func (w tokenWrite) create(s *step) response {
	t := w.token
	t.AccessorID, t.SecretID, t.CreateTime = cmp.Or(t.AccessorID, s.id), cmp.Or(t.SecretID, s.secret), s.now
	if w.ExpirationTTL != 0 {
		t.ExpirationTime = s.now.Add(time.Duration(w.ExpirationTTL))
	}
	used := func(id string) bool {
		return len(rows(s.tokens, func(t token) bool { return t.AccessorID == id || t.SecretID == id })) > 0
	}
	switch {
	case w.ExpirationTTL != 0 && time.Duration(w.ExpirationTTL) < time.Minute:
		return refuse("ExpirationTime cannot be less than 1m0s in the future")
	case used(t.AccessorID):
		return refuse("Invalid Token: AccessorID is already in use")
	case used(t.SecretID) || w.SecretID != "" && w.SecretID == w.AccessorID:
		return refuse("Invalid Token: SecretID is already in use")
	}
	return s.putToken(t)
}

func (s *step) putToken(t token) response {
	var err error
	if t.grants, err = s.resolveGrants(t.grants); err != nil {
		return refuse("%v", err)
	}
	if t.Roles, err = resolveLinks(s.roles, "role", t.Roles); err != nil {
		return refuse("%v", err)
	}
	t.indexes = s.stamp(s.tokens[t.AccessorID].indexes)
	s.tokens[t.AccessorID] = t
	return ok(t)
}

func noToken() response { return fail(http.StatusForbidden, "ACL not found") }

type tokenClone struct {
	id          string
	Description string // if empty, the original token's description is kept
}

func (c tokenClone) signature() string { return aclSignature("clone", "token", c.id+c.Description) }

func (c tokenClone) encode() message {
	m := put("/v1/acl/token/"+c.id+"/clone", c)
	m.local = true // the token may be local
	return m
}

func (c tokenClone) apply(s *step) response {
	t, found := s.tokens[c.id]
	if !found || t.expired(s.now) {
		return noToken()
	}
	t = s.viewToken(t)
	t.AccessorID, t.SecretID, t.CreateTime, t.Description = s.id, s.secret, s.now, cmp.Or(c.Description, t.Description)
	return s.putToken(t)
}

type aclDelete struct{ kind, id string }

func (d aclDelete) signature() string { return aclSignature("delete", d.kind, d.id) }

func (d aclDelete) encode() message {
	return message{method: http.MethodDelete, path: "/v1/acl/" + d.kind + "/" + d.id, local: d.kind == "token"}
}

func (d aclDelete) apply(s *step) response {
	if d.kind == "token" && d.id == s.access.accessor {
		return refuse("Deletion of the request's authorization token is not permitted")
	}
	if d.kind == "policy" && remove(s, s.policies, d.id) || d.kind == "role" && remove(s, s.roles, d.id) ||
		d.kind == "token" && remove(s, s.tokens, d.id) {
		return ok(true)
	}
	return fail(http.StatusNotFound, "Cannot find %s to delete", d.kind)
}

// aclGet reads a policy or a role.
type aclGet struct {
	kind string
	link
}

func (g aclGet) encode() message {
	return get("/v1/acl/"+g.kind+"/"+cmp.Or(g.ID, "name/"+g.Name), nil)
}

func (g aclGet) apply(s *step) response {
	if p, found := lookup(s.policies, g.link); found && g.kind == "policy" {
		return ok(p).withIndex(0)
	}
	if r, found := lookup(s.roles, g.link); found && g.kind == "role" {
		return ok(s.viewRole(r)).withIndex(0)
	}
	return fail(http.StatusNotFound, "Requested %s does not exist", g.kind).withIndex(0)
}

// tokenGet reads a token by its accessor ID, or by its secret through /v1/acl/token/self.
type tokenGet struct {
	accessor, secret string
	expanded         bool
}

func (g tokenGet) encode() message {
	m := get("/v1/acl/token/"+cmp.Or(g.accessor, "self"), nil)
	m.token = g.secret
	if g.expanded {
		m.query = params("expanded", "true")
		m.ignored = []string{"ExpandedPolicies", "ExpandedRoles", "AgentACLDefaultPolicy", "AgentACLDownPolicy",
			"ResolvedByAgent"}
	}
	return m
}

func (g tokenGet) apply(s *step) response {
	for _, t := range s.tokens {
		if (t.AccessorID == g.accessor || t.SecretID == g.secret) && !t.expired(s.now) {
			t.SecretID = s.access.redact(t.SecretID)
			return ok(s.viewToken(t)).withIndex(0)
		}
	}
	return noToken()
}

// aclList lists the objects of a kind. At most one of the filters is set.
type aclList struct {
	collection            string // "policies", "roles" or "tokens"
	policy, role, service string
}

func (l aclList) encode() message {
	m := get("/v1/acl/"+l.collection, params("policy", l.policy, "role", l.role, "servicename", l.service))
	m.shared = true
	return m
}

func (l aclList) apply(s *step) response {
	linksTo := func(links []link, id string) bool {
		return id == "" || slices.ContainsFunc(links, func(l link) bool { return l.ID == id })
	}
	switch l.collection {
	case "policies":
		found := byName(rows(s.policies, keepAll))
		for i := range found {
			found[i].Rules = ""
		}
		return ok(found).withIndex(0)
	case "roles":
		found := byName(rows(s.roles, func(r role) bool { return linksTo(r.Policies, l.policy) }))
		for i, r := range found {
			found[i] = s.viewRole(r)
		}
		return ok(found).withIndex(0)
	}
	found := rows(s.tokens, func(t token) bool {
		return !t.expired(s.now) && linksTo(t.Policies, l.policy) && linksTo(t.Roles, l.role) &&
			(l.service == "" || t.standsFor(l.service))
	})
	for i, t := range found {
		t.SecretID = s.access.redact(t.SecretID)
		found[i] = s.viewToken(t)
	}
	return ok(found).withIndex(0)
}

// standsFor reports whether the grants have the identity of a service, or the templated policy that equals it.
func (g grants) standsFor(service string) bool {
	return slices.ContainsFunc(g.ServiceIdentities, func(i serviceIdentity) bool { return i.ServiceName == service }) ||
		slices.ContainsFunc(g.TemplatedPolicies, func(p templatedPolicy) bool {
			return p.TemplateName == aclmodel.ServiceTemplate && p.TemplateVariables.Name == service
		})
}

func byName[T linkable](objects []T) []T {
	slices.SortFunc(objects, func(a, b T) int { return strings.Compare(a.link().Name, b.link().Name) })
	return objects
}
