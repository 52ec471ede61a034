package simnet

import (
	"math/rand/v2"
	"testing"
	"time"

	"tribune/netmodel"
)

func TestDelays(t *testing.T) {
	link := OneWay([]string{"a"}, []string{"b"})
	second := netmodel.LogNormal(time.Second, 0)
	for name, test := range map[string]struct {
		rules []Rule
		want  time.Duration
	}{
		"two slow rules":      {[]Rule{Slow("", link, second), Slow("", nil, second)}, 2 * time.Second},
		"the other direction": {[]Rule{Slow("", OneWay([]string{"b"}, []string{"a"}), second)}, 0},
		"another protocol":    {[]Rule{Slow("", Of(TCP, link), second)}, 0},
		"a throttle":          {[]Rule{Throttle("", link, 8000)}, 100 * time.Millisecond},
	} {
		n := New(stoppedClock{}, nil, 1, netmodel.LAN())
		for _, rule := range test.rules {
			n.Add(rule)
		}
		delays := n.Delays(Packet{From: "a", To: "b", Protocol: UDP, Size: 100})
		for range 2 { // the first packet must leave no queue behind
			if got := delays.Draw(rand.New(rand.NewPCG(1, 1))).Round(time.Millisecond); got != test.want {
				t.Errorf("%s: Draw() = %v, want %v", name, got, test.want)
			}
		}
	}
}
