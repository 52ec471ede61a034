package aclserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
)

// Limits on a login, in bytes.
const (
	maxBearerToken = 64 << 10
	maxLoginMeta   = 16 << 10
)

const (
	// loginAttempts bounds how often a login starts over because its method has changed.
	loginAttempts = 3
	// keyCheckInterval is how often a server looks for methods whose keys are due to be fetched.
	keyCheckInterval = 5 * time.Second
)

// CheckLogin returns an error if a login is incomplete or too large.
func CheckLogin(r api.ACLLoginRequest) error {
	metaSize := 0
	for key, value := range r.Meta {
		metaSize += len(key) + len(value)
	}
	switch {
	case len(r.BearerToken) > maxBearerToken:
		return fault.New(fault.TooLarge, "BearerToken has %d bytes, more than the limit of %d", len(r.BearerToken), maxBearerToken)
	case metaSize > maxLoginMeta:
		return fault.New(fault.TooLarge, "Meta has %d bytes, more than the limit of %d", metaSize, maxLoginMeta)
	case !validMethodName(r.AuthMethod): // not quoted, since it may be a misplaced JWT
		return fmt.Errorf("AuthMethod is not the name of an auth method: %w", acl.ErrNotFound)
	}
	return nil
}

// Login exchanges a JWT for a token. A login that is refused appends nothing to the log.
func (s *Service) Login(ctx context.Context, _ Principal, r api.ACLLoginRequest) (resp api.ACLApplyResponse, err error) {
	for range loginAttempts {
		if resp, err = s.tryLogin(ctx, r); !errors.Is(err, aclstate.ErrMethodChanged) {
			break
		}
	}
	return resp, err
}

func (s *Service) tryLogin(ctx context.Context, r api.ACLLoginRequest) (resp api.ACLApplyResponse, err error) {
	tx := s.config.State.Read()
	method := aclstate.AuthMethod(tx, r.AuthMethod)
	if method == nil {
		return resp, fmt.Errorf("auth method %q not found: %w", r.AuthMethod, acl.ErrNotFound)
	}
	if err := s.checkMayIssue(tx, *method); err != nil {
		return resp, err
	}
	claims, err := s.verifier.Verify(ctx, *method, r.BearerToken)
	if err != nil {
		return resp, err
	}
	// The verification may have waited for keys, so the rules come from a newer state.
	command, err := aclstate.PrepareLogin(s.config.State.Read(), *method, claims, s.config.Datacenter,
		loginDescription(r.Meta), time.Now())
	if err != nil {
		return resp, err
	}
	_, result, err := s.config.Commit(ctx, nil, fsm.ACLLoginType, command)
	resp, _ = result.(api.ACLApplyResponse)
	return resp, err
}

func loginDescription(meta map[string]string) string {
	const description = "token created via login"
	if len(meta) == 0 {
		return description
	}
	encoded, _ := json.Marshal(meta) // strings always encode
	return description + ": " + string(encoded)
}

// Logout deletes the token of p, if it comes from a login.
func (s *Service) Logout(ctx context.Context, p Principal, r api.ACLLogoutRequest) (api.ACLApplyResponse, error) {
	switch {
	case p.Stored == nil || p.Stored.Local && r.Relayed:
		return api.ACLApplyResponse{}, acl.ErrNotFound
	case p.Stored.AuthMethod == "":
		return api.ACLApplyResponse{}, fault.New(fault.Denied, "%s: the token was not created by a login",
			fault.TextPermissionDenied)
	}
	deletion := api.ACLApplyRequest{Op: api.ACLDelete, ACLToken: &api.ACLToken{AccessorID: p.Stored.AccessorID}}
	index, _, err := s.config.Commit(ctx, nil, fsm.ACLType, &deletion)
	if fault.Of(err) == fault.NotFound { // a concurrent deletion came first
		err = acl.ErrNotFound
	}
	return api.ACLApplyResponse{Index: index}, err
}

// RefreshKeys keeps the keys of the auth methods current until ctx ends, if ACLs are enabled. Followers do so too,
// so that a new leader has the keys even while their source is down.
func (s *Service) RefreshKeys(ctx context.Context) {
	for s.config.Enabled {
		select {
		case <-ctx.Done():
			return
		case <-time.After(keyCheckInterval):
			s.verifier.Refresh(aclstate.AuthMethods(s.config.State.Read(), ""))
		}
	}
}
