package search

import (
	"slices"
	"testing"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/nemesis"
)

func TestGapsOfACaseFollowTheFile(t *testing.T) {
	kept := spec.Fault{Kind: "kill", Target: "s1"}
	replaced := spec.Fault{Kind: "pause", Target: "s1"}
	generated := spec.Fault{Kind: "pause", Target: "s2"}
	reads := []linearizability.Op{{Client: 1, Kind: linearizability.Get, Outcome: linearizability.OK}}
	miss := func(numbers ...int) (r verdict.Result) {
		for _, n := range numbers {
			r.Missed = append(r.Missed, nemesis.Miss{Number: n, Cause: nemesis.NoTrigger})
		}
		return r
	}
	unchanged := func(*spec.Scenario) {}
	for _, c := range []struct {
		name   string
		result verdict.Result
		change func(file *spec.Scenario)
		want   []string
	}{
		{"only reads", verdict.Result{History: reads}, unchanged, []string{"values"}},
		{"the file accepts that", verdict.Result{History: reads}, func(s *spec.Scenario) { s.Allow.Unchecked = true }, nil},
		{"a storm", verdict.Result{History: reads}, func(s *spec.Scenario) { s.Storm = true }, nil},
		{"a case of another file", verdict.Result{History: reads}, func(s *spec.Scenario) { s.Name = "other" }, nil},
		{"a fault of the file is missed", miss(1), unchanged, []string{"fault 2"}},
		{"a generated fault is missed", miss(2), unchanged, nil},
		{"all faults are missed", miss(1, 2), unchanged, []string{"fault 2", "generated faults"}},
		{"the file accepts missed faults", miss(1, 2), func(s *spec.Scenario) { s.Allow.MissedFaults = true }, nil},
	} {
		file := spec.Defaults()
		file.Faults = []spec.Fault{replaced, kept}
		c.change(&file)
		run := spec.Defaults()
		run.Faults = []spec.Fault{kept, generated}
		run.Allow.MissedFaults = true
		run.Allow.Unchecked = true
		c.result.CheckExercised(run)
		var got []string
		for _, g := range (Subject{From: file}).untested(run, c.result) {
			got = append(got, g.Subject)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: untested() has the subjects %q, want %q", c.name, got, c.want)
		}
	}
}
