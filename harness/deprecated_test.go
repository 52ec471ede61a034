package harness

import (
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestDeprecatedFieldsApplyUnlessCurrentOnesAreSet(t *testing.T) {
	// settings has the effective values of the renamed fields.
	type settings struct {
		generator, invariants string
		timeout               time.Duration
		triggers, triggered   int
	}
	var called string
	generator := func(name string) func(*Client) linearizability.Op {
		return func(*Client) linearizability.Op { return linearizability.Op{Key: name} }
	}
	deprecated := func(s *System) {
		s.Generate, s.Draw = nil, generator("deprecated")
		s.Look = func(*sim.World) { called = "deprecated" }
		s.Patience = time.Second
		s.Faults.Points, s.Faults.Aimed = nemesis.Triggers(), 10
	}
	both := func(s *System) {
		deprecated(s)
		s.Generate = generator("current")
		s.Invariants = func(*sim.World) { called = "current" }
		s.Timeout = time.Minute
		s.Faults.Triggers, s.Faults.Triggered = append(nemesis.Triggers(), nemesis.Triggers()[0]), 20
	}
	n := len(nemesis.Triggers())
	for _, c := range []struct {
		name   string
		change func(*System)
		want   settings
	}{
		{"deprecated fields", deprecated, settings{"deprecated", "deprecated", time.Second, n, 10}},
		{"both fields", both, settings{"current", "current", time.Minute, n + 1, 20}},
	} {
		s, err := systemWith(c.change).get("s")
		if err != nil {
			t.Fatalf("%s: get() failed: %v", c.name, err)
		}
		s.Invariants(nil)
		got := settings{s.Generate(nil).Key, called, s.Timeout, len(s.Faults.Triggers), s.Faults.Triggered}
		if got != c.want {
			t.Errorf("%s: get() has %+v, want %+v", c.name, got, c.want)
		}
	}
}
