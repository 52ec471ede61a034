package simnet

import (
	"math/rand/v2"
	"testing"
	"time"

	"tribune/netmodel"
)

func TestHarm(t *testing.T) {
	const ms = time.Millisecond
	out := OneWay([]string{"a"}, []string{"b"})
	back := OneWay([]string{"b"}, []string{"a"})
	half := netmodel.Bernoulli(0.5)
	fixed := netmodel.DistFunc(func(*rand.Rand) time.Duration { return 5 * ms })
	for name, c := range map[string]struct {
		rules []Rule
		want  Harm
	}{
		"no rule":            {nil, Harm{}},
		"loss":               {[]Rule{Lose("", nil, half)}, Harm{Loss: 0.5}},
		"two losses":         {[]Rule{Lose("", nil, half), Lose("", out, half)}, Harm{Loss: 0.75}},
		"one in each way":    {[]Rule{Lose("", back, half), Lose("", out, half)}, Harm{Loss: 0.5}},
		"loss of UDP":        {[]Rule{Lose("", Of(UDP, out), half)}, Harm{}},
		"loss in bursts":     {[]Rule{Lose("", nil, netmodel.GilbertElliott{})}, Harm{Loss: 1}},
		"copies":             {[]Rule{Duplicate("", nil, 0.5, ms)}, Harm{}},
		"no reordering":      {[]Rule{Reorder("", nil, 0, ms)}, Harm{}},
		"two delays":         {[]Rule{Reorder("", nil, 0.1, ms), Slow("", back, fixed)}, Harm{Delay: 6 * ms}},
		"two bandwidths":     {[]Rule{Throttle("", nil, 2000), Throttle("", back, 1000)}, Harm{Bandwidth: 1000}},
		"a cut beside loss":  {[]Rule{Lose("", nil, half), Block("", back)}, Harm{Loss: 1}},
		"only large packets": {[]Rule{Gray("", out, 1400)}, Harm{Loss: 1}},
	} {
		n := New(stoppedClock{}, nil, 1, netmodel.LAN())
		for _, r := range c.rules {
			n.Add(r)
		}
		if got := n.Impairments().Harm("a", "b"); got != c.want {
			t.Errorf("%s: Harm(a, b) = %+v, want %+v", name, got, c.want)
		}
	}
}
