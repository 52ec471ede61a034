package server

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"tribune/impl/api"
	"tribune/impl/fault"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/acl/aclcache"
	"tribune/impl/internal/acl/aclrepl"
	"tribune/impl/internal/acl/aclstate"
	"tribune/impl/internal/acl/agenttoken"
	"tribune/impl/internal/request"
	"tribune/impl/store"
)

const (
	// primaryTimeout bounds a request to the primary datacenter about a token that the replica lacks.
	primaryTimeout = 2 * time.Second
	// replicaWait bounds the wait for a change in the primary datacenter to be replicated.
	replicaWait = time.Second
)

// secondary reports whether another datacenter owns the policies, roles and global tokens.
func (s *Server) secondary() bool {
	c := &s.config
	return c.ACL.Enabled && c.ACL.Primary != "" && c.ACL.Primary != c.Datacenter
}

func (s *Server) errNotPrimary() error {
	return fmt.Errorf("%s is not the primary datacenter: set the same primary_datacenter everywhere", s.config.Datacenter)
}

func (s *Server) openReplication() {
	c := s.config.ACL
	s.acl.cache = aclcache.New(aclcache.Config{
		Env: s.acl.env, TTL: c.TTL, DownPolicy: c.DownPolicy, Fetch: s.fetchFromPrimary,
	})
	s.acl.replicator = aclrepl.New(aclrepl.Config{
		Primary: c.Primary, Tokens: c.TokenReplication, Secret: c.Tokens.Source(agenttoken.Replication),
		State: s.fsm.Store(), Commit: s.commitACLBatch, Logger: s.log,
		Fetch: func(ctx context.Context, r api.ACLChangesRequest) (api.ACLChangesResponse, error) {
			return request.ACLChanges().Do(ctx, s, r)
		},
	})
}

// replicatesTokens reports whether token replication is enabled and a replication token is set. Otherwise
// copies of global tokens are ignored, since nothing would revoke them.
func (s *Server) replicatesTokens() bool {
	return s.config.ACL.TokenReplication && s.config.ACL.Tokens.Get(agenttoken.Replication) != ""
}

// hasTokenReplica reports whether the state has usable copies of the global tokens.
func (s *Server) hasTokenReplica(tx *store.Txn) bool {
	return s.replicatesTokens() && aclstate.ByAccessor(tx, api.ACLAnonymousID) != nil
}

func (s *Server) fetchFromPrimary(ctx context.Context, secret string) (api.ACLIdentity, error) {
	resp, err := request.ACLResolve().Do(ctx, s, api.ACLResolveRequest{
		Global: true, QueryOptions: api.QueryOptions{Datacenter: s.config.ACL.Primary, Token: secret},
	})
	if err == nil && secret != "" && resp.Token.SecretID != secret {
		return api.ACLIdentity{}, acl.ErrNotFound // withholdLocalToken found a local token and removed the secret
	}
	return resp.ACLIdentity, err
}

// resolveAtPrimary resolves a secret for which the state of tx has no usable token.
func (s *Server) resolveAtPrimary(ctx context.Context, tx *store.Txn, ws store.WatchSet,
	secret string) (principal, error) {
	if s.hasTokenReplica(tx) {
		return s.awaitReplica(ctx, ws, secret)
	}
	r, err := s.acl.cache.Resolve(ctx, secret)
	ttl := time.Until(r.Expires)
	if r.Identity != nil && r.Identity.Token.ExpirationTime != nil {
		ttl = min(ttl, time.Until(*r.Identity.Token.ExpirationTime))
	}
	return principal{permissions: r.Permissions, fetched: r.Identity, recheck: time.Now().Add(max(ttl, time.Second))}, err
}

// awaitReplica resolves a token that may be too new for the replica: if the primary datacenter knows
// it, the request waits up to replicaWait for it. The primary's response is not cached, because the cache
// entry could outlive a replicated deletion.
func (s *Server) awaitReplica(ctx context.Context, ws store.WatchSet, secret string) (principal, error) {
	ctx, cancel := context.WithTimeout(ctx, primaryTimeout)
	defer cancel()
	id, err := s.fetchFromPrimary(ctx, secret)
	if err != nil {
		return principal{}, acl.ErrNotFound // also if the primary is unreachable: trust the replica
	}
	ctx, cancel = context.WithTimeout(ctx, replicaWait)
	defer cancel()
	for ctx.Err() == nil {
		tx, tokenWatch := s.fsm.Store().Read(), store.WatchSet{}
		if aclstate.BySecret(tx, tokenWatch, secret) != nil {
			p, err := storedPrincipal(aclstate.Resolve(tx, ws, s.acl.env, secret))
			p.tokenState = tx
			return p, err
		}
		_ = s.fsm.Store().Wait(ctx, tokenWatch) // fails only when ctx ends, which ends the loop
	}
	// Replication may be stuck, and this may be the token that is needed to repair it.
	permissions, err := acl.Compile(s.acl.env, id)
	return principal{permissions: permissions, fetched: &id, recheck: time.Now().Add(time.Second)}, err
}

// withholdLocalToken makes a request for another datacenter anonymous if its token is local.
func (s *Server) withholdLocalToken(c *call) {
	if !s.config.ACL.Enabled || c.Token == nil {
		return
	}
	if token := aclstate.BySecret(s.fsm.Store().Read(), nil, *c.Token); token != nil && token.Local {
		*c.Token = ""
	}
}

// A relay forwards a request to the primary datacenter, unless this secondary one can handle it. It runs
// before authorization, which is up to the datacenter that handles the request.
type relay func(context.Context, *call) (relayed bool, err error)

// relayReadUnless returns the relay for reads of objects that may not have been replicated.
func (s *Server) relayReadUnless(replicated func(*store.Txn) bool) relay {
	return func(ctx context.Context, c *call) (bool, error) {
		r := *c.Request.(*api.ACLRequest)
		if r.Relayed {
			return true, s.errNotPrimary()
		}
		if replicated(s.fsm.Store().Read()) {
			return false, nil
		}
		r.Relayed, r.Datacenter = true, s.config.ACL.Primary
		return true, s.Do(ctx, &request.Call{
			Spec: c.Spec, Request: &r, Response: c.Response, Datacenter: r.Datacenter, Token: &r.Token, Query: &r.QueryOptions,
		})
	}
}

// relayWrite relays an ACLApply request unless it writes a local token. It waits up to replicaWait for the write
// to be replicated to this datacenter, so that the client can read it here.
func (s *Server) relayWrite(ctx context.Context, c *call) (bool, error) {
	r := *c.Request.(*api.ACLApplyRequest)
	if r.Relayed {
		return true, s.errNotPrimary()
	}
	if writesLocalToken(s.fsm.Store().Read(), r) {
		return false, nil
	}
	r.Relayed, r.Datacenter = true, s.config.ACL.Primary
	resp, err := request.ACLApply().Do(ctx, s, r)
	if fault.Of(err) == fault.NotFound && r.ACLToken != nil {
		// A deposed leader may not know a new local token, and must not report it as deleted.
		err = cmp.Or(s.confirm(ctx, c.ended), err)
	}
	if err != nil {
		return true, err
	}
	*c.Response.(*api.ACLApplyResponse) = resp
	ctx, cancel := context.WithTimeout(ctx, replicaWait)
	defer cancel()
	s.acl.replicator.Await(ctx, resp.Index)
	return true, nil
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
