package harness

import (
	"maps"
	"slices"
	"strings"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// defaultTargets returns the default of Faults.Targets.
func (s System) defaultTargets() []string {
	targets := []string{"random", "random", "majority"}
	if s.cluster.exists() {
		targets = append(targets, anyServer, mostServers)
	}
	return append(targets, slices.Sorted(maps.Keys(s.Roles))...)
}

// confine keeps a generated fault within the nodes that it is meant for. The generators choose some targets on their own,
// such as the node at which a trigger fires, which may be a store that the test spares.
func (s System) confine(f nemesis.Fault) nemesis.Fault {
	if s.topology().ClassOf(f.Kind) == "network" { // it always involves other nodes
		return f
	}
	if f.On == nemesis.ActionTrigger().Name { // it follows an action, which is confined itself
		return f
	}
	scopes := s.targetScopes()
	if s.isAction(f) && s.cluster.exists() {
		scopes = slices.DeleteFunc(scopes, func(scope string) bool { return scope == anyServer })
		if strings.Contains(f.Target, anyServer) {
			f.Target = "random"
		}
	}
	isUnlimited := slices.Contains(scopes, anyOwnNode) && (!s.cluster.exists() || slices.Contains(scopes, anyServer))
	if len(scopes) == 0 || isUnlimited {
		return f
	}
	scope := pick(sim.Stream(uint64(f.At.Duration), "confine"), scopes...) // the time is random
	switch {
	case f.Target == "here" && f.Of == "":
		f.Of = scope
	case f.Target != "peer" && f.Target != "random":
	case scope == anyOwnNode:
		f.Target = "random"
	default:
		f.Target = scope
	}
	return f
}

// anyOwnNode is the value of a fault's field Of for all nodes but Tribune's servers.
const anyOwnNode = "servers"

// targetScopes returns the nodes that each entry of Faults.Targets can hit, as a value of a fault's field Of.
func (s System) targetScopes() (scopes []string) {
	for _, target := range s.Faults.Targets {
		for entry := range strings.SplitSeq(target, ",") {
			switch entry = strings.TrimSpace(entry); {
			case s.isNodeOrRole(entry) || entry == nemesis.Follower().Name:
				scopes = append(scopes, entry)
			case strings.Contains(entry, anyServer) || strings.HasSuffix(entry, "%"):
				scopes = append(scopes, anyServer)
			default:
				scopes = append(scopes, anyOwnNode)
			}
		}
	}
	return scopes
}

// canHit reports whether a node is within one of the targetScopes.
func (s System) canHit(scope, node string) bool {
	switch {
	case slices.Contains(s.processes(), scope):
		return scope == node
	case scope == anyOwnNode:
		return slices.Contains(s.ownNodes(), node)
	case scope == anyServer:
		return slices.Contains(s.cluster.servers, node)
	}
	return slices.Contains(s.serving(), node) // the scope is a role, which passes from node to node
}
