package server

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/acl/aclcache"
	"tribune/impl/internal/acl/aclrepl"
	"tribune/impl/internal/acl/aclstate"
	"tribune/impl/internal/acl/agenttoken"
	"tribune/impl/internal/request"
	"tribune/impl/store"
)

// ACLConfig holds the settings of access control. With the zero value it is disabled.
type ACLConfig struct {
	Enabled           bool
	DefaultAllow      bool
	DownPolicy        aclcache.DownPolicy
	TTL               time.Duration // how long cached permissions, or a lagging state, are trusted
	KeyListPolicy     bool          // listing keys needs the permission key:list
	InitialManagement string        // secret of a management token to create; may be empty
	InitialTokens     []InitialToken
	Primary           string // name of the primary datacenter; empty means this datacenter
	TokenReplication  bool
	Tokens            *agenttoken.Store // holds the replication token; required in a secondary datacenter
}

// accessControl is a server's ACL state outside the store.
type accessControl struct {
	env          acl.Environment
	unrestricted *acl.Authorizer
	// nonEnforcing holds the names of the live servers that ignore ACLs, by address.
	nonEnforcing atomic.Pointer[map[string]string]
	activateMu   sync.Mutex // serializes activateACLs

	// In a secondary datacenter:
	cache      *aclcache.Cache
	replicator *aclrepl.Replicator
}

func (s *Server) openACLs() {
	s.acl.env = acl.Environment{Datacenter: s.config.Datacenter, DefaultAllow: s.config.ACL.DefaultAllow}
	s.acl.unrestricted = acl.Unrestricted()
	s.acl.nonEnforcing.Store(new(map[string]string))
	if s.secondary() {
		s.openReplication()
	}
}

// A principal is a resolved token. If neither stored nor fetched is set, its permissions come from the
// configuration or, for an AnyServer request, from resolveAnywhere.
type principal struct {
	permissions *acl.Authorizer
	stored      *aclstate.Token  // in this server's state
	fetched     *api.ACLIdentity // from the primary datacenter
	recheck     time.Time        // when to resolve the token again even if the state is unchanged; zero means never
	// tokenState is the state in which the token appeared, if the request waited for its replication. The
	// request must continue with that state: an earlier one may lack the token's policies and roles.
	tokenState *store.Txn
}

// errUnknownHere means that this server does not know the token of a stale read. The read is then forwarded
// to the leader, which may have just created the token.
var errUnknownHere = fmt.Errorf("%w to tell whether the token exists", errTooStale)

// authorize resolves the token of c in the state of tx, and checks the permission that c needs. For a blocking
// query it adds to ws, which may be nil, the watch channels of the stored objects that the permissions depend on.
func (s *Server) authorize(ctx context.Context, c *call, tx *store.Txn, ws store.WatchSet) (err error) {
	switch {
	case !s.config.ACL.Enabled || c.endpoint.checkACL == nil:
		c.permissions = s.acl.unrestricted
		return nil
	case c.AnyServer:
		c.permissions, err = s.resolveAnywhere(ctx, c.endpoint.secret(tx, c))
	default:
		if c.Query == nil || c.Query.MinQueryIndex == 0 {
			ws = nil // nothing will wait
		}
		wasStored := c.stored != nil // if the token is gone now, this server has applied its deletion
		c.principal, err = s.resolve(ctx, tx, ws, c.endpoint.secret(tx, c))
		if acl.IsNotFound(err) && c.ended == nil && !wasStored {
			err = errUnknownHere
		}
	}
	if err == nil {
		err = c.endpoint.checkACL(cmp.Or(c.tokenState, tx), c)
	}
	// A deposed leader may not know a new token or policy, so it confirms its leadership before it denies a
	// write or declares a token unknown.
	if err != nil && c.ended != nil && (c.Writes() || acl.IsNotFound(err)) {
		return cmp.Or(s.confirm(ctx, c.ended), err)
	}
	return err
}

