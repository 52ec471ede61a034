package aclstate

import (
	"errors"
	"slices"

	"tribune/impl/api"
	"tribune/impl/store"
)

// Batch is a command that only the leader issues: it stores built-in and replicated objects and the policies
// of initial tokens, and deletes expired tokens and objects that the primary datacenter has deleted. The fields
// are applied in declaration order: policies and roles are stored before tokens, and deleted after them.
type Batch struct {
	DeleteTokens   []string
	Policies       []api.ACLPolicy
	Roles          []api.ACLRole
	Tokens         []api.ACLToken
	DeleteRoles    []string
	DeletePolicies []string
}

// Len returns the number of changes.
func (b Batch) Len() int {
	return len(b.DeleteTokens) + len(b.Policies) + len(b.Roles) + len(b.Tokens) + len(b.DeleteRoles) + len(b.DeletePolicies)
}

// ApplyBatch applies the command at an index. It stops at a policy that it cannot parse, and
// keeps the changes before it.
func ApplyBatch(tx *store.Txn, index uint64, b Batch) error {
	if err := tokens.remove(tx, index, b.DeleteTokens...); err != nil {
		return err
	}
	// Unlike an object that a client creates, one of a batch may have existed before, and links to it may remain.
	if slices.ContainsFunc(b.Policies, func(p api.ACLPolicy) bool { return policies.get(tx, p.ID) == nil }) ||
		slices.ContainsFunc(b.Roles, func(r api.ACLRole) bool { return roles.get(tx, r.ID) == nil }) {
		if err := raise(tx, index, RoleList, TokenList); err != nil {
			return err
		}
	}
	for _, p := range b.Policies {
		if err := putPolicy(tx, index, p); err != nil {
			return err
		}
	}
	for _, r := range b.Roles {
		if err := putRole(tx, index, r); err != nil {
			return err
		}
	}
	for _, t := range b.Tokens {
		// The primary datacenter cannot know that a local token has the same secret. The replicated token
		// replaces the local one.
		if other := BySecret(tx, nil, t.SecretID); other != nil && other.AccessorID != t.AccessorID {
			if err := tokens.remove(tx, index, other.AccessorID); err != nil {
				return err
			}
		}
		if err := putToken(tx, index, t); err != nil {
			return err
		}
	}
	// A secondary datacenter that becomes the primary must not let anyone bootstrap.
	if slices.ContainsFunc(b.Tokens, func(t api.ACLToken) bool { return !isBuiltin(t.AccessorID) }) {
		if err := tx.SetIndex(bootstrapIndex, index); err != nil {
			return err
		}
	}
	return errors.Join(roles.remove(tx, index, b.DeleteRoles...), policies.remove(tx, index, b.DeletePolicies...))
}

// ReplicatedLists returns the lists on which the result of Changes depends.
func ReplicatedLists(r api.ACLChangesRequest) []List {
	if r.Tokens {
		return []List{PolicyList, RoleList, GlobalTokenList}
	}
	return []List{PolicyList, RoleList}
}

// Changes returns the hashes of all replicated objects, and the full objects that were modified after
// the index since. It includes global tokens only if withTokens is set, and never local ones.
func Changes(tx *store.Txn, since uint64, withTokens bool) api.ACLChangesResponse {
	var c api.ACLChangesResponse
	for p := range policies.scan(tx, "id") {
		addChange(&c.Policies, p.ID, p.Hash, &p.ACLPolicy, p.ModifyIndex > since)
	}
	for r := range roles.scan(tx, "id") {
		addChange(&c.Roles, r.ID, r.Hash, &r.ACLRole, r.ModifyIndex > since)
	}
	if !withTokens {
		return c
	}
	for t := range tokens.scan(tx, "id") {
		if !t.Local {
			addChange(&c.Tokens, t.AccessorID, t.Hash, &t.ACLToken, t.ModifyIndex > since)
		}
	}
	return c
}

func addChange[Object any](c *api.ACLChanges[Object], id string, hash []byte, o *Object, modified bool) {
	if c.Hashes == nil {
		c.Hashes = map[string][]byte{}
	}
	c.Hashes[id] = hash
	if modified {
		c.Modified = append(c.Modified, *o)
	}
}
