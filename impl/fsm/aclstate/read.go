package aclstate

import (
	"iter"
	"slices"
	"strings"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/store"
)

// Tokens lists the tokens that match r and have not expired.
func Tokens(tx *store.Txn, r api.ACLRequest, now time.Time) []api.ACLToken {
	var found []api.ACLToken
	for t := range tokens.candidates(tx, r.ID, "") {
		if t.Expired(now) || t.Local && r.Relayed {
			continue
		}
		if linksTo(t.Policies, r.PolicyID) && linksTo(t.Roles, r.RoleID) &&
			matchesService(t.ACLGrants, r.ServiceName) && (r.AuthMethod == "" || names.Equal(r.AuthMethod, t.AuthMethod)) {
			found = append(found, t.view(tx))
		}
	}
	return found
}

// Policies lists the policies that match r.
func Policies(tx *store.Txn, r api.ACLRequest) []api.ACLPolicy {
	var found []api.ACLPolicy
	for p := range policies.candidates(tx, r.ID, r.Name) {
		found = append(found, p.ACLPolicy)
	}
	slices.SortStableFunc(found, func(a, b api.ACLPolicy) int { return strings.Compare(a.Name, b.Name) })
	return found
}

// Roles lists the roles that match r.
func Roles(tx *store.Txn, r api.ACLRequest) []api.ACLRole {
	var found []api.ACLRole
	for role := range roles.candidates(tx, r.ID, r.Name) {
		if linksTo(role.Policies, r.PolicyID) {
			found = append(found, role.view(tx))
		}
	}
	slices.SortStableFunc(found, func(a, b api.ACLRole) int { return strings.Compare(a.Name, b.Name) })
	return found
}

// Expired returns the accessor IDs of at most limit expired tokens. If localOnly is set, it skips global tokens.
func Expired(tx *store.Txn, now time.Time, localOnly bool, limit int) []string {
	var accessors []string
	for t := range tokens.scan(tx, "expiry") {
		if !t.Expired(now) || len(accessors) == limit {
			break
		}
		if t.Local || !localOnly {
			accessors = append(accessors, t.AccessorID)
		}
	}
	return accessors
}

// lookup returns the row with the ID or, if that is empty, with the name.
func (t table[Row]) lookup(tx *store.Txn, id, name string) *Row {
	if id != "" {
		return t.get(tx, id)
	}
	return t.find(tx, nil, "name", name)
}

// candidates iterates over the row with the ID or name, or over all rows if both are empty.
func (t table[Row]) candidates(tx *store.Txn, id, name string) iter.Seq[*Row] {
	if id == "" && name == "" {
		return t.scan(tx, "id")
	}
	return func(yield func(*Row) bool) {
		if row := t.lookup(tx, id, name); row != nil {
			yield(row)
		}
	}
}

// linksTo reports whether id is empty or the target of a link.
func linksTo(links []api.ACLLink, id string) bool {
	return id == "" || slices.ContainsFunc(links, func(l api.ACLLink) bool { return strings.EqualFold(l.ID, id) })
}

// matchesService reports whether service is empty or g has a service identity or service template for it.
func matchesService(g api.ACLGrants, service string) bool {
	return service == "" ||
		slices.ContainsFunc(g.ServiceIdentities, func(s api.ACLServiceIdentity) bool { return s.ServiceName == service }) ||
		slices.ContainsFunc(g.TemplatedPolicies, func(p api.ACLTemplatedPolicy) bool {
			return p.TemplateName == acl.ServiceTemplate && acl.Argument(p) == service
		})
}

// linkable is a row that links refer to.
type linkable interface{ link() api.ACLLink }

func (p policyRow) link() api.ACLLink { return api.ACLLink{ID: p.ID, Name: p.Name} }
func (r roleRow) link() api.ACLLink   { return api.ACLLink{ID: r.ID, Name: r.Name} }

// currentLinks returns links with the current names of their targets, without the deleted ones.
func currentLinks[Row linkable](tx *store.Txn, t table[Row], links []api.ACLLink) []api.ACLLink {
	var current []api.ACLLink
	for _, l := range links {
		if row := t.get(tx, l.ID); row != nil {
			current = append(current, (*row).link())
		}
	}
	return current
}

// view returns a copy of the token with its current links.
func (t *Token) view(tx *store.Txn) api.ACLToken {
	v := t.ACLToken
	v.Policies = currentLinks(tx, policies, v.Policies)
	v.Roles = currentLinks(tx, roles, v.Roles)
	return v
}

// view returns a copy of the role with its current links.
func (r roleRow) view(tx *store.Txn) api.ACLRole {
	v := r.ACLRole
	v.Policies = currentLinks(tx, policies, v.Policies)
	return v
}
