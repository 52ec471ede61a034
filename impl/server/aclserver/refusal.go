package aclserver

import (
	"context"
	"errors"
	"time"

	"tribune/impl/acl"
	"tribune/impl/acl/agenttoken"
	"tribune/impl/api"
	"tribune/impl/client/aclcache"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/authz"
	"tribune/impl/request"
)

// While the primary datacenter refuses the replication token, nothing revokes a secondary's copies of global tokens. So its
// servers then ask the primary about those tokens. Only the leader sees replication fail, but the others serve stale reads
// and their own endpoints. So each server checks its own replication token, and asks the leader about the one in use.

const (
	// tokenCheckInterval is the time between two checks of the replication token. It exceeds the longest pause between
	// two attempts of the replicator.
	tokenCheckInterval = 10 * time.Second
	// tokenCheckTimeout bounds each request of a check.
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
	var wasRefused, isDistrusted bool
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(tokenCheckInterval):
		}
		isRefused, err := s.primaryRefusesReplication(ctx)
		// A check that fails decides nothing. In particular a rate limit, which any client can cause, must not revive a token.
		if err == nil {
			if isRefused && !wasRefused {
				s.config.Logger.Warn("the primary datacenter refuses the replication token of this server or the leader, " +
					"or the leader has none, so this server asks the primary about each global token; " +
					"set a replication token with acl:write on every server")
			}
			// After a repair the replicator needs until the next check to delete what was revoked meanwhile.
			isDistrusted = isRefused || wasRefused
			wasRefused = isRefused
		}
		// In an outage the copies are all that this datacenter has.
		s.distrustsCopies.Store(isDistrusted && !aclcache.IsOutage(err))
		if !isDistrusted {
			s.originals.forget() // replication will make the copies newer
		}
	}
}

// primaryRefusesReplication reports whether the cluster from which the copies come responds, but would not let this
// server or the leader replicate.
func (s *Service) primaryRefusesReplication(ctx context.Context) (bool, error) {
	if !s.replicatesTokens() {
		return false, nil // Resolve already ignores the copies
	}
	isAccepted, err := s.mayReplicateTokens(ctx)
	if err != nil {
		return false, err
	}
	s.tokenRefused.Store(!isAccepted)
	if isAccepted && !s.leaderLacksToken(ctx) {
		return false, nil
	}
	// Empty servers that replace a lost primary know no token until they are restored, but have revoked none.
	// Their anonymous token has another creation time.
	ctx, cancel := context.WithTimeout(ctx, tokenCheckTimeout)
	defer cancel()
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

// leaderLacksToken reports whether the leader's replication token is missing or refused. If no leader responds, the
// last response holds.
func (s *Service) leaderLacksToken(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, tokenCheckTimeout)
	defer cancel()
	status, err := request.ACLReplication().Do(ctx, s.config.Servers, api.QueryOptions{})
	if err == nil {
		s.leaderLackedToken = status.LacksToken
	}
	return s.leaderLackedToken
}

// mayReplicateTokens reports whether the replication token has the permission to copy tokens in the primary datacenter.
// Unlike fetchFromPrimary it accepts a token that is local there, as replication does.
func (s *Service) mayReplicateTokens(ctx context.Context) (bool, error) {
	secret := s.config.Tokens.Get(agenttoken.Replication)
	if acl.CheckSecret(secret) != nil {
		return false, nil // the primary's error for a reserved word would look like an outage
	}
	ctx, cancel := context.WithTimeout(ctx, tokenCheckTimeout)
	defer cancel()
	resp, err := request.ACLResolve().Do(ctx, s.config.Servers, api.ACLResolveRequest{
		QueryOptions: api.QueryOptions{Datacenter: s.config.Primary, Token: secret},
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
