package liveness

import (
	"math"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
	"tribune/sim/simnet"
)

func toleranceWith(change func(*spec.Scenario)) Tolerance {
	s := spec.Defaults()
	change(&s)
	return ToleranceOf(new(spec.NewPlan(s, 1)), netmodel.LAN())
}

func unchanged(*spec.Scenario) {}

func TestSoundLinks(t *testing.T) {
	const ms = time.Millisecond
	lossy := func(s *spec.Scenario) { s.Network.Loss = 0.01 }
	tooLossy := func(s *spec.Scenario) { s.Network.Loss = 0.5 }
	slowDisks := func(s *spec.Scenario) { s.Disk.Sync.Duration = 95 * ms }
	for name, c := range map[string]struct {
		change func(*spec.Scenario)
		harm   simnet.Harm
		want   bool
	}{
		"mild loss":               {unchanged, simnet.Harm{Loss: 0.02}, true},
		"more loss":               {unchanged, simnet.Harm{Loss: 0.021}, false},
		"mild with steady loss":   {lossy, simnet.Harm{Loss: 0.01}, true},
		"more with steady loss":   {lossy, simnet.Harm{Loss: 0.02}, false},
		"no fault with much loss": {tooLossy, simnet.Harm{}, true},
		"a short delay":           {unchanged, simnet.Harm{Delay: 50 * ms}, true},
		"a longer delay":          {unchanged, simnet.Harm{Delay: 51 * ms}, false},
		"a delay with slow disks": {slowDisks, simnet.Harm{Delay: 30 * ms}, false},
		"a wide link":             {unchanged, simnet.Harm{Bandwidth: 1_000_000}, true},
		"a narrow link":           {unchanged, simnet.Harm{Bandwidth: 999_000}, false},
	} {
		if got := toleranceWith(c.change).allows(c.harm); got != c.want {
			t.Errorf("%s: allows(%+v) = %t, want %t", name, c.harm, got, c.want)
		}
	}
}

func TestMildFaults(t *testing.T) {
	slowClocks := func(s *spec.Scenario) { s.Clocks.Rates = []float64{0.8, 1} }
	for _, c := range []struct {
		change   func(*spec.Scenario)
		kind     string
		rate     float64
		isMild   bool
		slowdown float64
	}{
		{unchanged, "clock-drift", 1.0002, true, 0},
		{unchanged, "clock-drift", 1.1, true, 0},
		{unchanged, "clock-drift", 0.9, true, 1.0 / 9},
		{slowClocks, "clock-drift", 0.9, true, 0},
		{unchanged, "clock-drift", 0.89, false, 0},
		{unchanged, "clock-drift", 1.11, false, 0},
		{unchanged, "loss", 0.01, true, 0},
		{unchanged, "loss", 0.9, false, 0},
		{unchanged, "pause", 0, false, 0},
	} {
		tolerance := toleranceWith(c.change)
		f := nemesis.FaultRecord{Kind: c.kind, Rate: c.rate}
		if got := tolerance.IsMild(f); got != c.isMild {
			t.Errorf("IsMild(%s of %v) = %t, want %t", c.kind, c.rate, got, c.isMild)
		}
		if got := tolerance.Slowdown(f); math.Abs(got-c.slowdown) > 1e-9 {
			t.Errorf("Slowdown(%s of %v) = %v, want %v", c.kind, c.rate, got, c.slowdown)
		}
	}
}

// TestMildFaultsStretchTheLimit checks a wait of 9 s from 20 s on, which is just too long without a fault.
func TestMildFaultsStretchTheLimit(t *testing.T) {
	const all = "s1 s2 s3"
	slowed := func(at int) View {
		v := view(at, all, "s1", "")
		v.Slowdown = 0.125
		return v
	}
	for name, c := range map[string]struct {
		views  []View
		limit  time.Duration
		stalls int
	}{
		"no fault":           {nil, seconds(8), 1},
		"a slow clock":       {[]View{slowed(15)}, seconds(9), 0},
		"an earlier drift":   {[]View{slowed(5), view(15, all, "s1", "")}, seconds(8), 1},
		"a slow link":        {[]View{view(15, all, "s1", "s1+s2")}, 9200 * time.Millisecond, 0},
		"a link to an agent": {[]View{view(15, all, "s1", "s1+a1")}, seconds(8), 1},
	} {
		views := append([]View{view(0, all, "s1", "")}, c.views...)
		writes := outage("s2", 29)
		writes[29].Return = writes[29].Call
		got := Check(views, writes, time.Minute, Timing{seconds(7), time.Second})
		if got.Limit != c.limit || len(got.Stalls) != c.stalls {
			t.Errorf("%s: Check() has a limit of %v and %d stalls, want %v and %d", name, got.Limit, len(got.Stalls), c.limit, c.stalls)
		}
	}
}

func TestIsHarmless(t *testing.T) {
	const network = nemesis.DisturbsNetwork
	tolerance := ToleranceOf(new(spec.NewPlan(spec.Defaults(), 1)), netmodel.LAN())
	for _, c := range []struct {
		fault nemesis.FaultRecord
		want  bool
	}{
		{nemesis.FaultRecord{Kind: "loss", Effects: network, Rate: 0.001}, true},
		{nemesis.FaultRecord{Kind: "loss", Effects: network, Rate: 0.3}, false},
		{nemesis.FaultRecord{Kind: "loss", Effects: network, By: time.Second}, false},
		{nemesis.FaultRecord{Kind: "slow-link", Effects: network, By: 20 * time.Millisecond}, true},
		{nemesis.FaultRecord{Kind: "slow-link", Effects: network, By: time.Second}, false},
		{nemesis.FaultRecord{Kind: "throttle", Effects: network, Bandwidth: 10_000_000}, true},
		{nemesis.FaultRecord{Kind: "throttle", Effects: network, Bandwidth: 10_000}, false},
		{nemesis.FaultRecord{Kind: "disk-slow", Effects: nemesis.DelaysDisk, By: 5 * time.Millisecond}, true},
		{nemesis.FaultRecord{Kind: "disk-slow", Effects: nemesis.DelaysDisk, By: time.Second}, false},
		{nemesis.FaultRecord{Kind: "clock-jump", Effects: nemesis.SetsClock, By: time.Hour}, true},
		{nemesis.FaultRecord{Kind: "clock-drift", Effects: nemesis.ChangesClockRate, Rate: 1.01}, true},
		{nemesis.FaultRecord{Kind: "clock-drift", Effects: nemesis.ChangesClockRate, Rate: 0.2}, false},
		{nemesis.FaultRecord{Kind: "service-down"}, true},
		{nemesis.FaultRecord{Kind: "partition", Effects: nemesis.LosesMessages}, false},
		{nemesis.FaultRecord{Kind: "kill", Effects: nemesis.EndsProcess}, false},
	} {
		if got := tolerance.IsHarmless(c.fault); got != c.want {
			t.Errorf("IsHarmless(%+v) = %t, want %t", c.fault, got, c.want)
		}
	}
}
