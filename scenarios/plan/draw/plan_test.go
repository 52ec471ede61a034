package draw_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

func load(t *testing.T, name string) spec.Scenario {
	t.Helper()
	s, err := format.LoadBuiltIn(name)
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

// TestScheduleChangesNothingElse checks that a storm generates the goroutine schedule from a separate random stream,
// and that a schedule in the file takes precedence.
func TestScheduleChangesNothingElse(t *testing.T) {
	generated := map[string]bool{}
	for seed := range uint64(40) {
		s := load(t, "storm.yaml")
		plan := draw.Plan(s, seed)
		for term := range strings.SplitSeq(plan.Scenario.Schedule.String(), "+") {
			generated[term] = true
		}
		s.Schedule = spec.Schedule{Kind: "pct", Depth: 9}
		explicit := draw.Plan(s, seed)
		if explicit.Scenario.Schedule != s.Schedule {
			t.Errorf("seed %d: schedule = %v, want %v from the file", seed, explicit.Scenario.Schedule, s.Schedule)
		}
		explicit.Scenario.Schedule = plan.Scenario.Schedule
		if !reflect.DeepEqual(plan, explicit) {
			t.Errorf("seed %d: Plan() with an explicit schedule differs in more than the schedule", seed)
		}
	}
	for _, want := range []string{"shuffle", "walk", "pct:1", "pct:2", "pct:3", "pct:4", "go", "sync", "atomic", "wake"} {
		if !generated[want] {
			t.Errorf("none of 40 storms has the schedule %s", want)
		}
	}
}

func TestRemovingAFaultKeepsOtherInjections(t *testing.T) {
	samples := []spec.Fault{
		{Kind: "kill", Target: "random"}, {Kind: "pause", Target: "majority"}, {Kind: "partition", Shape: "halves"},
		{Kind: "loss", Rate: 0.1}, {Kind: "clock-jump", Target: "s2"}, {Kind: "disk-error", Target: "leader",
			Rate: 0.5},
	}
	rapid.Check(t, func(t *rapid.T) {
		s := spec.Scenario{Topology: spec.Topology{Servers: rapid.IntRange(1, 9).Draw(t, "servers")}}
		s.Duration.Duration = time.Minute
		for range rapid.IntRange(1, 8).Draw(t, "faults") {
			f := rapid.SampledFrom(samples).Draw(t, "fault")
			f.At.Duration = time.Duration(rapid.IntRange(0, 3).Draw(t, "at")) * time.Second
			f.Every.Duration = time.Duration(rapid.IntRange(0, 20).Draw(t, "every")) * time.Second
			f.Jitter.Duration = time.Duration(rapid.IntRange(0, 5).Draw(t, "jitter")) * time.Second
			s.Faults = append(s.Faults, f)
		}
		seed := rapid.Uint64().Draw(t, "seed")
		full := draw.Plan(s, seed)
		removed := rapid.IntRange(0, len(s.Faults)-1).Draw(t, "removed")
		// Faults with the same kind and time get their IDs by position, so remove the last of them.
		for i := removed + 1; i < len(s.Faults); i++ {
			if f, o := s.Faults[i], s.Faults[removed]; f.Kind == o.Kind && f.At == o.At {
				removed = i
			}
		}
		reduced := s
		reduced.Faults = slices.Concat(s.Faults[:removed], s.Faults[removed+1:])
		var kept []spec.Injection
		for _, injection := range full.Injections {
			if injection.ID != nemesis.IDs(s.Faults)[removed] {
				kept = append(kept, injection)
			}
		}
		if got := draw.Plan(reduced, seed).Injections; !reflect.DeepEqual(got, kept) {
			t.Errorf("injections without fault %d =\n%v\nwant\n%v", removed, got, kept)
		}
	})
}
