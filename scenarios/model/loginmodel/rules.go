package loginmodel

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"tribune/scenarios/model/aclmodel"
)

// A Condition is a selector: its text, and its meaning.
type Condition struct {
	Selector string
	holds    func(JWT) bool
}

// Has selects the JWTs that have a claim.
func Has(claim string) Condition {
	return Condition{fmt.Sprintf("%q in value", claim), func(j JWT) bool {
		_, ok := j.Values[claim]
		return ok
	}}
}

// Lacks selects the JWTs that lack a claim.
func Lacks(claim string) Condition {
	return Condition{fmt.Sprintf("%q not in value", claim), func(j JWT) bool { return !Has(claim).holds(j) }}
}

// Equals selects the JWTs in which a claim has a value that is not empty.
func Equals(claim, value string) Condition {
	return Condition{fmt.Sprintf("value.%s == %q", claim, value), func(j JWT) bool { return j.Values[claim] == value }}
}

// InGroup selects the JWTs whose list groups has an element.
func InGroup(group string) Condition {
	return Condition{fmt.Sprintf("%q in list.groups", group), func(j JWT) bool { return slices.Contains(j.Groups, group) }}
}

// InAnyGroup selects the JWTs whose list groups has an element. The empty string is none.
func InAnyGroup() Condition {
	return Condition{"list.groups is not empty", func(j JWT) bool { return strings.Join(j.Groups, "") != "" }}
}

// The types of rules.
const (
	Service = "service"
	Node    = "node"
	Role    = "role"
	Policy  = "policy"
	// Templated binds the templated policy aclmodel.ServiceTemplate.
	Templated = "templated-policy"
)

// A Rule is a binding rule. The name that it binds is Prefix, followed by the value of Claim unless that is empty.
type Rule struct {
	If                  Condition
	Type, Prefix, Claim string
}

// BindName returns the name in the syntax of the API.
func (r Rule) BindName() string {
	if r.Claim == "" {
		return r.Prefix
	}
	return r.Prefix + "${value." + r.Claim + "}"
}

// A Grant is an identity, a link or a templated policy of a token, as the type of its rule and a name: "role ops".
type Grant string

// NewGrant returns the grant of a rule's type and a name.
func NewGrant(typ, name string) Grant { return Grant(typ + " " + name) }

var (
	identityName = regexp.MustCompile(`^[a-z0-9]([a-z0-9_-]*[a-z0-9])?$`)
	linkName     = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)
)

// bind applies the rules to a valid JWT.
func (m Method) bind(j JWT) (_ Outcome, grants []Grant) {
	for _, r := range m.Rules {
		name := r.Prefix + strings.ToLower(j.Values[r.Claim])
		grant, isLink := NewGrant(r.Type, name), r.Type == Role || r.Type == Policy
		switch {
		case !r.If.holds(j):
		case isLink && !linkName.MatchString(name), !isLink && !identityName.MatchString(name):
			return BadName, nil
		case !isLink || m.Links[grant] != nil:
			grants = append(grants, grant)
		}
	}
	if len(grants) == 0 {
		return Unbound, nil
	}
	slices.Sort(grants)
	return Accepted, slices.Compact(grants)
}

// RulesOf returns the rules of a token with the given grants.
func (m Method) RulesOf(grants []Grant) (rules aclmodel.Rules) {
	for _, g := range grants {
		switch typ, name, _ := strings.Cut(string(g), " "); typ {
		case Service, Templated:
			rules = append(rules, aclmodel.Template(aclmodel.ServiceTemplate, name)...)
		case Node:
			rules = append(rules, aclmodel.Template(aclmodel.NodeTemplate, name)...)
		default:
			rules = append(rules, m.Links[g]...)
		}
	}
	return rules
}
