package aclstate

import (
	"errors"
	"fmt"

	"tribune/impl/acl/binding"
	"tribune/impl/api"
	"tribune/impl/store"
)

// Dump is the content of the tables.
type Dump struct {
	Tokens         []api.ACLToken
	Policies       []api.ACLPolicy
	Roles          []api.ACLRole
	Seeds          []string // digests of the secrets of the initial tokens that were created
	BootstrapIndex uint64   // index of the last bootstrap, or 0; see ResetIndex
	Index          uint64   // index of the last change, or of the snapshot archive that the Dump was read from

	AuthMethods  []api.ACLAuthMethod  `codec:",omitempty"`
	BindingRules []api.ACLBindingRule `codec:",omitempty"`
	ListIndexes  map[List]uint64      `codec:",omitempty"`
}

// Empty reports whether d has no tokens, policies or roles.
func (d Dump) Empty() bool { return len(d.Tokens)+len(d.Policies)+len(d.Roles) == 0 }

// UsesLogin reports whether d has auth methods or binding rules.
func (d Dump) UsesLogin() bool { return len(d.AuthMethods)+len(d.BindingRules) > 0 }

// Export returns the content of the tables, each sorted by its primary key.
func Export(tx *store.Txn) (d Dump, err error) {
	for row := range tokens.scan(tx, "id") {
		d.Tokens = append(d.Tokens, row.ACLToken)
	}
	for row := range policies.scan(tx, "id") {
		d.Policies = append(d.Policies, row.ACLPolicy)
	}
	for row := range roles.scan(tx, "id") {
		d.Roles = append(d.Roles, row.ACLRole)
	}
	for row := range initialTokens.scan(tx, "id") {
		d.Seeds = append(d.Seeds, row.Digest)
	}
	d.AuthMethods, d.BindingRules = AuthMethods(tx, ""), BindingRules(tx, api.ACLRequest{})
	if d.BootstrapIndex, err = ResetIndex(tx); err != nil {
		return d, err
	}
	if d.ListIndexes, err = exportIndexes(tx); err != nil {
		return d, err
	}
	d.Index, err = tx.Index(changeIndex)
	return d, err
}

// Import fills empty tables with a Dump.
func Import(tx *store.Txn, d Dump) error {
	errs := []error{importIndexes(tx, d)}
	for _, t := range d.Tokens {
		errs = append(errs, insertToken(tx, t))
	}
	for _, p := range d.Policies {
		errs = append(errs, insertPolicy(tx, p))
	}
	for _, r := range d.Roles {
		errs = append(errs, insertRole(tx, r))
	}
	for _, s := range d.Seeds {
		errs = append(errs, initialTokens.insert(tx, d.Index, &initialTokenRow{s}))
	}
	for _, m := range d.AuthMethods {
		errs = append(errs, methods.insert(tx, m.ModifyIndex, &m))
	}
	for _, r := range d.BindingRules {
		errs = append(errs, bindingRules.insert(tx, r.ModifyIndex, binding.Compile(r)))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("restore ACLs: %w", err)
	}
	return nil
}
