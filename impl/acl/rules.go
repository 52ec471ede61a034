package acl

import (
	"cmp"
	"slices"
	"strings"

	"github.com/armon/go-radix"
)

// Resource is a kind of object that rules protect.
type Resource uint8

// The resources. Rules for those listed before ACL apply to a name or prefix; for Agent and Session
// it is a node name.
const (
	Agent Resource = iota
	Event
	Key
	Node
	Query
	Service
	Session
	ACL
	Keyring
	Mesh
	Operator
	Peering
	numResources
)

var resourceNames = [numResources]string{
	"agent", "event", "key", "node", "query", "service", "session", "acl", "keyring", "mesh", "operator", "peering",
}

// String returns the resource's keyword in rules.
func (r Resource) String() string { return resourceNames[r] }

func (r Resource) named() bool { return r < ACL }

func parseResource(word string) (Resource, bool) {
	i := slices.Index(resourceNames[:], word)
	return Resource(i), i >= 0
}

// Level is what a rule grants or a request needs.
type Level uint8

// The levels, from the weakest to the strongest. Write implies List, which implies Read.
const (
	unset Level = iota
	Read
	List
	Write
	deny
)

var levelNames = [...]string{"", "read", "list", "write", "deny"}

// String returns the level's keyword in rules.
func (l Level) String() string { return levelNames[l] }

func (l Level) grants(need Level) bool { return l != deny && l >= need }

// parseLevel returns unset for a word that is not a level of the resource.
func parseLevel(r Resource, word string) Level {
	l := Level(max(slices.Index(levelNames[:], strings.ToLower(word)), 0))
	if l == List && r != Key {
		return unset
	}
	return l
}

// A rule is the access that a policy grants on one name or prefix.
type rule struct {
	level      Level
	intentions Level // access to a service's intentions; may be unset
}

func (r rule) merge(other rule) rule {
	return rule{max(r.level, other.level), max(r.intentions, other.intentions)}
}

// scope specifies whether a rule is for one name or for all names with a prefix.
type scope uint8

const (
	exact scope = iota
	prefix
	numScopes
)

// Rules are the parsed rules of a policy. They are immutable and safe for concurrent use.
type Rules struct {
	// A resource without names has at most an exact rule for "". Empty trees are nil.
	trees [numResources][numScopes]*radix.Tree
	// legacy is set if the source repeats an argument; see Legacy.
	legacy *Rules
}

// RepeatsArgument reports whether the source of the rules sets an argument more than once.
func (p *Rules) RepeatsArgument() bool { return p.legacy != nil }

// Legacy returns the rules as release 0.1.0 reads them, for its log entries: of a repeated argument
// the strongest value counts, not the last.
func (p *Rules) Legacy() *Rules { return cmp.Or(p.legacy, p) }

// add merges a rule with the one that has the same scope and name.
func (p *Rules) add(r Resource, s scope, name string, added rule) {
	p.set(r, s, name, p.get(r, s, name).merge(added))
}

func (p *Rules) set(r Resource, s scope, name string, to rule) {
	if p.trees[r][s] == nil {
		p.trees[r][s] = radix.New()
	}
	p.trees[r][s].Insert(name, to)
}

// get returns the rule with exactly this scope and name, or the zero rule.
func (p *Rules) get(r Resource, s scope, name string) rule {
	if tree := p.trees[r][s]; tree != nil {
		if found, ok := tree.Get(name); ok {
			return found.(rule)
		}
	}
	return rule{}
}

// ruleSet holds the rules of several policies.
type ruleSet []*Rules

// get merges the rules with exactly this scope and name.
func (set ruleSet) get(r Resource, s scope, name string) rule {
	var merged rule
	for _, p := range set {
		merged = merged.merge(p.get(r, s, name))
	}
	return merged
}

// longestPrefix merges the prefix rules that have the longest match with name.
func (set ruleSet) longestPrefix(r Resource, name string) rule {
	var best rule
	longest := -1
	for _, p := range set {
		tree := p.trees[r][prefix]
		if tree == nil {
			continue
		}
		switch matched, found, ok := tree.LongestPrefix(name); {
		case ok && len(matched) > longest:
			best, longest = found.(rule), len(matched)
		case ok && len(matched) == longest:
			best = best.merge(found.(rule))
		}
	}
	return best
}

// match returns the rule that applies to a name, or the zero rule. Mesh and Peering fall back to the
// rule for Operator.
func (set ruleSet) match(r Resource, name string) rule {
	if found := set.get(r, exact, name); found.level != unset {
		return found
	}
	if r == Mesh || r == Peering {
		return set.get(Operator, exact, "")
	}
	return set.longestPrefix(r, name)
}

// restrictsBelow reports whether a merged rule whose name begins with root grants less than need.
func (set ruleSet) restrictsBelow(r Resource, need Level, root string) bool {
	restricted := false
	for _, p := range set {
		for s, tree := range p.trees[r] {
			if tree == nil || restricted {
				continue
			}
			tree.WalkPrefix(root, func(name string, _ any) (stop bool) {
				restricted = !set.get(r, scope(s), name).level.grants(need)
				return restricted
			})
		}
	}
	return restricted
}
