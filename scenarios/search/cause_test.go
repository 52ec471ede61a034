package search

import (
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/verdict"
)

func TestCauseOf(t *testing.T) {
	passed := verdict.Verdict{Check: "durable", OK: true, Text: "3 writes"}
	violations := []verdict.Violation{{At: 12300 * time.Millisecond, Invariant: "lock-delay", Text: "h2 was early"}}
	for want, v := range map[string]verdict.Verdict{
		"":                       passed,
		"at 12.3s: h2 was early": {Check: "invariants", Text: "all of them"},
		"c1 read an old value":   {Check: "linearizable", Anomalies: []linearizability.Anomaly{{Text: "c1 read an old value"}}},
		"no leader in time":      {Check: "recovery", Text: "no leader in time"},
	} {
		r := verdict.Result{Verdicts: []verdict.Verdict{passed, v}, Violations: violations}
		if got := causeOf(r, nil); got != want {
			t.Errorf("causeOf(%+v) = %q, want %q", v, got, want)
		}
	}
}
