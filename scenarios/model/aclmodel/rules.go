package aclmodel

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Level is what a rule grants. Among rules that match equally well, the highest level decides.
type Level int

// The levels.
const (
	Read Level = iota
	List       // only for keys
	Write
	Deny
)

func (l Level) String() string { return [...]string{"read", "list", "write", "deny"}[l] }

// A Permission is access to one resource.
type Permission struct {
	Resource string // such as "key"
	Name     string // empty for a resource without names, such as "operator"
	Level    Level
	Tree     bool // on every possible name that begins with Name
}

func (p Permission) String() string { return fmt.Sprintf("%s:%v on %s", p.Resource, p.Level, p.Name) }

// A Rule sets the level of a name, or of all names with a prefix.
type Rule struct {
	Resource string
	Name     string
	Prefix   bool
	Level    Level
}

// specificity returns how closely the rule matches a permission, or -1 if it does not apply.
func (r Rule) specificity(permission Permission) int {
	switch {
	case r.Resource != permission.Resource:
	case r.Prefix && strings.HasPrefix(permission.Name, r.Name):
		return len(r.Name)
	case r.Name == permission.Name:
		return len(r.Name) + 1
	}
	return -1
}

// Rules are the rules of one or more policies.
type Rules []Rule

// String returns the rules in HCL.
func (rules Rules) String() string {
	var blocks []string
	for _, r := range rules {
		switch {
		case r.Prefix:
			blocks = append(blocks, fmt.Sprintf("%s_prefix %q { policy = %q }", r.Resource, r.Name, r.Level))
		case r.Name != "":
			blocks = append(blocks, fmt.Sprintf("%s %q { policy = %q }", r.Resource, r.Name, r.Level))
		default:
			blocks = append(blocks, fmt.Sprintf("%s = %q", r.Resource, r.Level))
		}
	}
	return strings.Join(blocks, " ")
}

var ruleSyntax = regexp.MustCompile(`([a-z]+)(_prefix)? (?:("(?:[^"\\]|\\.)*") \{ policy )?= "(\w+)"`)

// Parse is the inverse of [Rules.String]. It reports false for any other text.
func Parse(text string) (rules Rules, ok bool) {
	for _, m := range ruleSyntax.FindAllStringSubmatch(text, -1) {
		name, _ := strconv.Unquote(m[3]) // empty if there is none
		rules = append(rules, Rule{m[1], name, m[2] != "", ParseLevel(m[4])})
	}
	return rules, rules.String() == text
}

// ParseLevel returns the level with a name, or else Deny.
func ParseLevel(name string) (l Level) {
	for l < Deny && l.String() != name {
		l++
	}
	return l
}

// The names of templated policies. Service and node identities have the rules of the first two.
const (
	ServiceTemplate = "builtin/service"
	NodeTemplate    = "builtin/node"
	DNSTemplate     = "builtin/dns"
)

// Template returns the rules of a templated policy, for the service or node with a name.
func Template(template, name string) Rules {
	readAll := func(resource string) Rule { return Rule{resource, "", true, Read} }
	switch template {
	case ServiceTemplate:
		return Rules{
			{"service", name, false, Write}, {"service", name + "-sidecar-proxy", false, Write},
			readAll("service"), readAll("node"),
		}
	case NodeTemplate:
		return Rules{{"node", name, false, Write}, readAll("service")}
	case DNSTemplate:
		return Rules{readAll("node"), readAll("service"), readAll("query")}
	}
	return nil
}

// Allow reports whether the rules grant a permission. If none applies, byDefault decides, except on "acl".
func (rules Rules) Allow(permission Permission, byDefault bool) bool {
	if permission.Tree {
		return rules.allowTree(permission, byDefault)
	}
	best, level := -1, Deny
	for _, r := range rules {
		if s := r.specificity(permission); s > best || s == best && r.Level > level {
			best, level = s, r.Level
		}
	}
	switch {
	case best >= 0:
		return level != Deny && level >= permission.Level
	case permission.Resource == "mesh", permission.Resource == "peering":
		return rules.Allow(Permission{Resource: "operator", Level: permission.Level}, byDefault)
	}
	return byDefault && permission.Resource != "acl"
}

// allowTree tries one name of each class that the rules can tell apart: the names in rules, and a name that continues
// each of them in a way that no rule does.
func (rules Rules) allowTree(tree Permission, byDefault bool) bool {
	const other = "\xff" // not in any rule, since rules are UTF-8
	names := []string{tree.Name, tree.Name + other}
	for _, r := range rules {
		if strings.HasPrefix(r.Name, tree.Name) {
			names = append(names, r.Name, r.Name+other)
		}
	}
	return !slices.ContainsFunc(names, func(name string) bool {
		return !rules.Allow(Permission{Resource: tree.Resource, Name: name, Level: tree.Level}, byDefault)
	})
}
