package aclstate

import (
	"cmp"
	"strings"
	"sync"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/store"
)

// BySecret returns the token with a secret, expired or not, or nil. The empty secret stands for the
// anonymous token. It watches the result in ws, which may be nil.
func BySecret(tx *store.Txn, ws store.WatchSet, secret string) *Token {
	return tokens.find(tx, ws, "secret", cmp.Or(secret, api.ACLAnonymousSecret))
}

// ByAccessor returns the token with an accessor ID, expired or not, or nil.
func ByAccessor(tx *store.Txn, accessor string) *Token { return tokens.get(tx, accessor) }

// Resolve combines BySecret and Token.Authorizer. It returns nil for an unknown secret.
//
// If ws is nil and tx is read-only, the result for a known secret is memoized. The memo is attached to the row
// of the change index, which every ACL write replaces, so a transaction never sees the permissions of another state.
func Resolve(tx *store.Txn, ws store.WatchSet, env acl.Environment, secret string) (*Token, *acl.Authorizer) {
	if ws != nil {
		return resolve(tx, ws, env, secret)
	}
	memo, err := store.Derive(tx, changeIndex, func() (*sync.Map, error) { return new(sync.Map), nil })
	if err != nil {
		return resolve(tx, nil, env, secret)
	}
	key := memoKey{env, secret}
	if found, ok := memo.Load(key); ok {
		r := found.(resolution)
		return r.token, r.permissions
	}
	token, permissions := resolve(tx, nil, env, secret)
	if token != nil { // unknown secrets would let anyone grow the memo
		key.secret = strings.Clone(secret) // it may be part of a long header
		memo.Store(key, resolution{token, permissions})
	}
	return token, permissions
}

type memoKey struct {
	env    acl.Environment
	secret string
}

type resolution struct {
	token       *Token
	permissions *acl.Authorizer
}

func resolve(tx *store.Txn, ws store.WatchSet, env acl.Environment, secret string) (*Token, *acl.Authorizer) {
	token := BySecret(tx, ws, secret)
	if token == nil {
		return nil, nil
	}
	return token, token.Authorizer(tx, ws, env)
}

// Authorizer returns the token's permissions in the state of tx, and watches the roles and policies that
// they depend on. Links to deleted objects grant nothing.
func (t *Token) Authorizer(tx *store.Txn, ws store.WatchSet, env acl.Environment) *acl.Authorizer {
	a := acl.New(env, t.AccessorID)
	a.Add(t.ModifyIndex, t.implicit...)
	t.walk(tx, ws,
		func(r *roleRow) { a.Add(r.ModifyIndex, r.implicit...) },
		func(p *policyRow) { a.Add(p.ModifyIndex, acl.Grant{Rules: p.rulesFor(tx), Datacenters: p.Datacenters}) })
	return a
}

// Identity returns the token with everything that another agent needs to compute its permissions.
func (t *Token) Identity(tx *store.Txn) api.ACLIdentity {
	id := api.ACLIdentity{Token: t.view(tx)}
	seen := map[*policyRow]bool{}
	t.walk(tx, nil,
		func(r *roleRow) { id.Roles = append(id.Roles, r.view(tx)) },
		func(p *policyRow) {
			if !seen[p] {
				seen[p] = true
				id.Policies = append(id.Policies, p.ACLPolicy)
			}
		})
	return id
}

// walk visits the token's policies, then each of its roles and that role's policies.
func (t *Token) walk(tx *store.Txn, ws store.WatchSet, role func(*roleRow), policy func(*policyRow)) {
	follow := func(links []api.ACLLink) {
		for _, link := range links {
			if p := policies.find(tx, ws, "id", link.ID); p != nil {
				policy(p)
			}
		}
	}
	follow(t.Policies)
	for _, link := range t.Roles {
		if r := roles.find(tx, ws, "id", link.ID); r != nil {
			role(r)
			follow(r.Policies)
		}
	}
}
