package server

import (
	"cmp"
	"context"
	"fmt"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/store"
)

// errUnknownHere means that this server does not know the token of a stale read. The read is then forwarded
// to the leader, which may have just created the token.
var errUnknownHere = fmt.Errorf("%w to tell whether the token exists", errTooStale)

// authorize resolves the token of c in the state of tx, and checks the permission that c needs. For a blocking
// query it adds to ws, which may be nil, the watch channels of the stored objects that the permissions depend on.
func (s *Server) authorize(ctx context.Context, c *call, tx *store.Txn, ws store.WatchSet) (err error) {
	started := s.config.ACL.ResolveTime.Start()
	switch {
	case !s.config.ACL.Enabled || c.endpoint.checkACL == nil:
		c.Permissions = s.acl.Unrestricted()
		return nil
	case c.AnyServer:
		c.Permissions, err = s.acl.ResolveAnywhere(ctx, c.endpoint.secret(tx, c))
	default:
		if c.Query == nil || c.Query.MinQueryIndex == 0 {
			ws = nil // nothing will wait
		}
		wasStored := c.Stored != nil // if the token is gone now, this server has applied its deletion
		c.Principal, err = s.acl.Resolve(ctx, tx, ws, c.endpoint.secret(tx, c))
		if acl.IsNotFound(err) && c.ended == nil && !wasStored {
			err = errUnknownHere
		}
	}
	s.config.ACL.ResolveTime.Stop(started)
	if err == nil {
		err = c.endpoint.checkACL(cmp.Or(c.TokenState, tx), c)
	}
	// A deposed leader may not know a new token or policy, so it confirms its leadership before it denies a
	// write or declares a token unknown.
	if err != nil && c.ended != nil && (c.Writes() || acl.IsNotFound(err)) {
		return cmp.Or(s.confirm(ctx, c.ended), err)
	}
	return err
}

// Authorize returns the permissions of a secret for a request that this server's agent handles itself. During
// an outage, the down policy decides.
func (s *Server) Authorize(ctx context.Context, secret string) (*acl.Authorizer, error) {
	return s.acl.Authorize(ctx, secret)
}

// awaitChange waits until a channel of ws closes or the permissions of c must be resolved again. It returns
// an error only if ctx ends.
func (s *Server) awaitChange(ctx context.Context, c *call, ws store.WatchSet) error {
	if !c.Recheck.IsZero() {
		recheckCtx, cancel := context.WithDeadline(context.Background(), c.Recheck)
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
	if c.Stored == nil {
		return s.commit(ctx, t, req) // there is no token in the replicated state to check
	}
	return s.commitGuarded(ctx, c.Stored, t, req)
}
