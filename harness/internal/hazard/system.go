package hazard

import (
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// System is what a Generator knows about the system under test, with its defaults filled in.
type System struct {
	Nodes    []string
	Serving  []string // the nodes to which clients send requests
	OwnNodes []string // all nodes but Servers
	Servers  []string // those of a Tribune cluster, if the system has one
	Sidecars []Sidecar
	Roles    []string
	Goals    []string // the triggers of the goals that faults may wait for
	Actions  []Action

	Topology      nemesis.Topology
	Faults        nemesis.Mix
	VariesPercent bool // Faults.Percent is the default, which some cases lower

	Settle        time.Duration // from the end of the faults to the final operations
	SessionOutage time.Duration // with Servers: an outage of this length ends a session
	IsDurable     bool          // like IsEventual, but no crash may lose a write
	IsEventual    bool          // the nodes need only converge, and are compared after the last fault
}

// A Sidecar is a further process on the machine of a node.
type Sidecar struct {
	Name string // as a target of faults, such as "a/proxy"
	Node string
}

// An Action is something that an operator does to a node.
type Action struct {
	Name    string
	HasUndo bool
}

func (s System) hasCluster() bool { return len(s.Servers) > 0 }

func (s System) isSidecar(name string) bool {
	return slices.ContainsFunc(s.Sidecars, func(sidecar Sidecar) bool { return sidecar.Name == name })
}

// isProcess reports whether a name is that of a node or a sidecar.
func (s System) isProcess(name string) bool {
	return slices.Contains(s.Nodes, name) || s.isSidecar(name)
}

// isNodeOrRole reports whether a target is the name of a node, a sidecar or a role.
func (s System) isNodeOrRole(target string) bool {
	return s.isProcess(target) || slices.Contains(s.Roles, target)
}

// hasTrigger reports whether generated faults may wait for a trigger.
func (s System) hasTrigger(name string) bool {
	return slices.ContainsFunc(s.Faults.Triggers, func(t nemesis.Trigger) bool { return t.Name == name })
}

// allowsFixedTimes reports whether a generated fault may begin without a trigger.
func (s System) allowsFixedTimes() bool { return s.Faults.Triggered < 100 }
