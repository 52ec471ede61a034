package commands

import (
	"strings"
	"testing"

	"tribune/scenarios/report"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
)

func printedResult(r verdict.Result) string {
	var out strings.Builder
	runOptions{Console: &Console{Out: &out}}.printResult(report.Run{Result: r, Plan: spec.NewPlan(spec.Defaults(), 1)})
	return out.String()
}

func TestResultHasFirstDeadlockOfFailedRun(t *testing.T) {
	const first = "  stuck        s1: a waits\n" + findingIndent + "b holds\n  timing"
	for _, ok := range []bool{false, true} {
		r := verdict.Result{Verdicts: []verdict.Verdict{{OK: ok}}}
		r.Deadlocks = []string{"s1: a waits\nb holds", "s2: c waits"}
		if got := printedResult(r); strings.Contains(got, first) == ok {
			t.Errorf("printResult() with OK=%t:\n%s\nwant %q only after a failure", ok, got, first)
		}
	}
}

func TestResultHasViolationOnce(t *testing.T) {
	got := printedResult(verdict.Result{
		Violations: []sim.Violation{{Invariant: "a", Text: "the cause"}},
		Verdicts:   []verdict.Verdict{{Check: "invariants", Expected: "holds", Got: "violated", Text: "at 0s a: the cause"}},
	})
	if strings.Count(got, "the cause") != 1 {
		t.Errorf("printResult():\n%s\nwant the cause once", got)
	}
}

func TestResultCountsTimeoutsAsFailed(t *testing.T) {
	got := printedResult(verdict.Result{Ops: verdict.Counts{OK: 90, Failed: 3, Unknown: 7}})
	if want := "90 succeeded, 10 failed (7 of them with an unknown outcome)"; !strings.Contains(got, want) {
		t.Errorf("printResult():\n%s\nwant %q", got, want)
	}
}

func TestResultWrapsLongTexts(t *testing.T) {
	const words = 40
	long := verdict.Verdict{Check: "durable", Expected: "holds", Got: "holds", OK: true, Text: strings.Repeat("word ", words)}
	got := printedResult(verdict.Result{Verdicts: []verdict.Verdict{long}})
	first, _, _ := strings.Cut(got, "\n")
	if strings.Count(got, "word") != words || len(first) > columns {
		t.Errorf("printResult():\n%s\nwant all %d words, in at most %d columns", got, words, columns)
	}
}

func TestResultNamesFastTiming(t *testing.T) {
	const want = "timing       raft multiplier 1; with the agent's default of 5"
	if got := printedResult(verdict.Result{}); !strings.Contains(got, want) {
		t.Errorf("printResult():\n%s\nwant %q", got, want)
	}
}
