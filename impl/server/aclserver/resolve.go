package aclserver

import (
	"cmp"
	"context"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/client/aclcache"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/request"
	"tribune/impl/store"
)

// A Principal is a resolved token. If neither Stored nor Fetched is set, its permissions come from the
// configuration or, for an AnyServer request, from [Service.ResolveAnywhere].
type Principal struct {
	Permissions *acl.Authorizer
	Stored      *aclstate.Token  // in this server's state
	Fetched     *api.ACLIdentity // from the primary datacenter
	Recheck     time.Time        // when to resolve the token again even if the state is unchanged; zero means never
	// TokenState is the state in which the token appeared, if the request waited for its replication. The
	// request must continue with that state: an earlier one may lack the token's policies and roles.
	TokenState *store.Txn
}

// Resolve returns the principal of a secret in the state of tx. It adds to ws, which may be nil, the watch channels
// of the stored objects that the permissions depend on.
func (s *Service) Resolve(ctx context.Context, tx *store.Txn, ws store.WatchSet, secret string) (Principal, error) {
	if err := acl.CheckSecret(secret); err != nil {
		return Principal{}, err
	}
	switch token, permissions := aclstate.Resolve(tx, ws, s.env, secret); {
	case s.Secondary() && token == nil:
		return s.resolveAtPrimary(ctx, tx, ws, secret)
	case s.Secondary() && !token.Local && !s.replicatesTokens():
		p, err := s.resolveAtPrimary(ctx, tx, ws, secret)
		isFallback := err == nil && p.Fetched == nil // the primary is unavailable, and the token is not cached
		if isFallback && s.config.TokenReplication && s.config.DownPolicy.Extends() {
			return copiedPrincipal(token, permissions, p.Recheck)
		}
		return p, err
	case s.Secondary() && !token.Local && s.distrustsCopies.Load():
		return s.resolveDistrusted(ctx, secret, token, permissions)
	case token != nil:
		return storedPrincipal(token, permissions)
	case secret == "": // the leader has not created the anonymous token yet
		return Principal{Permissions: acl.New(s.env, api.ACLAnonymousID)}, nil
	}
	if index, err := aclstate.ResetIndex(tx); index == 0 {
		return Principal{}, cmp.Or(err, acl.ErrNotBootstrapped)
	}
	return Principal{}, acl.ErrNotFound
}

func storedPrincipal(token *aclstate.Token, permissions *acl.Authorizer) (Principal, error) {
	p := Principal{Permissions: permissions, Stored: token}
	if token.ExpirationTime != nil {
		if token.Expired(time.Now()) {
			return Principal{}, acl.ErrNotFound
		}
		p.Recheck = *token.ExpirationTime
	}
	return p, nil
}

// copiedPrincipal returns the principal of a global token's copy that replication no longer maintains, as after a
// restart that lost the replication token. Until recheck, the copy stands in for the cache, which the restart lost too.
func copiedPrincipal(token *aclstate.Token, permissions *acl.Authorizer, recheck time.Time) (Principal, error) {
	p, err := storedPrincipal(token, permissions)
	if p.Recheck.IsZero() || recheck.Before(p.Recheck) {
		p.Recheck = recheck
	}
	return p, err
}

// Authorize returns the permissions of a secret for a request that this server's agent handles itself. During
// an outage, the down policy decides, except that Allow applies only to a server without ACL data.
func (s *Service) Authorize(ctx context.Context, secret string) (*acl.Authorizer, error) {
	permissions, err := s.ResolveAnywhere(ctx, secret)
	if !aclcache.IsOutage(err) || ctx.Err() != nil {
		return permissions, err
	}
	tx := s.config.State.Read()
	knowsTokens := s.Secondary() || aclstate.Active(tx) // a secondary can ask the primary without a leader of its own
	if s.config.DownPolicy == aclcache.Allow && knowsTokens {
		local, err := s.Resolve(ctx, tx, nil, secret) // an old state is better than granting everything
		return local.Permissions, err
	}
	return s.config.DownPolicy.Fallback(s.env, secret), nil
}

// ResolveAnywhere resolves a secret whether or not this server leads. It treats the server's state as
// a cache: when the state lacks the token or is older than the TTL, it asks the leader. During an outage, a
// down policy that extends the cache keeps the permissions from an older state.
func (s *Service) ResolveAnywhere(ctx context.Context, secret string) (*acl.Authorizer, error) {
	fresh := s.config.Age() <= s.config.TTL
	local, err := s.Resolve(ctx, s.config.State.Read(), nil, secret)
	if err == nil && fresh || err != nil && !acl.IsNotFound(err) {
		return local.Permissions, err
	}
	extend := err == nil && s.config.DownPolicy.Extends()
	if extend && !s.config.HasLeader() {
		return local.Permissions, nil
	}
	resp, err := request.ACLResolve().Do(ctx, s.config.Servers, api.ACLResolveRequest{QueryOptions: api.QueryOptions{Token: secret}})
	switch {
	case err == nil:
		return acl.Compile(s.env, resp.ACLIdentity)
	case extend && aclcache.IsOutage(err) && ctx.Err() == nil:
		return local.Permissions, nil
	}
	return nil, err
}
