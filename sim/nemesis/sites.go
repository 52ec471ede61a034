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

// expand replaces the names of sites by their nodes.
func (c Topology) expand(names []string) (nodes []string) {
	for _, name := range names {
		if i := slices.IndexFunc(c.Sites, func(s Site) bool { return s.Name == name }); i >= 0 {
			nodes = append(nodes, c.Sites[i].Nodes...)
		} else {
			nodes = append(nodes, name)
		}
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