// resolve returns the principal of a secret in the state of tx.
func (s *Server) resolve(ctx context.Context, tx *store.Txn, ws store.WatchSet, secret string) (principal, error) {
	if err := acl.CheckSecret(secret); err != nil {
		return principal{}, err
	}
	switch token, permissions := aclstate.Resolve(tx, ws, s.acl.env, secret); {
	case s.secondary() && (token == nil || !token.Local && !s.replicatesTokens()):
		return s.resolveAtPrimary(ctx, tx, ws, secret)
	case token != nil:
		return storedPrincipal(token, permissions)
	case secret == "": // the leader has not created the anonymous token yet
		return principal{permissions: acl.New(s.acl.env, api.ACLAnonymousID)}, nil
	}
	if index, err := aclstate.ResetIndex(tx); index == 0 {
		return principal{}, cmp.Or(err, acl.ErrNotBootstrapped)
	}
	return principal{}, acl.ErrNotFound
}

func storedPrincipal(token *aclstate.Token, permissions *acl.Authorizer) (principal, error) {
	p := principal{permissions: permissions, stored: token}
	if token.ExpirationTime != nil {
		if token.Expired(time.Now()) {
			return principal{}, acl.ErrNotFound
		}
		p.recheck = *token.ExpirationTime
	}
	return p, nil
}

// Authorize returns the permissions of a secret for a request that this server's agent handles itself. During
// an outage, the down policy decides.
func (s *Server) Authorize(ctx context.Context, secret string) (*acl.Authorizer, error) {
	permissions, err := s.resolveAnywhere(ctx, secret)
	if aclcache.IsOutage(err) && ctx.Err() == nil {
		return s.config.ACL.DownPolicy.Fallback(s.acl.env, secret), nil
	}
	return permissions, err
}

// resolveAnywhere resolves a secret whether or not this server leads. It treats the server's state as
// a cache: when the state lacks the token or is older than the TTL, it asks the leader. During an outage, a
// down policy that extends the cache keeps the permissions from an older state.
func (s *Server) resolveAnywhere(ctx context.Context, secret string) (*acl.Authorizer, error) {
	fresh := s.age() <= s.config.ACL.TTL
	local, err := s.resolve(ctx, s.fsm.Store().Read(), nil, secret)
	if err == nil && fresh || err != nil && !acl.IsNotFound(err) {
		return local.permissions, err
	}
	extend := err == nil && s.config.ACL.DownPolicy.Extends()
	if _, leader := s.Raft().Leader(); extend && leader == "" {
		return local.permissions, nil
	}
	resp, err := request.ACLResolve().Do(ctx, s, api.ACLResolveRequest{QueryOptions: api.QueryOptions{Token: secret}})
	switch {
	case err == nil:
		return acl.Compile(s.acl.env, resp.ACLIdentity)
	case extend && aclcache.IsOutage(err) && ctx.Err() == nil:
		return local.permissions, nil
	}
	return nil, err
}

// awaitChange waits until a channel of ws closes or the permissions of c must be resolved again. It returns
// an error only if ctx ends.
func (s *Server) awaitChange(ctx context.Context, c *call, ws store.WatchSet) error {
	if !c.recheck.IsZero() {
		recheckCtx, cancel := context.WithDeadline(context.Background(), c.recheck)
		defer cancel()
		ws.Add(recheckCtx.Done())
	}
	return s.fsm.Store().Wait(ctx, ws)
}

// commitAs commits a client's command. If its token is in the replicated state, the state machine checks it again.
// It removes the token's secret from req, so a request that carries a token must be passed as a pointer.
func (s *Server) commitAs(ctx context.Context, c *call, t fsm.Type, req any) (uint64, any, error) {
	if r, ok := req.(interface{ AsWriteOptions() *api.WriteOptions }); ok {
		r.AsWriteOptions().Token = ""
	}
	if c.stored == nil {
		return s.commit(ctx, t, req) // there is no token in the replicated state to check
	}
	return s.commitGuarded(ctx, c.stored, t, req)
}
