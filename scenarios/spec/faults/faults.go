// Package faults lists the faults and triggers that are specific to Tribune's agents. Package nemesis defines those
// that apply to any cluster.
//
//   - faults.go: kinds of faults. To add a kind, add an entry to Kinds.
//   - life.go: those that change which machines form the cluster.
//   - actions.go: the operator's actions.
//   - triggers.go: events of an agent that can trigger a fault.
package faults

import "tribune/sim/nemesis"

// Names of roles and targets in scenario files.
const (
	Leader = "leader"
	Holder = "holder" // the last client to acquire the lock, while it believes that it holds it
	Agent  = "agent"  // any client agent
	Old    = "old"    // a server with the earlier release; the leader only if there is no other
	New    = "new"    // likewise, with the current release

	LeaderZone = "leader-zone" // the zone that has the leader
)

// Leave is the action by which an agent leaves the cluster.
const Leave = "leave"

// ServiceDown is the kind of fault in which the services on the machine of a client agent fail.
const ServiceDown = "service-down"

// Kind is a kind of fault: its parameters, its description, and its effect.
type Kind struct {
	nemesis.Kind
	// Delicate marks a fault that must not be repeated freely, since a cluster survives only a few such
	// faults, and only if little else is broken.
	Delicate bool
	// Begin injects the fault into the nodes and returns the function that ends the fault. A run does not
	// use it for an action, whose outcome it needs; see nemesis.Operator.
	Begin func(c Cluster, nodes []string) (end func())
}

// Cluster is the part of a running cluster that these faults need.
type Cluster interface {
	// Leave makes an agent leave the cluster and keeps its process down until Return.
	Leave(agent string)
	Return(agent string)
	// DestroySession asks an operator to destroy the session of the latest holder that wrote to the lock's resource,
	// and those of the holders of the programs' jobs.
	DestroySession()
}

// A Site is a Cluster whose services fail only by faults.
type Site interface {
	Cluster
	// StopServices stops the services of a machine, if it has any, until end is called.
	StopServices(machine string) (end func())
}

// Kinds lists the kinds of faults that are specific to Tribune's agents.
func Kinds() []Kind {
	return append([]Kind{
		{
			Kind:  nemesis.Kind{Name: "expel", Role: Holder, Instant: true, Words: "the session of %s is destroyed"},
			Begin: expel,
		},
		{
			Kind: atTarget(nemesis.Action(Leave, "%s leaves the cluster gracefully, exits, and rejoins later", true,
				nemesis.EndsProcess|nemesis.ShutsDown|nemesis.LeavesCluster)),
			Delicate: true,
			Begin:    leave,
		},
		{
			Kind:  nemesis.Kind{Name: ServiceDown, Takes: []string{"target!"}, Words: "the services of %s are down"},
			Begin: serviceDown,
		},
	}, fleetKinds()...)
}

func expel(c Cluster, _ []string) (end func()) {
	c.DestroySession()
	return func() {}
}

func leave(c Cluster, agents []string) (end func()) {
	for _, name := range agents {
		c.Leave(name)
	}
	return func() {
		for _, name := range agents {
			c.Return(name)
		}
	}
}

func serviceDown(c Cluster, machines []string) (end func()) {
	return onEach(machines, c.(Site).StopServices)
}

// onEach injects a fault into each machine, and returns the function that ends it on all.
func onEach(machines []string, begin func(machine string) (end func())) (end func()) {
	var ends []func()
	for _, name := range machines {
		ends = append(ends, begin(name))
	}
	return func() {
		for _, end := range ends {
			end()
		}
	}
}

// Ports returns the ports of the simulated agents, by their names in the configuration.
func Ports() map[string]uint16 {
	return map[string]uint16{"server": 8300, "serf_lan": 8301, "serf_wan": 8302, "http": 8500, "https": 8501, "dns": 8600}
}

// Roles lists the roles that a fault can target.
func Roles() []nemesis.Role {
	return []nemesis.Role{
		{Name: Leader, Words: "the current leader"},
		nemesis.Follower(),
		{Name: Holder, Words: "the current lock holder", Outside: true},
	}
}

// ZoneRoles lists the further roles in a scenario with zones.
func ZoneRoles() []nemesis.Role {
	return []nemesis.Role{{Name: LeaderZone, Words: "the current leader's zone", ZoneOf: Leader}}
}

// ReleaseRoles lists the further roles in a scenario with an earlier release.
func ReleaseRoles() []nemesis.Role {
	return []nemesis.Role{
		{Name: Old, Words: "a server of the earlier release"},
		{Name: New, Words: "a server of the current release"},
	}
}
