package nemesis

import (
	"errors"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"tribune/sim/casefile"
)

// Groups names the sides of a partition, such as "s1, s2 | s3, s4". A file may also have them as lists:
// [[s1, s2], [s3, s4]]. The name of a [Site] stands for its nodes, and that of a [Role] for the node that has it when
// the partition begins, wherever else that node is named. The other nodes of the topology, if any, form one
// more side. Groups is a string so that a Fault is comparable.
type Groups string

// UnmarshalYAML reads a list of lists of names, or a string.
func (g *Groups) UnmarshalYAML(node ast.Node) error {
	if text, ok := node.(*ast.StringNode); ok {
		*g = Groups(text.Value)
		return nil
	}
	errNotLists := errors.New("not a list of lists of nodes")
	sides, ok := node.(*ast.SequenceNode)
	if !ok || len(sides.Values) == 0 {
		return errNotLists
	}
	var texts []string
	for _, side := range sides.Values {
		list, ok := side.(*ast.SequenceNode)
		if !ok || len(list.Values) == 0 {
			return errNotLists
		}
		var names []string
		for _, name := range list.Values {
			if _, ok := name.(ast.ScalarNode); !ok {
				return errNotLists
			}
			names = append(names, name.GetToken().Value)
		}
		texts = append(texts, strings.Join(names, ", "))
	}
	*g = Groups(strings.Join(texts, " | "))
	return nil
}

// sideNames returns the names on each side.
func (g Groups) sideNames() (sides [][]string) {
	for side := range strings.SplitSeq(string(g), "|") {
		sides = append(sides, strings.FieldsFunc(side, func(r rune) bool { return r == ',' || r == ' ' }))
	}
	return sides
}

// names returns the names of all sides.
func (g Groups) names() []string { return slices.Concat(g.sideNames()...) }

// withHolders replaces the roles by the nodes that have them. hits are those of the injection, and targets the same
// with these nodes.
func (g Groups) withHolders(hits, targets []string) Groups {
	holders := map[string][]string{} // by role
	isHolder := map[string]bool{}
	for i, name := range hits {
		if node := targets[i]; node != name {
			holders[name] = append(holders[name], node)
			isHolder[node] = true
		}
	}
	var sides []string
	for _, names := range g.sideNames() {
		var side []string
		for _, name := range names {
			if nodes := holders[name]; len(nodes) > 0 {
				side = append(side, nodes[0])
				holders[name] = nodes[1:]
			} else if !isHolder[name] {
				side = append(side, name)
			}
		}
		if len(side) > 0 {
			sides = append(sides, strings.Join(side, ", "))
		}
	}
	return Groups(strings.Join(sides, " | "))
}

// sides returns the nodes on each side of a partition, including the side of those that are not named.
func (c Topology) sides(g Groups) [][]string {
	sides := g.sideNames()
	for i, names := range sides {
		elsewhere := except(g.names(), names) // the holder of a role leaves the side of its zone
		sides[i] = except(c.expand(names), elsewhere)
	}
	if rest := except(c.members(), slices.Concat(sides...)); len(rest) > 0 {
		sides = append(sides, rest)
	}
	return sides
}

// describeSides describes a partition with named sides.
func (c Topology) describeSides(g Groups) string {
	var parts []string
	for _, side := range g.sideNames() {
		parts = append(parts, "{"+strings.Join(side, ", ")+"}")
	}
	unnamed := except(c.members(), c.expand(g.names()))
	roles := slices.DeleteFunc(except(g.names(), c.members()), c.isPlace)
	if len(unnamed) > len(roles) {
		parts = append(parts, "the other nodes")
	}
	return "a partition between " + strings.Join(parts, " and ")
}

// groups checks the named sides of a partition.
func (c *checker) groups() {
	f := c.fault
	if f.Groups == "" {
		return
	}
	if f.Shape != "" || f.Target != "" || f.otherEnd() != "" {
		c.fail("groups", "groups: cannot be combined with 'shape', 'target', 'with' or 'to'")
	}
	known := c.topology.members()
	for _, s := range c.topology.places() {
		known = append(known, s.Name)
	}
	for _, r := range c.topology.Roles {
		if !r.Outside {
			known = append(known, r.Name)
		}
	}
	var seen []string
	for _, side := range f.Groups.sideNames() {
		if len(side) == 0 {
			c.fail("groups", "groups: a side has no nodes")
		}
		for _, name := range side {
			if role, _ := c.topology.role(name); role.ComplementOf != "" {
				continue // each mention stands for another node
			}
			_, isShare := c.topology.share(name)
			switch {
			case slices.Contains(known, name):
			case isShare || slices.Contains(c.topology.targetNames(), name):
				c.fail("groups", "groups: %s cannot be on a side; use the shape isolate, and make it the target", name)
			default:
				c.fail("groups", "groups: there is no node %q; there are %s%s", name, strings.Join(known, ", "),
					casefile.DidYouMean(name, known))
			}
			for _, node := range c.topology.expand([]string{name}) {
				if slices.Contains(seen, node) {
					c.fail("groups", "groups: %s is named twice", node)
				}
				seen = append(seen, node)
			}
		}
	}
	if len(c.topology.sides(f.Groups)) < 2 {
		c.fail("groups", "groups: all nodes are on one side; write the sides as in [[a, b], [c]]")
	}
}
