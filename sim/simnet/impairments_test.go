package simnet

import (
	"testing"
	"time"

	"tribune/netmodel"
)

func TestImpairments(t *testing.T) {
	link := OneWay([]string{"b"}, []string{"a"})
	for name, test := range map[string]struct {
		rule             Rule
		affect, separate bool
	}{
		"one direction": {Block("", link), true, true},
		"another link":  {Block("", Between([]string{"a"}, []string{"c"})), false, false},
		"only UDP":      {Block("", Of(UDP, link)), false, false},
		"only TCP":      {Block("", Of(TCP, link)), true, true},
		"flap, up":      {Flap("", link, 0, time.Second, time.Minute), true, false},
		"large packets": {Gray("", link, 1400), true, false},
		"all links":     {Lose("", nil, netmodel.Bernoulli(0.1)), true, false},
		"one port":      {Block("", link).OnFlows(func(f Flow) bool { return f.Port == 80 }), true, false},
		"one opener":    {Block("", link).OnFlows(func(f Flow) bool { return f.Opener == "b" }), true, false},
		"firewall":      {Reject("", link), true, true},
	} {
		n := New(stoppedClock{now: time.Second}, nil, 1, netmodel.LAN())
		remove := n.Add(test.rule)
		during := n.Impairments()
		remove()
		if affect, separate := during.Affect("a", "b"), during.Separate("a", "b"); affect != test.affect || separate != test.separate {
			t.Errorf("%s: Affect(a, b) = %t, Separate(a, b) = %t; want %t and %t", name, affect, separate, test.affect, test.separate)
		}
		if after := n.Impairments(); after.Equal(during) || !after.Equal(Impairments{}) {
			t.Errorf("%s: Impairments() after the rule's removal = %v, want none", name, after)
		}
	}
}
