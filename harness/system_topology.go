package harness

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// topology lists the possible targets of faults, and the program's own triggers.
func (s System) topology() nemesis.Topology {
	t := nemesis.Topology{Servers: s.ownNodes(), Points: s.withGoalTriggers(s.customTriggers())}
	t.Kinds = append(nemesis.ReleaseKinds(), nemesis.HarnessKinds()...)
	t.Sidecars = s.sidecarNames()
	if s.cluster.exists() {
		t.Others = s.cluster.servers
		t.Other = hazard.AnyServer
	}
	for _, name := range slices.Sorted(maps.Keys(s.Roles)) {
		t.Roles = append(t.Roles, nemesis.Role{Name: name, Words: "the current " + name})
	}
	follower := nemesis.Follower()
	_, hasLeaderRole := s.Roles[follower.ComplementOf]
	if _, defined := s.Roles[follower.Name]; hasLeaderRole && !defined && !slices.Contains(s.Nodes, follower.Name) {
		t.Roles = append(t.Roles, follower)
	}
	t.Roles = append(t.Roles, clientRole())
	s.addActions(&t)
	return t
}

// customTriggers lists the program's own triggers.
func (s System) customTriggers() []nemesis.Trigger {
	builtin := nemesis.Triggers()
	return slices.DeleteFunc(slices.Clone(s.Faults.Triggers), func(t nemesis.Trigger) bool {
		known := slices.ContainsFunc(builtin, func(b nemesis.Trigger) bool { return b.Name == t.Name })
		return known || t.Event.Kind == trace.KindNone && t.Disk.Op == ""
	})
}

// defaultTargets returns the default of Faults.Targets.
func (s System) defaultTargets() []string {
	targets := []string{"random", "random", "majority"}
	if s.cluster.exists() {
		targets = append(targets, hazard.AnyServer, mostServers)
	}
	return append(targets, slices.Sorted(maps.Keys(s.Roles))...)
}

// clientRole returns the role behind hazard.RandomClient.
func clientRole() nemesis.Role {
	return nemesis.Role{Name: hazard.RandomClient, Words: "a client", Outside: true}
}

// chooseClient returns the client that a fault affects now. The choice does not depend on other faults.
func (r *run) chooseClient() string {
	stream := sim.Stream(r.c.Seed, fmt.Sprint("client at ", r.world.Now()))
	return clientName(1 + stream.IntN(r.c.Clients))
}

// checkFault returns an error for a fault that does not fit the topology of a system.
func checkFault(topology nemesis.Topology, f nemesis.Fault) error {
	if err := topology.Check(f, math.MaxInt64); err != nil {
		return err
	}
	// Clients keep their state in memory, and their clocks and disks are no part of the test.
	kinds := []string{"partition", "flap", "loss", "slow-link", "gray", "throttle", "reset", "forget", "reject", "pause", nemesis.Cut}
	if hazard.IsClientFault(f) && !slices.Contains(kinds, f.Kind) {
		return &nemesis.Problem{Field: "target", Text: fmt.Sprintf("target: a fault of kind %q cannot affect a client; "+
			"these can: %s", f.Kind, strings.Join(kinds, ", "))}
	}
	if f.Of == hazard.RandomClient {
		return &nemesis.Problem{Field: "of", Text: "of: only nodes hit triggers, and clients do not"}
	}
	return nil
}
