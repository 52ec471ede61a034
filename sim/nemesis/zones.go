package nemesis

import "slices"

// zoneClients maps each zone to its nodes that are outside the topology, such as clients and services.
type zoneClients map[string][]string

// clientsOfZones returns the clients of all zones if an injection names a zone. Otherwise it returns nil, since other
// link faults spare clients.
func (n *Nemesis) clientsOfZones(s Injection) zoneClients {
	c := n.topology
	if c.ZoneOf == nil || !slices.ContainsFunc(s.Hits, c.isZone) {
		return nil
	}
	members := c.members()
	clients := zoneClients{}
	for _, node := range n.world.Nodes() {
		name := node.Name()
		if zone := c.ZoneOf(name); zone != "" && !slices.Contains(members, name) {
			clients[zone] = append(clients[zone], name)
		}
	}
	return clients
}

// withClients returns a topology whose zones contain their clients.
func (c Topology) withClients(clients zoneClients) Topology {
	c.Zones = slices.Clone(c.Zones)
	for i, zone := range c.Zones {
		c.Zones[i].Nodes = slices.Concat(zone.Nodes, clients[zone.Name])
		c.Others = slices.Concat(c.Others, clients[zone.Name])
	}
	return c
}

func (c Topology) isZone(name string) bool {
	return slices.ContainsFunc(c.Zones, func(zone Site) bool { return zone.Name == name })
}

func (c Topology) isRoleOfZone(name string) bool {
	role, _ := c.role(name)
	return role.ZoneOf != ""
}
