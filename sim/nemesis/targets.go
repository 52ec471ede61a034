package nemesis

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// entries splits a target that is a list, such as "s1, east". Any other target has one entry.
func (c Topology) entries(target string) []string {
	if !strings.Contains(target, ",") || slices.Contains(c.members(), target) {
		return []string{target}
	}
	entries := strings.Split(target, ",")
	for i, entry := range entries {
		entries[i] = strings.TrimSpace(entry)
	}
	return entries
}

// allOthers returns the target that stands for all of Others, such as "agents".
func (c Topology) allOthers() string { return c.Other + "s" }

// share returns the fraction of Others that a target such as "30%", "30% of agents" or "agents" stands for.
func (c Topology) share(target string) (fraction float64, ok bool) {
	if c.Other == "" || slices.Contains(c.Servers, target) || slices.Contains(c.Others, target) {
		return 0, false
	}
	if target == c.allOthers() {
		return 1, true
	}
	number, isPercent := strings.CutSuffix(strings.TrimSuffix(target, " of "+c.allOthers()), "%")
	percent, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	return percent / 100, isPercent && err == nil
}

// chooseShare returns a random fraction of Others, at least one, in their order.
func (c Topology) chooseShare(fraction float64, r *rand.Rand) []string {
	count := max(1, int(math.Round(fraction*float64(len(c.Others)))))
	return except(c.Others, shuffle(c.Others, r)[count:])
}

// chooseEntries chooses the nodes for each entry of a fault's target.
func (c Topology) chooseEntries(f Fault, r *rand.Rand) []string {
	var all []string
	for _, entry := range c.entries(f.Target) {
		f.Target = entry
		all = append(all, except(c.chooseTargets(f, r), all)...)
	}
	return all
}

// staggered returns one injection for each target of s if it has Fault.Stagger, and otherwise s alone.
func (c Topology) staggered(s Injection) []Injection {
	if s.Stagger.Duration <= 0 {
		return []Injection{s}
	}
	targets := s.Hits
	if len(targets) == 1 {
		targets = c.expand(targets)
	}
	var all []Injection
	for _, target := range targets {
		s.Target = target
		s.Hits = []string{target}
		all = append(all, s)
		s.Begin = saturatingAdd(s.Begin, s.Stagger.Duration)
	}
	return all
}

// Names reports whether a fault's target is the node, or a list, zone or site with it. Roles and random choices do not
// count.
func (c Topology) Names(f Fault, node string) bool {
	return slices.Contains(c.expand(c.entries(f.Target)), node)
}

// targets checks each entry of the fault's target.
func (c *checker) targets() {
	if c.fault.Target == "" {
		return
	}
	entries := c.topology.entries(c.fault.Target)
	isList := len(entries) > 1
	for i, entry := range entries {
		fraction, isShare := c.topology.share(entry)
		role, _ := c.topology.role(entry)
		switch {
		case slices.Contains(entries[:i], entry):
			c.fail("target", "target: %s is named twice", entry)
		case isList && (role.Outside || entry == here || entry == peer):
			c.fail("target", "target: %s cannot be part of a list; give it a fault of its own", entry)
		case c.fault.Shape == "bridge" && (isList || isShare):
			c.fail("target", "target: a bridge is one node, but %s is a group of nodes", c.fault.Target)
		case !isShare:
			c.target(entry)
		case len(c.topology.Others) == 0:
			c.fail("target", "target: %s refers to the %s, and there are none", entry, c.topology.allOthers())
		case !(fraction > 0 && fraction <= 1): // this form also rejects NaN
			c.fail("target", "target: %s is not a share of more than 0%% and at most 100%%", entry)
		}
	}
}

// stagger checks that a staggered fault has several targets, and reaches all of them before end.
func (c *checker) stagger(end time.Duration) {
	f := c.fault
	if f.Stagger.Duration == 0 || c.found != nil {
		return
	}
	if f.On != "" {
		c.fail("stagger", "stagger: not allowed with a trigger")
		return
	}
	hits := c.topology.chooseEntries(f, rand.New(rand.NewPCG(0, 0))) // only their number matters
	turns := c.topology.staggered(Injection{Fault: f, Begin: f.At.Duration, Hits: hits})
	if f.Target == "" || f.otherEnd() != "" || len(turns) < 2 {
		c.fail("stagger", "stagger: needs a target of several nodes, such as all or a list, and no 'with' or 'to'")
		return
	}
	if last := saturatingAdd(turns[len(turns)-1].Begin, f.Jitter.Duration); last >= end {
		c.fail("stagger", "stagger: the last of %d targets is due at %v, but the fault phase ends at %v; "+
			"raise duration or lower stagger", len(turns), last, end)
	}
}
