package harness

import (
	"context"
	"slices"
	"testing"
)

func TestFaultsSpareNodesThatAreNoTargets(t *testing.T) {
	for _, c := range []struct{ targets, allowed []string }{
		{[]string{"a", "b"}, []string{"a", "b"}},
		{[]string{"a, b"}, []string{"a", "b", "a, b"}},
		{[]string{"leader"}, []string{"leader"}},
	} {
		change := func(s *System) {
			s.Nodes = []string{"db", "a", "b"}
			s.Roles = map[string]func() string{"leader": func() string { return "a" }}
			s.Goals = []Goal{{Name: "compacting", Line: "compacting"}}
			s.Actions = []Action{{Name: "flush", Do: func(context.Context, *Operator) error { return nil }}}
			s.Faults.Kinds = []string{"kill", "power", "pause", "disk-error", "clock-jump"}
			s.Faults.Targets = c.targets
			s.Faults.Triggered = 50
		}
		for _, generated := range generatedCases(t, Bounds{Exclude: []Hazard{ClientFaults}}, change) {
			for _, f := range generated.Faults {
				hit := f.Target
				if hit == "here" {
					hit = f.Of
				}
				if !slices.Contains(c.allowed, hit) && f.On != "action-begins" {
					t.Fatalf("with the targets %q, generated %s with target %q and of %q; want one of %q",
						c.targets, f.Kind, f.Target, f.Of, c.allowed)
				}
			}
		}
	}
}
