package aclstate

import (
	"errors"
	"time"

	"tribune/impl/acl/binding"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/store"
)

// Login is the command that creates the token of a login. It holds neither the JWT nor its claims.
type Login struct {
	Token       api.ACLToken
	MethodIndex uint64 // the ModifyIndex of the version of Token.AuthMethod that accepted the JWT
}

// ErrMethodChanged means that a login's auth method was changed or deleted after it accepted the JWT.
var ErrMethodChanged = errors.New("the auth method has changed during the login; try again")

var errNothingBound = fault.New(fault.Denied, "%s: no binding rule of the auth method grants anything to this login",
	fault.TextPermissionDenied)

// PrepareLogin returns the command for a login that the method m has accepted. The token gets the grants of all
// of m's rules that select the claims.
func PrepareLogin(tx *store.Txn, m api.ACLAuthMethod, claims binding.Claims, datacenter, description string,
	now time.Time) (Login, error) {
	if !isCurrent(tx, m.Name, m.ModifyIndex) {
		return Login{}, ErrMethodChanged
	}
	t := api.ACLToken{Description: description, Local: m.TokenLocality != api.ACLGlobalTokens}
	for rule := range bindingRules.scan(tx, "method", m.Name) {
		if !rule.Selects(claims) {
			continue
		}
		name, err := rule.Name(claims)
		if err != nil {
			return Login{}, invalid("%w (binding rule %s)", err, rule.ID)
		}
		bind(tx, &t, rule, name, datacenter)
	}
	if grantsNothing(t) {
		return Login{}, errNothingBound
	}
	err := prepareToken(&t, api.ACLCreate, time.Duration(m.MaxTokenTTL), now.UTC())
	t.AuthMethod = m.Name
	return Login{t, m.ModifyIndex}, err
}

// bind adds to t what a rule grants under a name. It skips a role or policy that does not exist.
func bind(tx *store.Txn, t *api.ACLToken, rule *binding.Rule, name, datacenter string) {
	switch rule.BindType {
	case api.ACLBindService:
		t.ServiceIdentities = append(t.ServiceIdentities, api.ACLServiceIdentity{ServiceName: name})
	case api.ACLBindNode:
		t.NodeIdentities = append(t.NodeIdentities, api.ACLNodeIdentity{NodeName: name, Datacenter: datacenter})
	case api.ACLBindRole:
		if role := roles.lookup(tx, "", name); role != nil {
			t.Roles = append(t.Roles, role.link())
		}
	case api.ACLBindPolicy:
		if policy := policies.lookup(tx, "", name); policy != nil {
			t.Policies = append(t.Policies, policy.link())
		}
	case api.ACLBindTemplate:
		templated := api.ACLTemplatedPolicy{TemplateName: rule.BindName}
		if name != "" {
			templated.TemplateVariables = &api.ACLTemplateVariables{Name: name}
		}
		t.TemplatedPolicies = append(t.TemplatedPolicies, templated)
	}
}

func grantsNothing(t api.ACLToken) bool {
	return len(t.Policies)+len(t.Roles)+len(t.ServiceIdentities)+len(t.NodeIdentities)+len(t.TemplatedPolicies) == 0
}

func isCurrent(tx *store.Txn, method string, modifyIndex uint64) bool {
	m := methods.get(tx, method)
	return m != nil && m.ModifyIndex == modifyIndex
}

// ApplyLogin applies the command at an index. The order of the log decides a race with the deletion of the method,
// so that no token outlives it.
func ApplyLogin(tx *store.Txn, index uint64, l Login) (api.ACLApplyResponse, error) {
	t := l.Token
	if !isCurrent(tx, t.AuthMethod, l.MethodIndex) {
		return api.ACLApplyResponse{}, ErrMethodChanged
	}
	t.Policies, t.Roles = currentLinks(tx, policies, t.Policies), currentLinks(tx, roles, t.Roles)
	if grantsNothing(t) {
		return api.ACLApplyResponse{}, errNothingBound
	}
	return Apply(tx, index, api.ACLApplyRequest{Op: api.ACLCreate, ACLToken: &t})
}
