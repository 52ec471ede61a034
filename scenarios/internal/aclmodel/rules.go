// Package aclmodel is the reference model of access control: what rules allow, and which of a token's
// successive rule sets may have decided a request. It shares no code with the agent.
package aclmodel

import (
	"fmt"
	"strings"
)

// Level is what a rule grants. Among rules that match equally well, the highest level decides.
type Level int

// The levels.
const (
	Read Level = iota
	Write
	Deny
)

func (l Level) String() string { return [...]string{"read", "write", "deny"}[l] }

// A Permission is read or write access to one named resource.
type Permission struct {
	Resource string // such as "key"
	Name     string
	Level    Level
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
		if r.Prefix {
			r.Resource += "_prefix"
		}
		blocks = append(blocks, fmt.Sprintf("%s %q { policy = %q }", r.Resource, r.Name, r.Level))
	}
	return strings.Join(blocks, " ")
}

// Allow reports whether the rules grant a permission. If none applies, it returns byDefault.
func (rules Rules) Allow(permission Permission, byDefault bool) bool {
	best, level := -1, Deny
	for _, r := range rules {
		if s := r.specificity(permission); s > best || s == best && r.Level > level {
			best, level = s, r.Level
		}
	}
	if best < 0 {
		return byDefault
	}
	return level != Deny && level >= permission.Level
}
