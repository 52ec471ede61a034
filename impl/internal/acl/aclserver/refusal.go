package aclserver

import (
	"context"
	"errors"
	"time"

	"tribune/impl/api"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/acl/aclcache"
	"tribune/impl/internal/acl/aclstate"
	"tribune/impl/internal/acl/agenttoken"
	"tribune/impl/internal/acl/authz"
	"tribune/impl/internal/request"
)

// While the primary datacenter refuses the replication token, nothing revokes a secondary's copies of global tokens. So its
// servers then ask the primary about those tokens. Each server checks the replication token for itself: only the leader
// sees replication fail, but the others serve stale reads and their own endpoints.

const (
	// tokenCheckInterval is the time between two checks of the replication token. It exceeds the longest pause between
	// two attempts of the replicator.
	tokenCheckInterval = 10 * time.Second
	// tokenCheckTimeout bounds one check, which takes up to two requests.
	tokenCheckTimeout = 2 * primaryTimeout
)

// errOtherPrimary counts as an outage of the primary datacenter.
var errOtherPrimary = errors.New("the copies of the tokens come from another cluster than the one that responds")

// WatchReplicationToken checks, until ctx ends, whether the primary datacenter refuses the replication token.
// It returns at once unless this server replicates tokens.
func (s *Service) WatchReplicationToken(ctx context.Context) {
	if !s.Secondary() || !s.config.TokenReplication {
		return
	}
	wasRefused := false
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(tokenCheckInterval):
		}
		isRefused, err := s.primaryRefusesReplication(ctx)
		switch {
		case aclcache.IsOutage(err): // the copies are all that this datacenter has
			s.distrustsCopies.Store(false)
		case err != nil: // a rate limit, which any client can cause, must not revive a token
		default:
			// After a repair the replicator needs until the next check to delete what was revoked meanwhile.
			s.distrustsCopies.Store(isRefused || wasRefused)
			if isRefused && !wasRefused {
				s.config.Logger.Warn("the primary datacenter refuses the replication token, so this server asks it about " +
					"each global token; set a replication token with acl:write")
			}
			wasRefused = isRefused
		}
	}
}

// primaryRefusesReplication reports whether the cluster from which the copies come refuses the replication token.
func (s *Service) primaryRefusesReplication(ctx context.Context) (bool, error) {
	if !s.replicatesTokens() {
		return false, nil // Resolve already ignores the copies
	}
	ctx, cancel := context.WithTimeout(ctx, tokenCheckTimeout)
	defer cancel()
	if isAccepted, err := s.mayReplicateTokens(ctx); isAccepted || err != nil {
		return false, err
	}
	// Empty servers that replace a lost primary know no token until they are restored, but have revoked none.
	// Their anonymous token has another creation time.
	original, err := s.fetchFromPrimary(ctx, "")
	if err != nil {
		return false, err
	}
	copied := aclstate.ByAccessor(s.config.State.Read(), api.ACLAnonymousID)
	if copied == nil || !copied.CreateTime.Equal(original.Token.CreateTime) {
		return false, errOtherPrimary
	}
	return true, nil
}

// mayReplicateTokens reports whether the replication token has the permission to copy tokens in the primary datacenter.
// Unlike fetchFromPrimary it accepts a token that is local there, as replication does.
func (s *Service) mayReplicateTokens(ctx context.Context) (bool, error) {
	resp, err := request.ACLResolve().Do(ctx, s.config.Servers, api.ACLResolveRequest{
		QueryOptions: api.QueryOptions{Datacenter: s.config.Primary, Token: s.config.Tokens.Get(agenttoken.Replication)},
	})
	if acl.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	permissions, err := acl.Compile(acl.Environment{Datacenter: s.config.Primary}, resp.ACLIdentity)
	if err != nil {
		return false, err
	}
	return authz.SecretsVisible(permissions), nil
}

// resolveDistrusted resolves a global token at the primary datacenter, although this one has a copy with the given permissions.
// In an outage the copy applies whatever the down policy, as it does while replication works.
func (s *Service) resolveDistrusted(ctx context.Context, secret string, copied *aclstate.Token,
	permissions *acl.Authorizer) (Principal, error) {
	ctx, cancel := context.WithTimeout(ctx, primaryTimeout)
	defer cancel()
	p, err := s.resolveThroughCache(ctx, secret)
	isFallback := err == nil && p.Fetched == nil // the down policy has decided
	if isFallback || aclcache.IsOutage(err) {
		return copiedPrincipal(copied, permissions, p.Recheck)
	}
	return p, err
}
