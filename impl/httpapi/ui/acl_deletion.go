package ui

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"tribune/impl/api"
	"tribune/impl/api/names"
)

// aclDeletion describes what deleting a policy, role or token would affect.
type aclDeletion struct {
	confirmation
	Kind   aclKind
	Object aclFields
	Own    bool // the visitor's token is the object, or uses it

	// The users of a policy or role.
	Roles        users
	Tokens       users // includes those that have the policy through a role
	BindingRules users
}

// UserCount returns the number of roles, tokens and binding rules that use the object.
func (d aclDeletion) UserCount() int { return d.Roles.Count + d.Tokens.Count + d.BindingRules.Count }

// users counts the users of a policy or role, and links to the first few.
type users struct {
	Count int
	First []link
	Rest  string // URL of a list that leads to the others
}

func (u *users) add(label, url string) {
	const maxLinks = 20
	u.Count++
	if len(u.First) < maxLinks {
		u.First = append(u.First, link{Text: clip(120, label), URL: url})
	}
}

// deletion describes the deletion of the object in the URL.
func (k aclKind) deletion(ctx context.Context, v *visit) (aclDeletion, error) {
	d := aclDeletion{Kind: k}
	object := k.newObject()
	if err := v.get(ctx, k.apiPath(v.pathValue("id")), nil, object); err != nil {
		return d, err
	}
	d.Object = object.fields()
	d.Roles.Rest = v.Link("acls", "roles") + "?filter=" + d.Object.ID
	d.Tokens.Rest = v.Link("acls", "tokens") + "?filter=" + d.Object.ID
	d.BindingRules.Rest = v.Link("acls", "auth-methods")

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
	d.confirmation = v.confirmation(
		fact{strconv.FormatUint(d.Object.Index, 10), "The " + string(k) + " was edited."},
		fact{number(d.UserCount()), "The number of its users has changed from OLD to NEW."},
		fact{strconv.FormatBool(d.Own), "Whether the deletion affects your own token has changed."},
	)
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

	err := v.get(ctx, "/v1/acl/roles", nil, eachItem(func(r api.ACLRole) {
		if slices.ContainsFunc(r.Policies, isAffected) {
			affected[r.ID] = true
			d.Roles.add(r.Name, v.Link("acls", "roles", r.ID))
		}
	}))
	if err != nil {
		return err
	}

	return v.get(ctx, "/v1/acl/tokens", nil, eachItem(func(t tokenObject) {
		if !slices.ContainsFunc(slices.Concat(t.Policies, t.Roles), isAffected) {
			return
		}
		d.Tokens.add(t.fields().label(), v.Link("acls", "tokens", t.AccessorID))
		if t.AccessorID == ownAccessor {
			d.Own = true
		}
	}))
}

// findBindingRules finds the binding rules that name the policy or role. A name with variables is known only
// at a login.
func (d *aclDeletion) findBindingRules(ctx context.Context, v *visit) error {
	return v.get(ctx, "/v1/acl/binding-rules", nil, eachItem(func(r api.ACLBindingRule) {
		if aclKind(r.BindType) == d.Kind && names.Equal(r.BindName, d.Object.Name) {
			d.BindingRules.add("of the auth method "+r.AuthMethod, v.Link("acls", "auth-methods", r.AuthMethod))
		}
	}))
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
