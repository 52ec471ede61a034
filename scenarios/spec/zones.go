package spec

import (
	"slices"
	"strconv"
	"strings"

	"tribune/netmodel"
	"tribune/scenarios/spec/rtt"
	"tribune/sim/nemesis"
)

// MaxZones is the largest number of zones in a scenario.
const MaxZones = 50

// Zone is a part of the first datacenter that can fail as a whole, such as an availability zone or a rack. Nodes are
// dealt to the zones in turn, skipping a zone that has its number. Zones without a number share the rest.
type Zone struct {
	Name    string `yaml:"name" takes:"word" example:"east" short:"true"`
	Servers *int   `yaml:"servers" example:"3" json:",omitempty"`
	Agents  *int   `yaml:"agents" example:"40" json:",omitempty"`
}

// Zones returns the zones. The caller must not change the slice.
func (s Scenario) Zones() []Zone {
	if s.Topology.Zones == nil {
		return nil
	}
	return *s.Topology.Zones
}

// ZoneNames returns the names of the zones, in the order of the file.
func (s Scenario) ZoneNames() []string {
	var names []string
	for _, zone := range s.Zones() {
		names = append(names, zone.Name)
	}
	return names
}

// ZoneOf returns the zone of a node. Services and clients are in the zone of the client agent with their number, if
// there is one. ZoneOf returns "" without zones, for the nodes of other datacenters, and for nodes without a number,
// such as "probe", which observe the cluster from outside.
func (s Scenario) ZoneOf(node string) string {
	zones := s.Zones()
	if len(zones) == 0 || strings.HasPrefix(node, DatacenterName(DatacenterOf(node))+"-") {
		return ""
	}
	prefix := strings.TrimRight(node, "0123456789")
	number, err := strconv.Atoi(node[len(prefix):])
	switch {
	case err != nil || number < 1:
		return ""
	case prefix == "s":
		return deal(zones, number, s.Topology.Servers, func(z Zone) *int { return z.Servers })
	case number <= s.Topology.Agents:
		return deal(zones, number, s.Topology.Agents, func(z Zone) *int { return z.Agents })
	}
	return zones[(number-1)%len(zones)].Name
}

// deal returns the zone of the nth of total nodes of a kind, counted from 1; "" if there are fewer. size returns the
// number of such nodes in a zone, or nil if the zone shares the rest.
func deal(zones []Zone, n, total int, size func(Zone) *int) string {
	rest := total
	for _, zone := range zones {
		if fixed := size(zone); fixed != nil {
			rest -= *fixed
		}
	}
	dealt := 0
	for round := range total {
		for _, zone := range zones {
			switch fixed := size(zone); {
			case fixed == nil && rest > 0:
				rest--
			case fixed == nil || round >= *fixed:
				continue
			}
			dealt++
			if dealt == n {
				return zone.Name
			}
		}
	}
	return ""
}

// InZone returns those of the nodes that are in a zone.
func (s Scenario) InZone(zone string, nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return s.ZoneOf(node) != zone })
}

// zoneSites returns the zones as named groups of agents that faults can target.
func (s Scenario) zoneSites() (all []nemesis.Site) {
	for _, zone := range s.ZoneNames() {
		members := slices.Concat(s.ServersOf(0), s.AgentNames())
		all = append(all, nemesis.Site{Name: zone, Nodes: s.InZone(zone, members)})
	}
	return all
}

// localModel returns the network within a datacenter.
func (s Scenario) localModel() (netmodel.Model, error) {
	base, err := s.Network.Build()
	if err != nil || s.Network.RTT == "" {
		return base, err
	}
	matrix, err := rtt.ParseInline(s.Network.RTT, s.ZoneNames())
	return rtt.Model{Model: base, Matrix: matrix, ZoneOf: s.ZoneOf}, err
}

// EndpointsOf returns the Endpoints of one client. A client of client agents stays in its zone, if that has any.
func (p *Plan) EndpointsOf(client string) []string {
	if zone := p.Scenario.ZoneOf(client); zone != "" && p.Scenario.Workload.Via == "agents" {
		if near := p.Scenario.InZone(zone, p.agentNames); len(near) > 0 {
			return near
		}
	}
	return p.Endpoints()
}
