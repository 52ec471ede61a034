package acl

import (
	"fmt"
	"slices"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Environment holds the inputs of a decision other than the token.
type Environment struct {
	Datacenter   string // the datacenter that serves the request
	DefaultAllow bool   // allow if no rule applies, except on the resource ACL
}

// A Grant is a set of rules with the datacenters in which it applies.
type Grant struct {
	Rules       *Rules
	Datacenters []string // empty means all
}

// An Authorizer decides what one token may do. The zero value denies everything. Once built, it is
// safe for concurrent use.
type Authorizer struct {
	env          Environment
	accessor     string
	rules        ruleSet
	version      uint64
	unrestricted bool
}

// New returns an authorizer without rules for the token with the given accessor.
func New(env Environment, accessor string) *Authorizer {
	return &Authorizer{env: env, accessor: accessor}
}

// Unrestricted returns an authorizer that allows everything, as when ACLs are disabled.
func Unrestricted() *Authorizer { return &Authorizer{unrestricted: true} }

// Recovery returns the authorizer of an agent's recovery token, which has agent:write on that agent
// and node:read on all nodes.
func Recovery(node string) *Authorizer {
	rules := &Rules{}
	rules.add(Agent, exact, node, rule{level: Write})
	rules.add(Node, prefix, "", rule{level: Read})
	return &Authorizer{accessor: "agent-recovery:" + node, rules: ruleSet{rules}}
}

// Compile returns the authorizer for the token, roles and policies of id.
func Compile(env Environment, id api.ACLIdentity) (*Authorizer, error) {
	return CompileWith(env, id, func(p *api.ACLPolicy) (*Rules, error) { return Parse(p.Rules) })
}

// CompileWith is like Compile, but calls parse for the rules of each element of id.Policies.
func CompileWith(env Environment, id api.ACLIdentity, parse func(*api.ACLPolicy) (*Rules, error)) (*Authorizer, error) {
	a := New(env, id.Token.AccessorID)
	a.Add(id.Token.ModifyIndex, ImplicitGrants(id.Token.ACLGrants)...)
	for _, r := range id.Roles {
		a.Add(r.ModifyIndex, ImplicitGrants(r.ACLGrants)...)
	}
	for i := range id.Policies {
		p := &id.Policies[i]
		rules, err := parse(p)
		if err != nil {
			return nil, fmt.Errorf("policy %q: %w", p.Name, err)
		}
		a.Add(p.ModifyIndex, Grant{rules, p.Datacenters})
	}
	return a, nil
}

// Add adds the grants of a token, role or policy that was last modified at the given index.
func (a *Authorizer) Add(modifyIndex uint64, grants ...Grant) {
	const fnvPrime = 1099511628211
	a.version = (a.version ^ modifyIndex) * fnvPrime
	for _, g := range grants {
		if len(g.Datacenters) == 0 || slices.Contains(g.Datacenters, a.env.Datacenter) {
			a.rules = append(a.rules, g.Rules)
		}
	}
}

// Version returns a number that changes when the token or one of its roles or policies does.
func (a *Authorizer) Version() uint64 { return a.version }

// Accessor returns the accessor ID of the token.
func (a *Authorizer) Accessor() string { return a.accessor }

// Anonymous reports whether the token is the anonymous one, which applies to requests without a token.
func (a *Authorizer) Anonymous() bool { return a.accessor == api.ACLAnonymousID }

// Enforcing reports whether ACLs are enforced. It is false only for an authorizer from Unrestricted.
func (a *Authorizer) Enforcing() bool { return !a.unrestricted }

// Allows reports whether the token has a permission. The name is empty for resources without names.
func (a *Authorizer) Allows(r Resource, need Level, name string) bool {
	return a.unrestricted || a.decide(r, a.rules.match(r, name).level, need)
}

func (a *Authorizer) decide(r Resource, have, need Level) bool {
	if have == unset {
		return a.env.DefaultAllow && r != ACL
	}
	return have.grants(need)
}

// Check is like Allows, but returns an error of kind fault.Denied that names the missing permission.
func (a *Authorizer) Check(r Resource, need Level, name string) error {
	if a.Allows(r, need, name) {
		return nil
	}
	return a.denied(r, need, name)
}

// AllowsAll reports whether the token has a permission for every possible name that begins with prefix.
func (a *Authorizer) AllowsAll(r Resource, need Level, prefix string) bool {
	return a.unrestricted ||
		a.decide(r, a.rules.longestPrefix(r, prefix).level, need) && !a.rules.restrictsBelow(r, need, prefix)
}

// CheckTree checks the permission to write every possible key that begins with root.
func (a *Authorizer) CheckTree(root string) error {
	if a.AllowsAll(Key, Write, root) {
		return nil
	}
	return a.denied(Key, Write, root)
}

// Authorize is like Allows, but takes the resource and the access as strings. It also accepts the resource
// "intention" and, for keys, the access "write-prefix".
func (a *Authorizer) Authorize(resource, access, name string) (bool, error) {
	intention := resource == "intention"
	r, known := parseResource(resource)
	if intention {
		r, known = Service, true
	}
	need := parseLevel(r, access)
	switch {
	case !known:
		return false, fault.New(fault.Invalid, "Invalid ACL resource requested: %q", resource)
	case r == Key && strings.EqualFold(access, "write-prefix"):
		return a.CheckTree(name) == nil, nil
	case need == unset || need == deny:
		return false, fault.New(fault.Invalid, "Invalid access level for %s resource: %q", resource, access)
	case intention:
		return a.unrestricted || a.decide(r, intentionLevel(a.rules.match(r, name)), need), nil
	case !r.named():
		name = ""
	}
	return a.Allows(r, need, name), nil
}

// intentionLevel returns what a service rule grants on the service's intentions.
func intentionLevel(r rule) Level {
	switch {
	case r.intentions != unset:
		return r.intentions
	case r.level == Write:
		return Read
	}
	return r.level
}
