package aclserver

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"tribune/impl/acl"
	"tribune/impl/acl/agenttoken"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/client/aclcache"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/request"
	"tribune/impl/server/aclrepl"
	"tribune/impl/store"
)

const (
	// primaryTimeout bounds a request to the primary datacenter about a token that the replica lacks.
	primaryTimeout = 2 * time.Second
	// replicaWait bounds the wait for a change in the primary datacenter to be replicated.
	replicaWait = time.Second
)

var errNoLocalTokens = fault.New(fault.Internal, "Local tokens are disabled: they need acl.enable_token_replication, "+
	"a replication token, and a completed first replication")

// Secondary reports whether another datacenter owns the policies, roles and global tokens.
func (s *Service) Secondary() bool {
	c := &s.config
	return c.Enabled && c.Primary != "" && c.Primary != c.Datacenter
}

// CheckPrimary returns an error in a secondary datacenter, for requests that only the primary one handles.
func (s *Service) CheckPrimary() error {
	if s.Secondary() {
		return NotPrimary(s.config.Datacenter)
	}
	return nil
}

// NotPrimary returns the error of a datacenter that another one mistakes for the primary.
func NotPrimary(datacenter string) error {
	return fmt.Errorf("%s is not the primary datacenter: set the same primary_datacenter everywhere", datacenter)
}

func (s *Service) openReplication() {
	c := s.config
	s.cache = aclcache.New(aclcache.Config{
		Env: s.env, TTL: c.TTL, DownPolicy: c.DownPolicy, Fetch: s.fetchFromPrimary, MaxBytes: c.CacheSize,
	})
	s.originals.verdicts = map[string]verdict{}
	s.originals.cache = aclcache.New(aclcache.Config{
		Env: s.env, TTL: c.TTL, DownPolicy: aclcache.Deny, Fetch: s.fetchOriginal, MaxBytes: c.CacheSize,
	})
	s.replicator = aclrepl.New(aclrepl.Config{
		Primary: c.Primary, Tokens: c.TokenReplication, Secret: c.Tokens.Source(agenttoken.Replication),
		State: s.config.State, Commit: s.commitBatch, Logger: c.Logger,
		Fetch: func(ctx context.Context, r api.ACLChangesRequest) (api.ACLChangesResponse, error) {
			return request.ACLChanges().Do(ctx, s.config.Servers, r)
		},
	})
}

// replicatesTokens reports whether token replication is enabled and a replication token is set. Otherwise
// copies of global tokens are ignored while the primary responds, since nothing would revoke them.
func (s *Service) replicatesTokens() bool {
	return s.config.TokenReplication && s.config.Tokens.Get(agenttoken.Replication) != ""
}

// hasTokenReplica reports whether the state has usable copies of the global tokens.
func (s *Service) hasTokenReplica(tx *store.Txn) bool {
	return s.replicatesTokens() && aclstate.ByAccessor(tx, api.ACLAnonymousID) != nil
}

func (s *Service) fetchFromPrimary(ctx context.Context, secret string) (api.ACLIdentity, error) {
	resp, err := request.ACLResolve().Do(ctx, s.config.Servers, api.ACLResolveRequest{
		Global: true, QueryOptions: api.QueryOptions{Datacenter: s.config.Primary, Token: secret},
	})
	if err == nil && secret != "" && resp.Token.SecretID != secret {
		return api.ACLIdentity{}, acl.ErrNotFound // WithholdLocalToken found a local token and removed the secret
	}
	return resp.ACLIdentity, err
}

// resolveAtPrimary resolves a secret for which the state of tx has no usable token.
func (s *Service) resolveAtPrimary(ctx context.Context, tx *store.Txn, ws store.WatchSet,
	secret string) (Principal, error) {
	if s.hasTokenReplica(tx) {
		return s.awaitReplica(ctx, ws, secret)
	}
	return resolveThrough(ctx, s.cache, secret)
}

// resolveThrough returns the principal of a secret from a cache of the primary datacenter's responses.
func resolveThrough(ctx context.Context, cache *aclcache.Cache, secret string) (Principal, error) {
	r, err := cache.Resolve(ctx, secret)
	ttl := time.Until(r.Expires)
	if r.Identity != nil && r.Identity.Token.ExpirationTime != nil {
		ttl = min(ttl, time.Until(*r.Identity.Token.ExpirationTime))
	}
	return Principal{Permissions: r.Permissions, Fetched: r.Identity, Recheck: time.Now().Add(max(ttl, time.Second))}, err
}

// awaitReplica resolves a token that may be too new for the replica: if the primary datacenter knows
// it, the request waits up to replicaWait for it. The primary's response is not cached, because the cache
// entry could outlive a replicated deletion.
func (s *Service) awaitReplica(ctx context.Context, ws store.WatchSet, secret string) (Principal, error) {
	ctx, cancel := context.WithTimeout(ctx, primaryTimeout)
	defer cancel()
	id, err := s.fetchFromPrimary(ctx, secret)
	if err != nil {
		return Principal{}, acl.ErrNotFound // also if the primary is unreachable: trust the replica
	}
	ctx, cancel = context.WithTimeout(ctx, replicaWait)
	defer cancel()
	for ctx.Err() == nil {
		tx, tokenWatch := s.config.State.Read(), store.WatchSet{}
		if aclstate.BySecret(tx, tokenWatch, secret) != nil {
			p, err := storedPrincipal(aclstate.Resolve(tx, ws, s.env, secret))
			p.TokenState = tx
			return p, err
		}
		_ = s.config.State.Wait(ctx, tokenWatch) // fails only when ctx ends, which ends the loop
	}
	// Replication may be stuck, and this may be the token that is needed to repair it.
	permissions, err := acl.Compile(s.env, id)
	return Principal{Permissions: permissions, Fetched: &id, Recheck: time.Now().Add(time.Second)}, err
}

