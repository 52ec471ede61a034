package format

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/rtt"
)

var zoneName = regexp.MustCompile(`^[\pL\pN][\pL\pN_.-]{0,62}$`)

// zones checks topology.zones. The numbers of nodes must be valid.
func (c *checker) zones() {
	s := *c.scenario
	names := s.ZoneNames()
	if len(names) == 0 {
		return
	}
	if len(names) > spec.MaxZones {
		c.fail("topology.zones", "topology.zones: %d zones exceed the limit of %d", len(names), spec.MaxZones)
		return
	}
	c.zoneSizes("servers", s.Topology.Servers, func(z spec.Zone) *int { return z.Servers })
	c.zoneSizes("agents", s.Topology.Agents, func(z spec.Zone) *int { return z.Agents })
	topology := s.FaultTopology()
	for i, zone := range topology.Zones {
		path := fmt.Sprintf("topology.zones[%d]", i)
		switch {
		case !zoneName.MatchString(zone.Name):
			c.fail(path, "topology.zones: %q is not a name of up to 63 letters, digits, dots, hyphens and underscores",
				zone.Name)
		case slices.Contains(names[:i], zone.Name):
			c.fail(path, "topology.zones: %s is named twice", zone.Name)
		case topology.Reserved(zone.Name):
			c.fail(path, "topology.zones: %s has another meaning as the target of a fault; rename the zone", zone.Name)
		case len(zone.Nodes) == 0:
			c.fail(path, "topology.zones: %s gets neither a server nor a client agent; add nodes, or remove the zone",
				zone.Name)
		}
	}
}

// zoneSizes checks that the zones' numbers of one kind of node fit the total.
func (c *checker) zoneSizes(kind string, total int, size func(spec.Zone) *int) {
	sum := 0
	allFixed := true
	for i, zone := range c.scenario.Zones() {
		if n := size(zone); n != nil {
			c.between(fmt.Sprintf("topology.zones[%d].%s", i, kind), *n, 0, spec.MaxAgents)
			sum += *n
		} else {
			allFixed = false
		}
	}
	if sum > total || allFixed && sum < total {
		c.fail("topology.zones", "topology.zones: the zones have %d %s in all, but topology.%s is %d", sum, kind, kind,
			total)
	}
}

// roundTrips checks network.rtt, and replaces a file or data set by its times. The zones must be valid.
func (c *checker) roundTrips() {
	s := c.scenario
	if s.Network.RTT == "" || c.err != nil {
		return
	}
	if len(s.Zones()) < 2 {
		c.fail("network.rtt", "network.rtt has the times between zones, so it needs two or more in topology.zones")
		return
	}
	matrix, err := rtt.Read(s.Network.RTT, filepath.Dir(c.file), s.ZoneNames())
	if err != nil {
		c.fail("network.rtt", "network.rtt: %v", err)
		return
	}
	s.Network.RTT = matrix.Inline()
}
