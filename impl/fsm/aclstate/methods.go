package aclstate

import (
	"errors"

	"tribune/impl/acl/binding"
	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/base/fault"
	"tribune/impl/store"
)

// AuthMethod returns the auth method with a name, or nil. It must not be modified.
func AuthMethod(tx *store.Txn, name string) *api.ACLAuthMethod { return methods.get(tx, name) }

// AuthMethods lists the auth methods by name, or only the one with a name that is not empty.
func AuthMethods(tx *store.Txn, name string) []api.ACLAuthMethod {
	var found []api.ACLAuthMethod
	for m := range methods.candidates(tx, name, "") {
		found = append(found, *m)
	}
	return found
}

// BindingRules lists the binding rules that match r, by ID.
func BindingRules(tx *store.Txn, r api.ACLRequest) []api.ACLBindingRule {
	var found []api.ACLBindingRule
	for rule := range bindingRules.candidates(tx, r.ID, "") {
		if r.AuthMethod == "" || names.Equal(r.AuthMethod, rule.AuthMethod) {
			found = append(found, rule.ACLBindingRule)
		}
	}
	return found
}

// ApplyMethod applies a write of an auth method or a binding rule at an index. The leader has validated the object.
func ApplyMethod(tx *store.Txn, index uint64, r api.ACLMethodRequest) (resp api.ACLMethodResponse, err error) {
	set := r.Op == api.ACLCreate || r.Op == api.ACLUpdate
	switch {
	case r.Method != nil && set:
		resp.Method, err = setMethod(tx, index, *r.Method, r.CAS)
	case r.Method != nil && r.Op == api.ACLDelete:
		err = deleteMethod(tx, index, r.Method.Name, r.KeepGlobal)
	case r.Rule != nil && set:
		resp.Rule, err = setBindingRule(tx, index, r)
	case r.Rule != nil && r.Op == api.ACLDelete:
		err = deleteBindingRule(tx, index, r.Rule.ID)
	default:
		err = invalid("invalid ACL operation %q", r.Op)
	}
	return resp, err
}

func setMethod(tx *store.Txn, index uint64, m api.ACLAuthMethod, cas uint64) (*api.ACLAuthMethod, error) {
	m.CreateIndex, m.ModifyIndex = index, index
	switch old := methods.get(tx, m.Name); {
	case old != nil:
		if err := checkCAS(cas, old.RaftIndex); err != nil {
			return nil, err
		}
		m.CreateIndex = old.CreateIndex
	case cas != 0:
		return nil, invalid("cannot find auth method with name %q", m.Name)
	}
	return &m, methods.insert(tx, index, new(m))
}

// deleteMethod deletes a method with its rules and its tokens.
func deleteMethod(tx *store.Txn, index uint64, name string, keepGlobal bool) error {
	if methods.get(tx, name) == nil {
		return fault.New(fault.NotFound, "Cannot find auth method to delete")
	}
	var ruleIDs, accessors []string
	for rule := range bindingRules.scan(tx, "method", name) {
		ruleIDs = append(ruleIDs, rule.ID)
	}
	for t := range tokens.scan(tx, "id") {
		if names.Equal(t.AuthMethod, name) && (t.Local || !keepGlobal) {
			accessors = append(accessors, t.AccessorID)
		}
	}
	return errors.Join(
		tokens.remove(tx, index, accessors...),
		bindingRules.remove(tx, index, ruleIDs...),
		methods.remove(tx, index, name),
	)
}

func setBindingRule(tx *store.Txn, index uint64, r api.ACLMethodRequest) (*api.ACLBindingRule, error) {
	rule := *r.Rule
	rule.CreateIndex, rule.ModifyIndex = index, index
	switch old := bindingRules.get(tx, rule.ID); {
	case old == nil && r.Op == api.ACLUpdate:
		return nil, invalid("cannot find binding rule %s", rule.ID)
	case methods.get(tx, rule.AuthMethod) == nil:
		return nil, invalid("cannot find auth method with name %q", rule.AuthMethod)
	case old != nil:
		if err := checkCAS(r.CAS, old.RaftIndex); err != nil {
			return nil, err
		}
		rule.ID, rule.CreateIndex = old.ID, old.CreateIndex
	}
	return &rule, bindingRules.insert(tx, index, binding.Compile(rule))
}

func deleteBindingRule(tx *store.Txn, index uint64, id string) error {
	if bindingRules.get(tx, id) == nil {
		return fault.New(fault.NotFound, "Cannot find binding rule to delete")
	}
	return bindingRules.remove(tx, index, id)
}
