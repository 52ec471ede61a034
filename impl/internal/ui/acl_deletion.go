package ui

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"tribune/impl/api"
	"tribune/impl/internal/names"
)

// aclDeletion describes what deleting a policy, role or token would affect.
type aclDeletion struct {
	confirmation
	Kind   aclKind
	Object aclFields
	Own    bool // the visitor's token is the object, or uses it

	// The users of a policy or role.
	Roles        []link
	Tokens       []link // includes those that have the policy through a role
	BindingRules []link
}

// deletion describes the deletion of the object in the URL.
func (k aclKind) deletion(ctx context.Context, v *visit) (aclDeletion, error) {
	d := aclDeletion{Kind: k}
	object := k.newObject()
	if err := v.get(ctx, k.apiPath(v.pathValue("id")), nil, object); err != nil {
		return d, err
	}
	d.Object = object.fields()

	own, err := v.ownAccessor(ctx)
	if err != nil {
		return d, err
	}
	if k == tokenKind {
		d.Own = d.Object.ID == own
	} else {
		if err := d.findHolders(ctx, v, own); err != nil {
			return d, err
		}
		if err := d.findBindingRules(ctx, v); err != nil {
			return d, err
		}
	}
	users := len(d.Roles) + len(d.Tokens) + len(d.BindingRules)
	d.confirmation = v.confirmation(fmt.Sprintf("index %d, %d users, own %t", d.Object.Index, users, d.Own))
	return d, nil
}

// ownAccessor returns the accessor ID of the visitor's token.
func (v *visit) ownAccessor(ctx context.Context) (string, error) {
	own := api.ACLToken{AccessorID: api.ACLAnonymousID} // the request is denied if the visitor has no token
	err := ignoreDenied(v.get(ctx, "/v1/acl/token/self", nil, &own))
	return own.AccessorID, err
}

// findHolders finds the roles and tokens that have the policy or role.
func (d *aclDeletion) findHolders(ctx context.Context, v *visit, ownAccessor string) error {
	affected := map[string]bool{d.Object.ID: true} // IDs of the object, and of the roles that have it
	isAffected := func(l api.ACLLink) bool { return affected[l.ID] }

	var roles []api.ACLRole
	if err := v.get(ctx, "/v1/acl/roles", nil, &roles); err != nil {
		return err
	}
	for _, r := range roles {
		if slices.ContainsFunc(r.Policies, isAffected) {
			affected[r.ID] = true
			d.Roles = append(d.Roles, link{Text: r.Name, URL: v.Link("acls", "roles", r.ID)})
		}
	}

	var tokens []tokenObject
	if err := v.get(ctx, "/v1/acl/tokens", nil, &tokens); err != nil {
		return err
	}
	for _, t := range tokens {
		if !slices.ContainsFunc(slices.Concat(t.Policies, t.Roles), isAffected) {
			continue
		}
		d.Tokens = append(d.Tokens, link{Text: t.fields().label(), URL: v.Link("acls", "tokens", t.AccessorID)})
		if t.AccessorID == ownAccessor {
			d.Own = true
		}
	}
	return nil
}

// findBindingRules finds the binding rules that name the policy or role. A name with variables is known only
// at a login.
func (d *aclDeletion) findBindingRules(ctx context.Context, v *visit) error {
	var rules []api.ACLBindingRule
	if err := v.get(ctx, "/v1/acl/binding-rules", nil, &rules); err != nil {
		return err
	}
	for _, r := range rules {
		if aclKind(r.BindType) == d.Kind && names.Equal(r.BindName, d.Object.Name) {
			method := link{Text: "of the auth method " + r.AuthMethod, URL: v.Link("acls", "auth-methods", r.AuthMethod)}
			d.BindingRules = append(d.BindingRules, method)
		}
	}
	return nil
}

func (d aclDeletion) view() view {
	title := fmt.Sprintf("Delete the %s “%s”", d.Kind, d.Object.label())
	return view{template: "acl-deletion", Title: title, Static: true, Data: d, status: d.status()}
}

func (k aclKind) deletePage(ctx context.Context, v *visit) (view, error) {
	d, err := k.deletion(ctx, v)
	return d.view(), err
}

func (k aclKind) delete(ctx context.Context, v *visit) (view, error) {
	d, err := k.deletion(ctx, v)
	if err != nil || d.Outdated {
		return d.view(), err
	}
	_, err = v.api.do(ctx, call{method: http.MethodDelete, path: k.apiPath(d.Object.ID)}, nil)
	if d.Own { // the visitor may have lost the permission to read the list
		return redirect(v.Link("acls", "self")), err
	}
	return redirect(v.Link("acls", k.Plural())), err
}
