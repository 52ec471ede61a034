package mutants_test

import (
	"testing"

	"tribune/scenarios/mutants"
)

func TestStormScoreSummary(t *testing.T) {
	s := mutants.StormScore{Storms: 40, Mutants: []mutants.StormResult{
		{Name: "e", Outcome: mutants.Missed}, {Name: "d", Outcome: mutants.Caught}, {Name: "c", Outcome: mutants.Hung},
		{Name: "b", Outcome: mutants.Unreached}, {Name: "a", Outcome: mutants.Missed},
	}}
	const want = "- Found by 40 storms: 2 of 5, 40 %\n- 2 missed: `a`, `e`\n- 1 unreached: `b`\n"
	if got := s.Summary(); got != want {
		t.Errorf("Summary() = %q, want %q", got, want)
	}
}
