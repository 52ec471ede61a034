package debugger

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// In the argument of a command, "$leader" stands for the node that last took the role leader, and "$former-leader" for
// the node that had it before. Such a command also works in a run in which other nodes have the roles.
const (
	holderPrefix = "$"
	formerPrefix = "$former-"
)

// holders are the terms of the last two nodes that took a role. A Node is "" if there is no such term.
type holders struct{ last, former Term }

// holdersByRole returns the holders of each role of the run, at the current position.
func (s *Session) holdersByRole() map[string]holders {
	byRole := map[string]holders{}
	for _, t := range s.run.Terms {
		h := byRole[t.Role]
		if t.At <= s.now() {
			if t.Node != h.last.Node {
				h.former = h.last
			}
			h.last = t
		}
		byRole[t.Role] = h
	}
	return byRole
}

// expandRoles replaces the roles in the argument of a command by the names of their nodes.
func (s *Session) expandRoles(arg string) (string, error) {
	nodes := map[string]string{}
	for role, h := range s.holdersByRole() {
		nodes[holderPrefix+role] = h.last.Node
		nodes[formerPrefix+role] = h.former.Node
	}
	// In reverse order, "$leader-of-b" is replaced before "$leader".
	for _, word := range slices.Backward(slices.Sorted(maps.Keys(nodes))) {
		if nodes[word] == "" && strings.Contains(arg, word) {
			return "", fmt.Errorf("no node is %s at %v; go to a later moment", word, s.now())
		}
		arg = strings.ReplaceAll(arg, word, nodes[word])
	}
	return arg, nil
}

// printRoles prints, for each role, the last node that took it at or before the current position.
func (s *Session) printRoles() {
	byRole := s.holdersByRole()
	maps.DeleteFunc(byRole, func(_ string, h holders) bool { return h.last.Node == "" })
	for _, role := range slices.Sorted(maps.Keys(byRole)) {
		t := byRole[role].last
		s.Printf("%s was the last to become %s, at %v", t.Node, role, t.At)
		if t.Number > 0 {
			s.Printf(", in term %d", t.Number)
		}
		s.Printf("\n")
	}
	if len(byRole) == 0 {
		s.Printf("no leader is recorded up to here\n")
	}
}
