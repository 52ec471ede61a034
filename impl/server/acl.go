package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/fault"
	"tribune/impl/fsm"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/acl/aclstate"
	"tribune/impl/internal/acl/authz"
	"tribune/impl/internal/request"
	"tribune/impl/store"
	"tribune/impl/text"
)

// resetFile names a file in the leader's data directory. If it holds the reset index (the index of the last
// bootstrap), ACLs can be bootstrapped again.
const resetFile = "acl-bootstrap-reset"

// aclTable returns the ACL endpoints.
func (s *Server) aclTable() []endpoint {
	table := []endpoint{
		public(request.ACLBootstrap(), s.aclBootstrap),
		public(request.ACLReplication(), s.aclReplication),
		handle(request.ACLResolve(), perItem, s.aclResolve, s.prepareResolve),
		handle(request.ACLChanges(), mayReplicate, s.aclChanges),
		handle(request.ACLApply(), authz.ACL, s.aclApply).relayedBy(s.relayWrite),
		handle(request.ACLTokens(), aclRead, s.aclTokens).relayedBy(s.relayReadUnless(s.hasTokenReplica)),
		handle(request.ACLExpand(), aclRead, s.aclExpand).relayedBy(s.relayReadUnless(s.hasTokenReplica)),
		handle(request.ACLPolicies(), aclRead, s.aclPolicies).relayedBy(s.relayReadUnless(aclstate.Active)),
		handle(request.ACLRoles(), aclRead, s.aclRoles).relayedBy(s.relayReadUnless(aclstate.Active)),
	}
	for i, e := range table {
		table[i].prepare = func(c *call) error { return cmp.Or(s.checkACLsAvailable(), e.prepare(c)) }
	}
	return table
}

func (s *Server) aclBootstrap(ctx context.Context, _ *call, r api.ACLBootstrapRequest) (api.ACLApplyResponse, error) {
	var none api.ACLApplyResponse
	if s.secondary() {
		return none, fmt.Errorf("%s: only the primary datacenter, %s, can bootstrap", acl.TextDisabled, s.config.ACL.Primary)
	}
	if err := s.activateACLs(ctx); err != nil {
		return none, err
	}
	file := path.Join(s.config.DataDir, resetFile)
	resetIndex, err := readResetIndex(file)
	if err != nil {
		return none, err
	}
	command, err := aclstate.PrepareBootstrap(s.fsm.Store().Read(), r.Secret, resetIndex, time.Now())
	if err != nil {
		return none, err
	}
	_, result, err := s.commit(ctx, fsm.ACLBootstrapType, command)
	if err != nil {
		return none, err
	}
	s.log.Info("ACL bootstrap completed", "accessor", command.Token.AccessorID)
	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("could not remove the used reset file", "error", err)
	}
	return result.(api.ACLApplyResponse), nil
}

// readResetIndex returns the number in a reset file, or 0 if there is no such file.
func readResetIndex(file string) (uint64, error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err == nil {
		data, err = text.Decode(data)
	}
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", resetFile, err)
	}
	index, err := strconv.ParseUint(strings.TrimSpace(string(data)), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("the leader's file %s must contain only the reset index", resetFile)
	}
	return index, nil
}

func (s *Server) aclApply(ctx context.Context, c *call, r api.ACLApplyRequest) (api.ACLApplyResponse, error) {
	tx := s.fsm.Store().Read()
	if s.secondary() && r.Op != api.ACLDelete && !s.hasTokenReplica(tx) {
		return api.ACLApplyResponse{}, fault.New(fault.Internal,
			"Local tokens are disabled: they need acl.enable_token_replication, a replication token, "+
				"and a completed first replication")
	}
	command, err := aclstate.Prepare(tx, r, time.Now())
	if err != nil {
		return api.ACLApplyResponse{}, err
	}
	index, result, err := s.commitAs(ctx, c, fsm.ACLType, &command)
	resp, _ := result.(api.ACLApplyResponse)
	resp.Index = index
	return resp, err
}

