package aclstate

import (
	"cmp"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/store"
)

// Apply applies a command from Prepare at an index.
func Apply(tx *store.Txn, index uint64, r api.ACLApplyRequest) (resp api.ACLApplyResponse, err error) {
	set := r.Op == api.ACLCreate || r.Op == api.ACLUpdate
	switch {
	case r.ACLToken != nil && (set || r.Op == api.ACLClone):
		resp.Token, err = setToken(tx, index, r)
	case r.ACLToken != nil && r.Op == api.ACLDelete:
		err = deleteToken(tx, index, r.ACLToken.AccessorID)
	case r.Policy != nil && set:
		resp.Policy, err = setPolicy(tx, index, r)
	case r.Policy != nil && r.Op == api.ACLDelete:
		err = deletePolicy(tx, index, r.Policy.ID)
	case r.Role != nil && set:
		resp.Role, err = setRole(tx, index, r)
	case r.Role != nil && r.Op == api.ACLDelete:
		err = deleteRole(tx, index, r.Role.ID)
	default:
		err = invalid("invalid ACL operation %q", r.Op)
	}
	return resp, err
}

func setToken(tx *store.Txn, index uint64, r api.ACLApplyRequest) (*api.ACLToken, error) {
	t := *r.ACLToken
	var err error
	switch r.Op {
	case api.ACLUpdate:
		err = keepImmutable(&t, tokens.get(tx, t.AccessorID), r.CAS)
	case api.ACLClone:
		err = cmp.Or(cloneFrom(tx, &t, r.CloneOf), checkUnused(tx, t))
	default:
		err = checkUnused(tx, t)
	}
	if err != nil {
		return nil, err
	}
	if t.Policies, err = resolveLinks(tx, policies, "policy", t.Policies); err != nil {
		return nil, err
	}
	if t.Roles, err = resolveLinks(tx, roles, "role", t.Roles); err != nil {
		return nil, err
	}
	t.Hash = nil
	if err := putToken(tx, index, t); err != nil {
		return nil, err
	}
	return new(tokens.get(tx, t.AccessorID).ACLToken), nil
}

// checkUnused checks the IDs of a new token. Accessors are public, so none may equal a secret.
func checkUnused(tx *store.Txn, t api.ACLToken) error {
	used := func(id string) bool { return ByAccessor(tx, id) != nil || BySecret(tx, nil, id) != nil }
	switch {
	case used(t.AccessorID):
		return invalid("Invalid Token: AccessorID is already in use")
	case used(t.SecretID) || strings.EqualFold(t.SecretID, t.AccessorID):
		return invalid("Invalid Token: SecretID is already in use")
	}
	return nil
}

// keepImmutable copies the immutable fields from old to t. It returns an error if old is nil, if the update
// changes one of them other than CreateTime, or if the CAS index is stale.
func keepImmutable(t *api.ACLToken, old *Token, cas uint64) error {
	switch {
	case old == nil:
		return invalid("Cannot find token %q", t.AccessorID)
	case t.SecretID != "" && t.SecretID != old.SecretID:
		return invalid("Changing a token's SecretID is not permitted")
	case t.Local != old.Local:
		return invalid("Cannot toggle local mode of %s", t.AccessorID)
	case t.AuthMethod != "" && t.AuthMethod != old.AuthMethod:
		return invalid("Cannot change AuthMethod of %s", t.AccessorID)
	case t.ExpirationTime != nil && (old.ExpirationTime == nil || !t.ExpirationTime.Equal(*old.ExpirationTime)):
		return invalid("Cannot change expiration time of %s", t.AccessorID)
	}
	t.AccessorID, t.SecretID, t.AuthMethod = old.AccessorID, old.SecretID, old.AuthMethod
	t.CreateTime, t.ExpirationTime = old.CreateTime, old.ExpirationTime
	return checkCAS(cas, old.RaftIndex)
}

// cloneFrom makes t a clone of the token with the given accessor.
func cloneFrom(tx *store.Txn, t *api.ACLToken, accessor string) error {
	row := tokens.get(tx, accessor)
	switch {
	case row == nil || row.Expired(t.CreateTime):
		return acl.ErrNoSuchToken
	case row.AuthMethod != "":
		return invalid("Cannot clone a token created from an auth method")
	}
	from := row.view(tx)
	t.Description = cmp.Or(t.Description, from.Description)
	t.ACLGrants, t.Roles, t.Local, t.ExpirationTime = from.ACLGrants, from.Roles, from.Local, from.ExpirationTime
	return nil
}

