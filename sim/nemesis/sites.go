package nemesis

import "slices"

// Site is a group of nodes in one place, such as a datacenter. Its name can be the target of a
// fault, or an end of a link. A fault of links affects only the packets that enter or leave
// the site; any other fault affects each of its nodes.
type Site struct {
	Name  string
	Nodes []string // may include nodes that are in neither Topology.Servers nor Topology.Others
}

func (c Topology) isSite(word string) bool {
	return slices.ContainsFunc(c.Sites, func(s Site) bool { return s.Name == word })
}

// expand replaces the names of sites by their nodes.
func (c Topology) expand(words []string) (nodes []string) {
	for _, word := range words {
		if i := slices.IndexFunc(c.Sites, func(s Site) bool { return s.Name == word }); i >= 0 {
			nodes = append(nodes, c.Sites[i].Nodes...)
		} else {
			nodes = append(nodes, word)
		}
	}
	return nodes
}

// onlySites returns words if all of them are sites, and otherwise nil.
func (c Topology) onlySites(words []string) []string {
	if slices.ContainsFunc(words, func(word string) bool { return !c.isSite(word) }) {
		return nil
	}
	return words
}

// BetweenSites reports whether the fault affects only packets from one site to another.
func (s FaultRecord) BetweenSites() bool {
	return len(s.Sites) > 0 && slices.Contains(linkKinds(), s.Kind)
}

// except returns the names that are not among drop.
func except(names, drop []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(drop, name) })
}
