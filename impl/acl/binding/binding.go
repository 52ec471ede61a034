// Package binding evaluates binding rules: whether a rule selects a login, and the name of what it then grants.
package binding

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/api/filter"
)

// Claims are the verified facts about a login, under the names that its auth method maps them to. A claim that
// the login lacks is absent from the maps, not empty, so that selectors can test for it.
type Claims struct {
	Values map[string]string   `bexpr:"value"`
	Lists  map[string][]string `bexpr:"list"`
	Mapped []string            `bexpr:"-"` // all names that Values could have
}

// A Rule is a binding rule with its compiled selector.
type Rule struct {
	api.ACLBindingRule
	keep func([]Claims) ([]Claims, error) // nil if the selector is invalid
}

// Compile compiles the selector of r. If that is invalid, as it may be in a snapshot, the rule selects nothing.
func Compile(r api.ACLBindingRule) *Rule {
	keep, _ := filter.By[Claims](r.Selector)
	return &Rule{r, keep}
}

// Selects reports whether the rule applies to a login.
func (r *Rule) Selects(c Claims) bool {
	if r.keep == nil {
		return false
	}
	kept, err := r.keep([]Claims{c})
	return err == nil && len(kept) == 1
}

// Name returns the name of the service, node, role or policy that the rule grants to a login. For a templated
// policy it returns the argument, which is empty if the template takes none.
func (r *Rule) Name(c Claims) (string, error) {
	text, valid := r.BindName, acl.ValidIdentityName
	switch r.BindType {
	case api.ACLBindService, api.ACLBindNode:
	case api.ACLBindRole:
		valid = acl.ValidName
	case api.ACLBindPolicy:
		valid = acl.ValidPolicyName
	case api.ACLBindTemplate:
		switch template, ok := acl.FindTemplate(r.BindName); {
		case !ok:
			return "", fmt.Errorf("BindName does not match existing template name: %.64s", r.BindName)
		case !template.TakesName():
			return "", nil
		case r.BindVars == nil:
			return "", fmt.Errorf("the template %s needs BindVars with a Name", r.BindName)
		}
		text = r.BindVars.Name
	default:
		return "", fmt.Errorf("unknown BindType %.64q: use service, node, role, policy or templated-policy", r.BindType)
	}
	name, err := interpolate(text, c)
	if err != nil {
		return "", err
	}
	if !valid(name) {
		return "", fmt.Errorf("invalid bind name: %q", name)
	}
	return name, nil
}

// maxName is the length of the longest name that anything can be bound to.
const maxName = 256

// interpolate replaces each ${value.NAME} in text by that claim in lower case, or by nothing if it is absent.
func interpolate(text string, c Claims) (string, error) {
	var b strings.Builder
	for text != "" {
		literal, rest, found := strings.Cut(text, "${")
		b.WriteString(literal)
		variable, rest, closed := strings.Cut(rest, "}")
		variable = strings.TrimSpace(variable)
		switch name, isValue := strings.CutPrefix(variable, "value."); {
		case !found:
		case !closed:
			return "", errors.New(`"${" lacks its "}"`)
		case !isValue || !slices.Contains(c.Mapped, name):
			return "", fmt.Errorf("unknown variable accessed: %.64s; use value.NAME with a name from ClaimMappings", variable)
		default:
			b.WriteString(strings.Map(lowerASCII, c.Values[name]))
		}
		if b.Len() > maxName {
			return "", fmt.Errorf("invalid bind name: %.32q... has more than %d bytes", b.String(), maxName)
		}
		text = rest
	}
	return b.String(), nil
}

// lowerASCII leaves other letters alone, which makes the name invalid. unicode.ToLower would turn the Kelvin sign
// into k, and so bind a name that the issuer of the claim never approved.
func lowerASCII(r rune) rune {
	if 'A' <= r && r <= 'Z' {
		return r + 'a' - 'A'
	}
	return r
}

// Check returns an error if a new rule is invalid for an auth method that maps claims to the given names.
func Check(r api.ACLBindingRule, mapped []string) error {
	if _, err := filter.By[Claims](r.Selector); err != nil {
		return fmt.Errorf("the Selector is invalid: %w", err)
	}
	switch {
	case r.BindType == "":
		return errors.New("no BindType is set")
	case r.BindName == "":
		return errors.New("no BindName is set")
	case r.BindVars != nil && r.BindType != api.ACLBindTemplate:
		return errors.New("BindVars cannot be set when bind type is not templated-policy")
	}
	example := Claims{Values: map[string]string{}, Mapped: mapped}
	for _, name := range mapped {
		example.Values[name] = "x"
	}
	if _, err := (&Rule{ACLBindingRule: r}).Name(example); err != nil {
		return fmt.Errorf("invalid BindName or BindVars: %w", err)
	}
	return nil
}