func checkCAS(cas uint64, current api.RaftIndex) error {
	if cas != 0 && cas != current.ModifyIndex {
		return fault.New(fault.Invalid, "cas index %d is stale: the object was modified at index %d", cas, current.ModifyIndex)
	}
	return nil
}

// resolveLinks completes links that have only an ID or a name, and drops duplicates.
func resolveLinks[Row linkable](tx *store.Txn, t table[Row], kind string, links []api.ACLLink) ([]api.ACLLink, error) {
	var resolved []api.ACLLink
	for _, l := range links {
		switch row := t.lookup(tx, l.ID, l.Name); {
		case row != nil:
			resolved = append(resolved, (*row).link())
		case l.ID != "":
			return nil, invalid("No such ACL %s with ID %q", kind, l.ID)
		default:
			return nil, invalid("No such ACL %s with name %q", kind, l.Name)
		}
	}
	return distinct(resolved), nil
}

func deleteToken(tx *store.Txn, index uint64, accessor string) error {
	switch {
	case accessor == api.ACLAnonymousID:
		return invalid("Delete operation not permitted on the anonymous token")
	case tokens.get(tx, accessor) == nil:
		return fault.New(fault.NotFound, "Cannot find token to delete")
	}
	return tokens.remove(tx, index, accessor)
}

func isBuiltin(id string) bool { return strings.HasPrefix(id, acl.ReservedPrefix) }

func setPolicy(tx *store.Txn, index uint64, r api.ACLApplyRequest) (*api.ACLPolicy, error) {
	p := *r.Policy
	old := policies.get(tx, p.ID)
	switch sameName := policies.lookup(tx, "", p.Name); {
	case old == nil && r.Op == api.ACLUpdate:
		return nil, invalid("cannot find policy %s", p.ID)
	case sameName != nil && sameName != old:
		return nil, invalid("Invalid Policy: A Policy with Name %q already exists", p.Name)
	case old == nil:
	case isBuiltin(p.ID) && p.Rules != old.Rules:
		return nil, invalid("Changing the Rules for the builtin %s policy is not permitted", old.Name)
	case isBuiltin(p.ID) && len(p.Datacenters) > 0:
		return nil, invalid("Changing the Datacenters of the builtin %s policy is not permitted", old.Name)
	default:
		p.ID = old.ID
		if err := checkCAS(r.CAS, old.RaftIndex); err != nil {
			return nil, err
		}
	}
	p.Hash = nil
	if err := putPolicy(tx, index, p); err != nil {
		return nil, err
	}
	return new(policies.get(tx, p.ID).ACLPolicy), nil
}

func deletePolicy(tx *store.Txn, index uint64, id string) error {
	switch old := policies.get(tx, id); {
	case old == nil:
		return fault.New(fault.NotFound, "Cannot find policy to delete")
	case isBuiltin(id):
		return invalid("Delete operation not permitted on the builtin %s policy", old.Name)
	}
	return policies.remove(tx, index, id)
}

func setRole(tx *store.Txn, index uint64, r api.ACLApplyRequest) (*api.ACLRole, error) {
	role := *r.Role
	old := roles.get(tx, role.ID)
	switch sameName := roles.lookup(tx, "", role.Name); {
	case old == nil && r.Op == api.ACLUpdate:
		return nil, invalid("cannot find role %s", role.ID)
	case sameName != nil && sameName != old:
		return nil, invalid("Invalid Role: A Role with Name %q already exists", role.Name)
	case old != nil:
		role.ID = old.ID
		if err := checkCAS(r.CAS, old.RaftIndex); err != nil {
			return nil, err
		}
	}
	var err error
	if role.Policies, err = resolveLinks(tx, policies, "policy", role.Policies); err != nil {
		return nil, err
	}
	role.Hash = nil
	if err := putRole(tx, index, role); err != nil {
		return nil, err
	}
	return new(roles.get(tx, role.ID).ACLRole), nil
}

func deleteRole(tx *store.Txn, index uint64, id string) error {
	if roles.get(tx, id) == nil {
		return fault.New(fault.NotFound, "Cannot find role to delete")
	}
	return roles.remove(tx, index, id)
}
