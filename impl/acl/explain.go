package acl

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"tribune/impl/api"
)

// An EffectiveRule is the merged rule of several policies for one name or prefix.
type EffectiveRule struct {
	Resource Resource
	Name     string
	Prefix   bool
	Level    Level
	Policy   *api.ACLPolicy // the first policy with a rule of this Level
}

// Explain merges the rules of the policies that apply in a datacenter, for display. The result is
// sorted by resource and name, so that a rule follows the prefix rules that it overrides.
func Explain(datacenter string, policies []api.ACLPolicy) ([]EffectiveRule, error) {
	type ruleKey struct {
		resource Resource
		scope    scope
		name     string
	}
	merged := map[ruleKey]EffectiveRule{}
	for _, p := range policies {
		if len(p.Datacenters) > 0 && !slices.Contains(p.Datacenters, datacenter) {
			continue
		}
		rules, err := Parse(p.Rules)
		if err != nil {
			return nil, fmt.Errorf("policy %q: %w", p.Name, err)
		}
		for r := range numResources {
			for s := range numScopes {
				if rules.trees[r][s] == nil {
					continue
				}
				for name := range rules.trees[r][s].ToMap() {
					key := ruleKey{r, s, name}
					if level := rules.get(r, s, name).level; level > merged[key].Level {
						merged[key] = EffectiveRule{r, name, s == prefix, level, &p}
					}
				}
			}
		}
	}
	var sorted []EffectiveRule
	for _, key := range slices.SortedFunc(maps.Keys(merged), func(a, b ruleKey) int {
		return cmp.Or(cmp.Compare(a.resource, b.resource), cmp.Compare(a.name, b.name), cmp.Compare(b.scope, a.scope))
	}) {
		sorted = append(sorted, merged[key])
	}
	return sorted, nil
}
