package aclserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/authz"
	"tribune/impl/store"
	"tribune/internal/text"
)

// resetFile names a file in the leader's data directory. If it holds the reset index (the index of the last
// bootstrap), ACLs can be bootstrapped again.
const resetFile = "acl-bootstrap-reset"

// Bootstrap creates the first management token.
func (s *Service) Bootstrap(ctx context.Context, _ Principal, r api.ACLBootstrapRequest) (api.ACLApplyResponse, error) {
	var none api.ACLApplyResponse
	if s.Secondary() {
		return none, fmt.Errorf("%s: only the primary datacenter, %s, can bootstrap", acl.TextDisabled, s.config.Primary)
	}
	if err := s.Activate(ctx); err != nil {
		return none, err
	}
	file := filepath.Join(s.config.DataDir, resetFile)
	resetIndex, err := readResetIndex(file)
	if err != nil {
		return none, err
	}
	command, err := aclstate.PrepareBootstrap(s.config.State.Read(), r.Secret, resetIndex, time.Now())
	if err != nil {
		return none, err
	}
	_, result, err := s.config.Commit(ctx, nil, fsm.ACLBootstrapType, command)
	if err != nil {
		return none, err
	}
	s.config.Logger.Info("ACL bootstrap completed", "accessor", command.Token.AccessorID)
	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.config.Logger.Warn("could not remove the used reset file", "error", err)
	}
	return result.(api.ACLApplyResponse), nil
}

// readResetIndex returns the number in a reset file, or 0 if there is no such file.
func readResetIndex(file string) (uint64, error) {
	data, err := text.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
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

// Apply creates, updates or deletes a token, policy or role.
func (s *Service) Apply(ctx context.Context, p Principal, r api.ACLApplyRequest) (api.ACLApplyResponse, error) {
	tx := s.config.State.Read()
	if s.Secondary() && r.Op != api.ACLDelete && !s.hasTokenReplica(tx) {
		return api.ACLApplyResponse{}, errNoLocalTokens
	}
	command, err := aclstate.Prepare(tx, r, time.Now())
	if err != nil {
		return api.ACLApplyResponse{}, err
	}
	command.Token = "" // the log must not hold the caller's secret
	index, result, err := s.config.Commit(ctx, p.Stored, fsm.ACLType, &command)
	resp, _ := result.(api.ACLApplyResponse)
	resp.Index = index
	return resp, err
}

// Tokens lists tokens, with the secrets that p may see.
func (s *Service) Tokens(tx *store.Txn, p Principal, r api.ACLRequest) (api.List[api.ACLToken], error) {
	tokens := aclstate.Tokens(tx, r, time.Now())
	for i := range tokens {
		authz.Redact(p.Permissions, &tokens[i].SecretID)
	}
	return api.List[api.ACLToken]{Items: tokens}, nil
}

// Policies lists policies.
func (s *Service) Policies(tx *store.Txn, _ Principal, r api.ACLRequest) (api.List[api.ACLPolicy], error) {
	return api.List[api.ACLPolicy]{Items: aclstate.Policies(tx, r)}, nil
}

// Roles lists roles.
func (s *Service) Roles(tx *store.Txn, _ Principal, r api.ACLRequest) (api.List[api.ACLRole], error) {
	return api.List[api.ACLRole]{Items: aclstate.Roles(tx, r)}, nil
}

// Expand returns a token with its roles and policies.
func (s *Service) Expand(tx *store.Txn, p Principal, r api.ACLRequest) (api.ACLIdentityResponse, error) {
	resp := api.ACLIdentityResponse{Server: s.config.NodeName}
	token := aclstate.ByAccessor(tx, r.ID)
	if token == nil || token.Expired(time.Now()) || token.Local && r.Relayed {
		return resp, acl.ErrNoSuchToken
	}
	resp.ACLIdentity = token.Identity(tx)
	authz.Redact(p.Permissions, &resp.Token.SecretID)
	return resp, nil
}

// Identity returns the token of p with its roles and policies.
func (s *Service) Identity(tx *store.Txn, p Principal, r api.ACLResolveRequest) (api.ACLIdentityResponse, error) {
	resp := api.ACLIdentityResponse{Server: s.config.NodeName}
	switch {
	case p.Stored != nil && p.Stored.Local && r.Global:
		return resp, acl.ErrNotFound
	case p.Stored != nil:
		resp.ACLIdentity = p.Stored.Identity(tx)
	case p.Fetched != nil:
		resp.ACLIdentity = *p.Fetched
	case s.Secondary():
		return resp, fmt.Errorf("cannot resolve the token: the primary datacenter, %s, is unavailable", s.config.Primary)
	default:
		resp.Token.AccessorID = api.ACLAnonymousID
	}
	return resp, nil
}
