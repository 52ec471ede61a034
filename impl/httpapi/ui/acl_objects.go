package ui

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
)

// This file reads and writes policies, roles and tokens, so that one form serves all three.

// aclKind is a kind of ACL object that the UI can change, as the API's paths name it.
type aclKind string

const (
	policyKind aclKind = "policy"
	roleKind   aclKind = "role"
	tokenKind  aclKind = "token"
)

// Plural returns the name of the kind's list, in the paths of both the API and the UI.
func (k aclKind) Plural() string {
	if k == policyKind {
		return "policies"
	}
	return string(k) + "s"
}

func (k aclKind) apiPath(id string) string { return "/v1/acl/" + string(k) + "/" + url.PathEscape(id) }

func (k aclKind) newObject() aclObject {
	switch k {
	case policyKind:
		return &policyObject{}
	case roleKind:
		return &roleObject{}
	}
	return &tokenObject{}
}

func isBuiltin(id string) bool { return strings.HasPrefix(id, acl.ReservedPrefix) }

// aclFields is what forms show of an ACL object. Each kind uses only some fields, and a secret is not among them.
type aclFields struct {
	ID          string // of a token, the accessor ID
	Index       uint64 // ModifyIndex
	Name        string
	Description string
	Rules       string
	Datacenters []string
	api.ACLGrants
	Roles []api.ACLLink
	Local bool
}

// label returns the text by which people know the object.
func (f aclFields) label() string { return cmp.Or(f.Name, f.Description, f.ID) }

// An aclObject is a policy, role or token in the API's format.
type aclObject interface {
	fields() aclFields
	// edit sets the fields that a form can change, and keeps all others.
	edit(aclFields)
}

type policyObject struct{ api.ACLPolicy }

func (p *policyObject) fields() aclFields {
	return aclFields{
		ID: p.ID, Index: p.ModifyIndex, Name: p.Name, Description: p.Description,
		Rules: p.Rules, Datacenters: p.Datacenters,
	}
}

func (p *policyObject) edit(f aclFields) {
	p.Name = f.Name
	p.Description = editedText(p.Description, f.Description)
	p.Rules = editedText(p.Rules, f.Rules)
}

type roleObject struct{ api.ACLRole }

func (r *roleObject) fields() aclFields {
	return aclFields{ID: r.ID, Index: r.ModifyIndex, Name: r.Name, Description: r.Description, ACLGrants: r.ACLGrants}
}

func (r *roleObject) edit(f aclFields) {
	r.Name = f.Name
	r.Description = editedText(r.Description, f.Description)
	editGrants(&r.ACLGrants, f.ACLGrants)
}

type tokenObject struct {
	api.ACLToken
	ExpirationTTL string `json:",omitempty"` // only for a new token
}

func (t *tokenObject) fields() aclFields {
	return aclFields{
		ID: t.AccessorID, Index: t.ModifyIndex, Description: t.Description,
		ACLGrants: t.ACLGrants, Roles: t.Roles, Local: t.Local,
	}
}

func (t *tokenObject) edit(f aclFields) {
	t.Description = editedText(t.Description, f.Description)
	editGrants(&t.ACLGrants, f.ACLGrants)
	t.Roles = inStoredOrder(f.Roles, t.Roles)
}

// editGrants sets the grants that a form can change, which are all but the templated policies.
func editGrants(g *api.ACLGrants, edited api.ACLGrants) {
	g.Policies = inStoredOrder(edited.Policies, g.Policies)
	g.ServiceIdentities = edited.ServiceIdentities
	g.NodeIdentities = edited.NodeIdentities
}

// inStoredOrder returns the chosen links in the order of the stored ones, and then the new ones. Checkboxes have no order.
func inStoredOrder(chosen, stored []api.ACLLink) []api.ACLLink {
	position := func(l api.ACLLink) int {
		if i := slices.IndexFunc(stored, func(s api.ACLLink) bool { return s.ID == l.ID }); i >= 0 {
			return i
		}
		return len(stored)
	}
	return slices.SortedStableFunc(slices.Values(chosen), func(a, b api.ACLLink) int { return cmp.Compare(position(a), position(b)) })
}

// ownDatacenterOnly restricts a form to the agent's own datacenter. The API ignores ?dc in writes of ACL objects,
// so on the page of another datacenter, a local token would be created in the wrong one.
func ownDatacenterOnly(f pageFunc) pageFunc {
	return func(ctx context.Context, v *visit) (view, error) {
		if !v.Local() {
			return view{}, errorf(http.StatusBadRequest,
				"This agent changes policies, roles and tokens only through %s. Select that datacenter, or use an agent of %s.",
				v.Config.Datacenter, v.Datacenter)
		}
		return f(ctx, v)
	}
}

// readOriginal reads an object in the datacenter that owns it. A replica may be outdated, and its ModifyIndex
// comes from another raft log.
func (k aclKind) readOriginal(ctx context.Context, v *visit, id string) (aclObject, error) {
	object := k.newObject()
	if err := v.get(ctx, k.apiPath(id), nil, object); err != nil {
		return nil, err
	}
	if object.fields().Local {
		return object, nil
	}
	primary, err := v.primary(ctx)
	if err != nil {
		return nil, err
	}
	if primary.datacenter == v.api.datacenter {
		return object, nil
	}
	original := k.newObject()
	_, err = primary.do(ctx, call{method: http.MethodGet, path: k.apiPath(id)}, original)
	return original, err
}

// primary returns a client for the primary datacenter, which owns all ACL objects except local tokens.
func (v *visit) primary(ctx context.Context) (client, error) {
	var replication api.ACLReplicationStatus
	err := v.get(ctx, "/v1/acl/replication", nil, &replication)
	primary := v.api
	primary.datacenter = cmp.Or(replication.SourceDatacenter, primary.datacenter) // the primary has no source
	return primary, err
}

// isDeleted reports whether a new token is known to be gone. It asks the owner, since a replica may not have the token yet.
func (v *visit) isDeleted(ctx context.Context, t api.ACLToken) bool {
	owner := v.api
	if !t.Local {
		var err error
		if owner, err = v.primary(ctx); err != nil {
			return false
		}
	}
	_, err := owner.do(ctx, call{method: http.MethodGet, path: tokenKind.apiPath(t.AccessorID)}, nil)
	return isMissing(err)
}

// write creates an object, or replaces one that was read, provided that it still has its ModifyIndex.
// It fills in the fields that the servers choose.
func (k aclKind) write(ctx context.Context, v *visit, object aclObject) error {
	body, err := json.Marshal(object)
	if err != nil {
		return err
	}
	c := call{method: http.MethodPut, path: "/v1/acl/" + string(k), body: body}
	if f := object.fields(); f.Index != 0 {
		c.path = k.apiPath(f.ID)
		c = c.with("cas", strconv.FormatUint(f.Index, 10))
	}
	_, err = v.api.do(ctx, c, object)
	return err
}

// indexStale reports whether err is the API's refusal to replace an object that has changed.
func indexStale(err error) bool {
	return statusOf(err) == http.StatusBadRequest && strings.Contains(err.Error(), "is stale")
}

// isMissing reports whether err says that an object does not exist. For a token, the status is that of a denial.
func isMissing(err error) bool {
	return statusOf(err) == http.StatusNotFound || err != nil && strings.Contains(err.Error(), acl.ErrNoSuchToken.Error())
}

// accessorInUse reports whether err is the API's refusal to create a token that exists.
func accessorInUse(err error) bool {
	return err != nil && strings.HasSuffix(err.Error(), "AccessorID is already in use")
}
