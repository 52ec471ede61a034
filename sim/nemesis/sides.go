package nemesis

// partitionSides returns the groups of nodes between which an injection blocks packets, as its matchers do. It
// returns nil for a ring, for a partition of only some connections, and for faults other than partitions.
func (c Topology) partitionSides(s Injection, targets []string) [][]string {
	switch {
	case s.Kind != "partition", s.Shape == "ring", s.selectsFlows():
		return nil
	case s.otherEnd() != "":
		return [][]string{c.expand(targets[:1]), c.expand(targets[1:])}
	case s.Groups != "":
		return c.sides(s.Groups)
	case s.Shape == "halves":
		return halve(c.expand(targets))
	case s.Shape == "bridge":
		return halve(except(s.Order[0], targets), except(s.Order[1], targets))
	}
	isolated := c.expand(targets)
	return [][]string{isolated, except(c.members(), isolated)}
}

// halve returns the first halves of all sets, and their second halves.
func halve(sets ...[]string) [][]string {
	var first, second []string
	for _, nodes := range sets {
		first = append(first, nodes[:len(nodes)/2]...)
		second = append(second, nodes[len(nodes)/2:]...)
	}
	return [][]string{first, second}
}
