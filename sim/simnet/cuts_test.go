package simnet

import (
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/event"
)

// stoppedClock is a scheduler that only tells the time.
type stoppedClock struct {
	event.Scheduler
	now time.Duration
}

func (c stoppedClock) Now() time.Duration { return c.now }

func TestCutsSeparate(t *testing.T) {
	link := OneWay([]string{"b"}, []string{"a"})
	for name, test := range map[string]struct {
		rules []Rule
		want  bool
	}{
		"one direction":  {[]Rule{Block("", link)}, true},
		"another link":   {[]Rule{Block("", Between([]string{"a"}, []string{"c"}))}, false},
		"only UDP":       {[]Rule{Block("", Of(UDP, link))}, false},
		"both protocols": {[]Rule{Block("", Of(UDP, link)), Block("", Of(TCP, link))}, true},
		"flap, down":     {[]Rule{Flap("", link, 0, 2*time.Second, time.Minute)}, true},
		"flap, up":       {[]Rule{Flap("", link, 0, time.Second, time.Minute)}, false},
		"heavy loss":     {[]Rule{Lose("", link, netmodel.Bernoulli(0.9))}, false},
		"total loss":     {[]Rule{Lose("", link, netmodel.Bernoulli(1))}, true},
	} {
		n := New(stoppedClock{now: time.Second}, nil, 1, netmodel.LAN())
		for _, rule := range test.rules {
			n.Add(rule)
		}
		if got := n.Cuts().Separate("a", "b"); got != test.want {
			t.Errorf("%s: Separate(a, b) = %t, want %t", name, got, test.want)
		}
	}
}