// WithholdLocalToken makes a request for another datacenter anonymous if its token is local.
func (s *Service) WithholdLocalToken(c *request.Call) {
	if !s.config.Enabled || c.Token == nil {
		return
	}
	if token := aclstate.BySecret(s.config.State.Read(), nil, *c.Token); token != nil && token.Local {
		*c.Token = ""
	}
}

// A Relay forwards a request to the primary datacenter, unless this secondary one can handle it. It runs
// before authorization, which is up to the datacenter that handles the request. confirm returns an error unless
// this server still leads.
type Relay func(ctx context.Context, c *request.Call, confirm func() error) (relayed bool, err error)

// RelayTokenRead is the [Relay] for reads of tokens.
func (s *Service) RelayTokenRead(ctx context.Context, c *request.Call, _ func() error) (bool, error) {
	return s.relayReadUnless(ctx, c, s.hasTokenReplica)
}

// RelayRead is the [Relay] for reads of policies and roles.
func (s *Service) RelayRead(ctx context.Context, c *request.Call, _ func() error) (bool, error) {
	return s.relayReadUnless(ctx, c, aclstate.Active)
}

// relayReadUnless relays a read of objects that may not have been replicated.
func (s *Service) relayReadUnless(ctx context.Context, c *request.Call, replicated func(*store.Txn) bool) (bool, error) {
	r := *c.Request.(*api.ACLRequest)
	if r.Relayed {
		return true, NotPrimary(s.config.Datacenter)
	}
	if replicated(s.config.State.Read()) {
		return false, nil
	}
	r.Relayed, r.Datacenter = true, s.config.Primary
	return true, s.config.Servers.Do(ctx, &request.Call{
		Spec: c.Spec, Request: &r, Response: c.Response, Datacenter: r.Datacenter, Token: &r.Token, Query: &r.QueryOptions,
	})
}

// RelayWrite relays an ACLApply request unless it writes a local token. It waits up to replicaWait for the write
// to be replicated to this datacenter, so that the client can read it here.
func (s *Service) RelayWrite(ctx context.Context, c *request.Call, confirm func() error) (bool, error) {
	r := *c.Request.(*api.ACLApplyRequest)
	if r.Relayed {
		return true, NotPrimary(s.config.Datacenter)
	}
	if writesLocalToken(s.config.State.Read(), r) {
		return false, nil
	}
	r.Relayed, r.Datacenter = true, s.config.Primary
	resp, err := request.ACLApply().Do(ctx, s.config.Servers, r)
	if fault.Of(err) == fault.NotFound && r.ACLToken != nil {
		// A deposed leader may not know a new local token, and must not report it as deleted.
		err = cmp.Or(confirm(), err)
	}
	return true, s.finishRelay(ctx, c, r.ACLToken == nil || s.config.TokenReplication, resp, err)
}

// RelayLogout is like RelayWrite, for a logout.
func (s *Service) RelayLogout(ctx context.Context, c *request.Call, confirm func() error) (bool, error) {
	r := *c.Request.(*api.ACLLogoutRequest)
	if r.Relayed {
		return true, NotPrimary(s.config.Datacenter)
	}
	if token := aclstate.BySecret(s.config.State.Read(), nil, r.Token); token != nil && token.Local {
		return false, nil
	}
	r.Relayed, r.Datacenter = true, s.config.Primary
	resp, err := request.ACLLogout().Do(ctx, s.config.Servers, r)
	if acl.IsNotFound(err) {
		err = cmp.Or(confirm(), err)
	}
	return true, s.finishRelay(ctx, c, s.config.TokenReplication, resp, err)
}

// finishRelay responds to a relayed write and, if it will be replicated, waits up to replicaWait for that.
func (s *Service) finishRelay(ctx context.Context, c *request.Call, replicated bool, resp api.ACLApplyResponse, err error) error {
	if err != nil {
		return err
	}
	*c.Response.(*api.ACLApplyResponse) = resp
	if !replicated {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, replicaWait)
	defer cancel()
	s.replicator.Await(ctx, resp.Index)
	return nil
}

func writesLocalToken(tx *store.Txn, r api.ACLApplyRequest) bool {
	if r.ACLToken == nil {
		return false
	}
	accessor := r.ACLToken.AccessorID
	switch r.Op {
	case api.ACLCreate:
		return r.ACLToken.Local
	case api.ACLClone:
		accessor = r.CloneOf
	}
	token := aclstate.ByAccessor(tx, accessor)
	return token != nil && token.Local
}

// Changes returns what a secondary datacenter replicates.
func (s *Service) Changes(tx *store.Txn, _ Principal, r api.ACLChangesRequest) (api.ACLChangesResponse, error) {
	return aclstate.Changes(tx, r.MinQueryIndex, r.Tokens), nil
}

// ReplicationHealthy reports whether replication works. Only the leader of a secondary datacenter may call it.
func (s *Service) ReplicationHealthy() bool { return s.replicator.Healthy() }

// Replication returns the progress of the replication from the primary datacenter.
func (s *Service) Replication(context.Context, Principal, api.QueryOptions) (api.ACLReplicationStatus, error) {
	if !s.Secondary() {
		return api.ACLReplicationStatus{}, nil
	}
	status := s.replicator.Status()
	status.LacksToken = !s.replicatesTokens() || s.tokenRefused.Load()
	return status, nil
}
