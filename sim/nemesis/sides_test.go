package nemesis

import (
	"slices"
	"testing"

	"tribune/sim/simnet"
)

func TestSidesAgreeWithBlockedPackets(t *testing.T) {
	c := Topology{Servers: []string{"a", "b", "c"}, Others: []string{"d", "e"}}
	for _, s := range []Injection{
		{Fault: Fault{Shape: "halves"}, Hits: []string{"e", "a", "d", "b", "c"}},
		{Fault: Fault{Shape: "isolate"}, Hits: []string{"b", "d"}},
		{Fault: Fault{Shape: "bridge"}, Hits: []string{"b"}, Order: [2][]string{c.Servers, c.Others}},
		{Fault: Fault{Groups: "a | b, e"}},
		{Fault: Fault{With: "c"}, Hits: []string{"a", "c"}},
	} {
		s.Kind = "partition"
		sides := c.partitionSides(s, s.Hits)
		separated, blocked := simnet.Groups(sides...), s.matchers(c, slices.Clone(s.Hits)).cut
		for _, from := range c.members() {
			for _, to := range c.members() {
				if p := (&simnet.Packet{From: from, To: to}); separated(p) != blocked(p) {
					t.Errorf("partitionSides(%+v) = %v, want %s and %s apart: %t", s.Fault, sides, from, to, blocked(p))
				}
			}
		}
	}
}
