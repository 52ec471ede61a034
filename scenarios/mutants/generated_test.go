package mutants_test

import (
	"strings"
	"testing"

	"tribune/scenarios/mutants"
)

func TestSummaryLeavesOutOnlyEquivalentSurvivors(t *testing.T) {
	score := mutants.Score{Mutants: []mutants.GeneratedResult{
		{Name: "a", Operator: "drop", Outcome: mutants.Caught},
		{Name: "b", Operator: "drop", Outcome: mutants.Hung},
		{Name: "c", Operator: "drop", Outcome: mutants.Missed},
		{Name: "d", Operator: "clock", Outcome: mutants.Unchanged},
		{Name: "e", Operator: "clock", Outcome: mutants.Unreached},
	}}
	// Of the three names listed as equivalent, only d counts: a was caught, and z is not in the score.
	got := strings.Join(strings.Fields(score.Summary(map[string]string{"a": "wrong", "d": "right", "z": "stale"})), " ")
	for _, want := range []string{
		"| clock | 2 | 0 | 0 | 0 | 1 | 1 | 1 | | drop | 3 | 1 | 1 | 1 | 0 | 0 | 0 | | all | 5 | 1 | 1 | 1 | 1 | 1 | 1 |",
		"Raw score: 2 of 5, 40.0 %", "(model-labelled): 2 of 4, 50.0 %",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("Summary() = %s\nwant it to contain %s", got, want)
		}
	}
}

func TestSummaryCountsGoTestsSeparately(t *testing.T) {
	score := mutants.Score{Tests: 9, Mutants: []mutants.GeneratedResult{
		{Name: "a", Outcome: mutants.Caught},
		{Name: "b", Outcome: mutants.Missed, Test: "kv.TestB"},
		{Name: "c", Outcome: mutants.Unreached, Test: "kv.TestC"},
		{Name: "d", Outcome: mutants.Missed},
	}}
	got := score.Summary(nil)
	for _, want := range []string{"Raw score: 1 of 4,", "Go tests: 3 of 4,"} {
		if !strings.Contains(got, want) {
			t.Errorf("Summary() = %s\nwant it to contain %s", got, want)
		}
	}
	if strings.Contains(got, "Without equivalent") {
		t.Errorf("Summary() = %s\nwant the raw score only once, since no survivor is equivalent", got)
	}
}

func TestEquivalentMutantsHaveReasons(t *testing.T) {
	for name, reason := range mutants.Equivalent() {
		if reason == "" {
			t.Errorf("Equivalent()[%q] is empty, want a reason in equivalent.txt", name)
		}
	}
}

func TestPageHasNoScoreWithoutMeasurement(t *testing.T) {
	if page := mutants.Table(mutants.Rates{}); strings.Contains(page, "Raw score") {
		t.Errorf("Table(Rates{}) =\n%s\nwant no \"Raw score\"", page)
	}
}
