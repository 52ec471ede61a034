package hazard

import (
	"slices"
	"strings"
	"time"

	"tribune/sim"
	"tribune/sim/nemesis"
)

const (
	// AnyServer is the target of a fault for one random server of a Tribune cluster.
	AnyServer = "tribune-server"
	// AnyOwnNode is the value of a fault's field Of for all nodes but those servers.
	AnyOwnNode = "servers"
)

// Effective gives each partition that would cut nothing, such as a ring of three nodes, another of the system's shapes
// or a single target. It removes the partition if that does not help. It confines the other faults to the system's targets.
func (g Generator) Effective(faults []nemesis.Fault) []nemesis.Fault {
	var all []nemesis.Fault
	for _, f := range faults {
		candidates := []nemesis.Fault{g.System.confine(f)}
		for _, shape := range append([]string{f.Shape}, g.System.Faults.Shapes...) {
			f.Shape, f.Target = shape, "random"
			if shape == "halves" || shape == "ring" {
				f.Target = ""
			}
			candidates = append(candidates, f)
		}
		if i := slices.IndexFunc(candidates, g.System.hasEffect); i >= 0 {
			all = append(all, candidates[i])
		}
	}
	return all
}

// hasEffect reports whether a fault is anything other than a partition that leaves all links intact.
func (s System) hasEffect(f nemesis.Fault) bool {
	nodes := len(s.Nodes)
	switch {
	case f.Kind != "partition" || IsClientFault(f):
		return true
	case f.Shape == "ring": // among three nodes, all are neighbours
		return nodes > 3
	case f.Shape == "bridge":
		return nodes > 2
	case f.Shape == "isolate" || f.Shape == "one-way":
		once := nemesis.Fault{Kind: f.Kind, Shape: f.Shape, Target: f.Target}
		return len(s.Topology.Draw([]nemesis.Fault{once}, 0, time.Second)[0].Hits) < nodes
	}
	return nodes > 1
}

// targetTrigger makes a fault with a single target hit the node at which its trigger fires.
func (g Generator) targetTrigger(f *nemesis.Fault) {
	switch {
	case g.System.isNodeOrRole(f.Target):
		f.Of, f.Target = f.Target, "here"
	case f.Target == "random":
		f.Target = "here"
	}
}

// confine keeps a generated fault within the nodes that it is meant for. The generators choose some targets on their own,
// such as the node at which a trigger fires, which may be a store that the test spares.
func (s System) confine(f nemesis.Fault) nemesis.Fault {
	if s.Topology.ClassOf(f.Kind) == "network" { // it always involves other nodes
		return f
	}
	if f.On == nemesis.ActionTrigger().Name { // it follows an action, which is confined itself
		return f
	}
	scopes := s.targetScopes()
	if s.isAction(f) && s.hasCluster() {
		scopes = slices.DeleteFunc(scopes, func(scope string) bool { return scope == AnyServer })
		if strings.Contains(f.Target, AnyServer) {
			f.Target = "random"
		}
	}
	isUnlimited := slices.Contains(scopes, AnyOwnNode) && (!s.hasCluster() || slices.Contains(scopes, AnyServer))
	if len(scopes) == 0 || isUnlimited {
		return f
	}
	scope := pick(sim.Stream(uint64(f.At.Duration), "confine"), scopes...) // the time is random
	switch {
	case f.Target == "here" && f.Of == "":
		f.Of = scope
	case f.Target != "peer" && f.Target != "random":
	case scope == AnyOwnNode:
		f.Target = "random"
	default:
		f.Target = scope
	}
	return f
}

// targetScopes returns the nodes that each entry of Faults.Targets can hit, as a value of a fault's field Of.
func (s System) targetScopes() (scopes []string) {
	for _, target := range s.Faults.Targets {
		for entry := range strings.SplitSeq(target, ",") {
			switch entry = strings.TrimSpace(entry); {
			case s.isNodeOrRole(entry) || entry == nemesis.Follower().Name:
				scopes = append(scopes, entry)
			case strings.Contains(entry, AnyServer) || strings.HasSuffix(entry, "%"):
				scopes = append(scopes, AnyServer)
			default:
				scopes = append(scopes, AnyOwnNode)
			}
		}
	}
	return scopes
}

// canHit reports whether a node is within one of the targetScopes.
func (s System) canHit(scope, node string) bool {
	switch {
	case s.isProcess(scope):
		return scope == node
	case scope == AnyOwnNode:
		return slices.Contains(s.OwnNodes, node)
	case scope == AnyServer:
		return slices.Contains(s.Servers, node)
	}
	return slices.Contains(s.Serving, node) // the scope is a role, which passes from node to node
}
