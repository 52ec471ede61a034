package draw_test

import (
	"slices"
	"testing"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

func parse(t *testing.T, text string) spec.Scenario {
	t.Helper()
	s, err := format.Parse("x.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

// traits names what a generated scenario has of large values, turns as the leader, and disks that refuse operations.
func traits(s spec.Scenario) (all []string) {
	if s.Workload.ValueSize > 0 {
		all = append(all, "large values")
	}
	if s.Workload.ValueSize > 0 && s.Agent.Sizes != (spec.AgentSizes{}) {
		all = append(all, "large values with small buffers")
	}
	if !s.Recovery.EachLeads {
		all = append(all, "no turns")
	}
	for _, f := range s.Faults {
		if f.Kind == nemesis.DiskReadOnly {
			all = append(all, "read-only")
		}
		if f.Operation == nemesis.DiskRead || f.Operation == nemesis.DiskWrite {
			all = append(all, f.Operation)
		}
	}
	return all
}

func TestTraitsOfGeneratedScenarios(t *testing.T) {
	const diskError = "faults: [{kind: disk-error, target: s1, rate: 1"
	all := []string{"large values", "read", "read-only", "write"}
	for text, want := range map[string][]string{
		"storm: true\nexplore: {kinds: [disk-error, disk-read-only]}": all,
		"storm: true\nfocus: disks":                                   all,
		diskError + "}]":                                              {"no turns"},
		diskError + ", operation: write}]":                            {"no turns", "write"},
	} {
		base := parse(t, text)
		var got []string
		for seed := range uint64(100) {
			got = append(got, traits(draw.Scenario(base, seed))...)
		}
		slices.Sort(got)
		if got = slices.Compact(got); !slices.Equal(got, want) {
			t.Errorf("100 scenarios from %q have %q, want %q", text, got, want)
		}
	}
}
