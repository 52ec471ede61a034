package aclserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/acl"
	"tribune/impl/acl/binding"
	"tribune/impl/acl/jwtauth"
	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/store"
)

const maxMethodName = 128

// AuthMethods lists auth methods without their Config, or returns the one that r names in full.
func (s *Service) AuthMethods(tx *store.Txn, _ Principal, r api.ACLRequest) (api.List[api.ACLAuthMethod], error) {
	methods := aclstate.AuthMethods(tx, r.Name)
	if r.Name == "" {
		for i := range methods {
			methods[i].Config = nil
		}
	}
	return api.List[api.ACLAuthMethod]{Items: methods}, nil
}

// BindingRules lists binding rules.
func (s *Service) BindingRules(tx *store.Txn, _ Principal, r api.ACLRequest) (api.List[api.ACLBindingRule], error) {
	return api.List[api.ACLBindingRule]{Items: aclstate.BindingRules(tx, r)}, nil
}

// ApplyMethod creates, updates or deletes an auth method or a binding rule of this datacenter.
func (s *Service) ApplyMethod(ctx context.Context, p Principal, r api.ACLMethodRequest) (resp api.ACLMethodResponse, err error) {
	if err := s.config.EnableLogin(ctx); err != nil {
		return resp, err
	}
	switch tx := s.config.State.Read(); {
	case r.Op == api.ACLDelete:
	case r.Method != nil:
		r.Method = new(*r.Method)
		if err := s.prepareMethod(ctx, tx, r.Method); err != nil {
			return resp, fault.New(fault.Internal, "Invalid Auth Method: %w", err)
		}
	case r.Rule != nil:
		r.Rule = new(*r.Rule)
		if err := prepareRule(tx, r.Rule, r.Op); err != nil {
			return resp, fault.New(fault.Internal, "Invalid Binding Rule: %w", err)
		}
	}
	r.KeepGlobal = s.Secondary()
	r.Token = "" // the log must not hold the caller's secret
	_, result, err := s.config.Commit(ctx, p.Stored, fsm.ACLMethodType, &r)
	resp, _ = result.(api.ACLMethodResponse)
	return resp, err
}

// prepareMethod validates and completes a method, and fetches its keys.
func (s *Service) prepareMethod(ctx context.Context, tx *store.Txn, m *api.ACLAuthMethod) error {
	if old := aclstate.AuthMethod(tx, m.Name); old != nil {
		if m.Type != "" && m.Type != old.Type {
			return errors.New("the Type field of an Auth Method is immutable")
		}
		m.Name, m.Type = old.Name, old.Type
	}
	switch ttl := time.Duration(m.MaxTokenTTL); {
	case !validMethodName(m.Name):
		return fmt.Errorf("invalid Name. Only alphanumeric characters, '-' and '_' are allowed, from 1 to %d of them",
			maxMethodName)
	case ttl != 0 && ttl < aclstate.MinTokenTTL:
		return fmt.Errorf("MaxTokenTTL %v cannot be less than %v", ttl, aclstate.MinTokenTTL)
	case m.TokenLocality != "" && m.TokenLocality != api.ACLLocalTokens && m.TokenLocality != api.ACLGlobalTokens:
		return errors.New("TokenLocality should be one of 'local' or 'global'")
	}
	if err := s.checkMayIssue(tx, *m); err != nil {
		return err
	}
	// Store the Config as it returns from a snapshot, which holds it as a map.
	var config map[string]any
	if len(m.Config) > 0 && json.Unmarshal(m.Config, &config) != nil {
		return errors.New("error decoding config: not a JSON object")
	}
	m.Config, _ = json.Marshal(config) // what was decoded can be encoded
	return s.verifier.Check(ctx, *m)
}

func validMethodName(name string) bool { return len(name) <= maxMethodName && acl.ValidName(name) }

// checkMayIssue returns an error if this datacenter cannot create the tokens of a method.
func (s *Service) checkMayIssue(tx *store.Txn, m api.ACLAuthMethod) error {
	switch {
	case !s.Secondary():
	case m.TokenLocality == api.ACLGlobalTokens:
		return fmt.Errorf("TokenLocality 'global' can only be used in the primary datacenter, %s", s.config.Primary)
	case !s.hasTokenReplica(tx):
		return errNoLocalTokens
	}
	return nil
}

// prepareRule validates and completes a binding rule.
func prepareRule(tx *store.Txn, rule *api.ACLBindingRule, op api.ACLOp) (err error) {
	if op == api.ACLUpdate {
		old := aclstate.BindingRules(tx, api.ACLRequest{ID: rule.ID})
		if rule.ID == "" || len(old) == 0 {
			return fmt.Errorf("cannot find binding rule %.64s", rule.ID)
		}
		if rule.AuthMethod = cmp.Or(rule.AuthMethod, old[0].AuthMethod); !names.Equal(rule.AuthMethod, old[0].AuthMethod) {
			return errors.New("the AuthMethod field of a Binding Rule is immutable")
		}
	} else if rule.ID, err = uuid.GenerateUUID(); err != nil {
		return err
	}
	method := aclstate.AuthMethod(tx, rule.AuthMethod)
	if method == nil {
		return fmt.Errorf("cannot find auth method with name %.128q", rule.AuthMethod)
	}
	config, err := jwtauth.Parse(*method)
	if err != nil {
		return fmt.Errorf("the auth method %q cannot be used: %w", method.Name, err)
	}
	return binding.Check(*rule, config.Mapped())
}