// readACLs runs a read that depends on all ACL objects.
func (s *Server) readACLs(ctx context.Context, c *call, meta *api.QueryMeta, read func(*store.Txn) error) error {
	return s.run(ctx, c, meta, func(tx *store.Txn, ws store.WatchSet) (uint64, bool, error) {
		index, err := aclstate.Index(tx, ws)
		return index, true, cmp.Or(err, read(tx))
	})
}

func (s *Server) aclTokens(ctx context.Context, c *call, r api.ACLRequest) (resp api.List[api.ACLToken], err error) {
	err = s.readACLs(ctx, c, &resp.QueryMeta, func(tx *store.Txn) error {
		resp.Items = aclstate.Tokens(tx, r, time.Now())
		for i := range resp.Items {
			authz.Redact(c.permissions, &resp.Items[i].SecretID)
		}
		return nil
	})
	return resp, err
}

func (s *Server) aclPolicies(ctx context.Context, c *call, r api.ACLRequest) (resp api.List[api.ACLPolicy], err error) {
	err = s.readACLs(ctx, c, &resp.QueryMeta, func(tx *store.Txn) error {
		resp.Items = aclstate.Policies(tx, r)
		return nil
	})
	return resp, err
}

func (s *Server) aclRoles(ctx context.Context, c *call, r api.ACLRequest) (resp api.List[api.ACLRole], err error) {
	err = s.readACLs(ctx, c, &resp.QueryMeta, func(tx *store.Txn) error {
		resp.Items = aclstate.Roles(tx, r)
		return nil
	})
	return resp, err
}

func (s *Server) aclExpand(ctx context.Context, c *call, r api.ACLRequest) (api.ACLIdentityResponse, error) {
	resp := api.ACLIdentityResponse{Server: s.config.NodeName}
	err := s.readACLs(ctx, c, &resp.QueryMeta, func(tx *store.Txn) error {
		token := aclstate.ByAccessor(tx, r.ID)
		if token == nil || token.Expired(time.Now()) || token.Local && r.Relayed {
			return acl.ErrNoSuchToken
		}
		resp.ACLIdentity = token.Identity(tx)
		authz.Redact(c.permissions, &resp.Token.SecretID)
		return nil
	})
	return resp, err
}

func (s *Server) prepareResolve(_ *call, r *api.ACLResolveRequest) error {
	if r.Global && s.secondary() {
		return s.errNotPrimary()
	}
	return nil
}

func (s *Server) aclResolve(ctx context.Context, c *call, r api.ACLResolveRequest) (api.ACLIdentityResponse, error) {
	resp := api.ACLIdentityResponse{Server: s.config.NodeName}
	err := s.readACLs(ctx, c, &resp.QueryMeta, func(tx *store.Txn) error {
		switch {
		case c.stored != nil && c.stored.Local && r.Global:
			return acl.ErrNotFound
		case c.stored != nil:
			resp.ACLIdentity = c.stored.Identity(tx)
		case c.fetched != nil:
			resp.ACLIdentity = *c.fetched
		case s.secondary():
			return fmt.Errorf("cannot resolve the token: the primary datacenter, %s, is unavailable", s.config.ACL.Primary)
		default:
			resp.Token.AccessorID = api.ACLAnonymousID
		}
		return nil
	})
	return resp, err
}

func (s *Server) aclChanges(ctx context.Context, c *call, r api.ACLChangesRequest) (api.ACLChangesResponse, error) {
	var resp api.ACLChangesResponse
	if s.secondary() {
		return resp, s.errNotPrimary()
	}
	err := s.readACLs(ctx, c, &resp.QueryMeta, func(tx *store.Txn) error {
		resp = aclstate.Changes(tx, r.MinQueryIndex, r.Tokens)
		return nil
	})
	return resp, err
}

func (s *Server) aclReplication(context.Context, *call, api.QueryOptions) (api.ACLReplicationStatus, error) {
	if !s.secondary() {
		return api.ACLReplicationStatus{}, nil
	}
	return s.acl.replicator.Status(), nil
}
