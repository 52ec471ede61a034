package harness

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/nemesis"
)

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
	kinds := []string{"partition", "flap", "loss", "slow-link", "gray", "throttle", "reset", "forget", "reject", "pause"}
	if hazard.IsClientFault(f) && !slices.Contains(kinds, f.Kind) {
		return &nemesis.Problem{Field: "target", Text: fmt.Sprintf("target: a fault of kind %q cannot affect a client; "+
			"these can: %s", f.Kind, strings.Join(kinds, ", "))}
	}
	if f.Of == hazard.RandomClient {
		return &nemesis.Problem{Field: "of", Text: "of: only nodes hit triggers, and clients do not"}
	}
	return nil
}
