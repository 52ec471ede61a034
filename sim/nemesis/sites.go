package nemesis

import "slices"

// Site is a group of nodes in one place, such as a datacenter. Its name can be the target of a
// fault, or an end of a link. A link fault, such as a partition or packet loss, affects only the
// packets that enter or leave the site; any other fault affects each of its nodes.
type Site struct {
	Name  string
	Nodes []string // may include nodes that are in neither Topology.Servers nor Topology.Others
}

func (c Topology) isSite(name string) bool {
	return slices.ContainsFunc(c.Sites, func(s Site) bool { return s.Name == name })
}

// places lists the sites and the zones.
func (c Topology) places() []Site { return slices.Concat(c.Sites, c.Zones) }

// isPlace reports whether a name stands for a site or a zone.
func (c Topology) isPlace(name string) bool {
	return c.isSite(name) || c.isZone(name) || c.isRoleOfZone(name)
}

// expand replaces the names of sites and zones by their nodes. It returns each node once.
func (c Topology) expand(names []string) (nodes []string) {
	places := c.places()
	for _, name := range names {
		found := []string{name}
		if i := slices.IndexFunc(places, func(s Site) bool { return s.Name == name }); i >= 0 {
			found = places[i].Nodes
		}
		nodes = append(nodes, except(found, nodes)...)
	}
	return nodes
}

// onlySites returns names if all of them are sites, and otherwise nil.
func (c Topology) onlySites(names []string) []string {
	if slices.ContainsFunc(names, func(name string) bool { return !c.isSite(name) }) {
		return nil
	}
	return names
}

// BetweenSites reports whether this is a link fault (see Site) whose targets are all sites.
func (s FaultRecord) BetweenSites() bool {
	return len(s.Sites) > 0 && slices.Contains(linkKinds(), s.Kind)
}

// except returns the names that are not among drop.
func except(names, drop []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(drop, name) })
}
