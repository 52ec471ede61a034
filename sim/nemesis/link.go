package nemesis

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"

	"tribune/sim/casefile"
	"tribune/sim/shrink"
)

// otherEnd returns the value of With or To, the other end of a single link; "" for any other fault.
func (f Fault) otherEnd() string { return f.With + f.To }

// nodeFields yields the keys target, with and to, and their values.
func (f Fault) nodeFields() iter.Seq2[string, string] {
	return func(yield func(field, name string) bool) {
		_ = yield("target", f.Target) && yield("with", f.With) && yield("to", f.To)
	}
}

// isRandom reports whether a target name stands for a random node.
func (c Topology) isRandom(name string) bool {
	return name == "random" || name != "" && name == c.Other
}

// link checks a fault of a single link.
func (c *checker) link() {
	f := c.fault
	if f.otherEnd() == "" {
		return
	}
	if f.With != "" && f.To != "" {
		c.fail("to", "to: cannot be combined with 'with': 'with' affects both directions, 'to' only packets from the target")
		return
	}
	if f.Shape != "" {
		c.fail("shape", "shape: a partition of a single link takes no shape")
	}
	for field, name := range f.nodeFields() {
		if ends := c.topology.validEnds(); name != "" && !slices.Contains(ends, name) {
			c.fail(field, "%s: %q is not allowed; an end of a link must be one of %s%s", field, name,
				strings.Join(ends, ", "), casefile.DidYouMean(name, ends))
		}
	}
	kind, _ := c.topology.kind(f.Kind)
	switch {
	case f.Target == "":
		c.fail("", "a fault of a single link needs target, the other end")
	case f.Target != f.otherEnd():
	case kind.isAction && !c.topology.isRandom(f.Target): // the target gets its own command
	case !c.topology.isRandom(f.Target):
		c.fail("target", "target: both ends of the link are %s", f.Target)
	case f.Target == "random" && len(c.topology.Servers) < 2, f.Target == c.topology.Other && len(c.topology.Others) < 2:
		c.fail("target", "target: both ends of the link are %s, but there is only one such node", f.Target)
	}
}

// validEnds lists the valid ends of a link.
func (c Topology) validEnds() []string {
	return slices.DeleteFunc(c.targetNames(), func(name string) bool {
		r, isRole := c.role(name)
		return c.isMinority(name) || name == "majority" || name == "all" || name == servers || isRole && r.Outside
	})
}

// ends returns the ends of a link, with nodes chosen for the random ones, and the value of Injection.Spare.
func (c Topology) ends(f Fault, r *rand.Rand) (ends []string, spare string) {
	candidates := map[string][]string{"random": shuffle(c.Servers, r), c.Other: shuffle(c.Others, r)}
	end := func(name string, excluded ...string) string {
		if !c.isRandom(name) {
			return name
		}
		i := slices.IndexFunc(candidates[name], func(node string) bool { return !slices.Contains(excluded, node) })
		if i < 0 {
			return ""
		}
		return candidates[name][i]
	}
	one := end(f.Target, f.otherEnd())
	other := end(f.otherEnd(), one)
	switch {
	case c.isRandom(f.otherEnd()):
		spare = end(f.otherEnd(), one, other)
	case c.isRandom(f.Target):
		spare = end(f.Target, one, other)
	}
	return []string{one, other}, spare
}

// narrow limits a link fault to a single link between two random servers. A target of "here" or "peer" stays.
func (f *Fault) narrow(oneWay bool) {
	if !slices.Contains(linkKinds(), f.Kind) {
		return
	}
	if f.Target != here && f.Target != peer {
		f.Target = "random"
	}
	f.With = "random"
	f.To = ""
	f.Shape = ""
	f.Cuts = ""
	if oneWay {
		f.With = ""
		f.To = "random"
	}
}

// widen extends a fault of a single link to all links of its target.
func (f *Fault) widen() {
	if f.otherEnd() == "" || !slices.Contains(linkKinds(), f.Kind) {
		return
	}
	if f.With, f.To = "", ""; f.Kind == "partition" {
		f.Shape = "isolate"
	}
}

// linkKinds lists the kinds of faults that can affect a single link.
func linkKinds() []string {
	var names []string
	for _, k := range Kinds() {
		if slices.Contains(k.Takes, "to") {
			names = append(names, k.Name)
		}
	}
	return names
}

// Narrower lists variations in which one fault affects fewer links: a single link instead of all links of a
// node, or one direction of a link instead of both.
func (c Topology) Narrower(faults []Fault) []shrink.Candidate[[]Fault] {
	s := reductions{faults: faults}
	for i, f := range faults {
		switch {
		case !slices.Contains(linkKinds(), f.Kind) || f.To != "" || !slices.Contains(c.validEnds(), f.Target):
		case f.With != "" && f.Connections != "": // it has a direction already
		case f.With != "":
			one := f
			other := f
			one.With = ""
			one.To = f.With
			other.Target = f.With
			other.With = ""
			other.To = f.Target
			s.change(i, one, fmt.Sprintf("from %s to %s", one.Target, one.To))
			s.change(i, other, fmt.Sprintf("from %s to %s", other.Target, other.To))
		case f.Shape == "" || f.Shape == "isolate":
			for _, node := range c.members() {
				if f.With, f.Shape = node, ""; node != f.Target {
					s.change(i, f, fmt.Sprintf("between %s and %s", f.Target, node))
				}
			}
		}
	}
	return s.all
}
