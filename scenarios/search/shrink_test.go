package search_test

import (
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/search"
	"tribune/scenarios/verdict"
	"tribune/sim/nemesis"
)

func TestDescribe(t *testing.T) {
	r := verdict.Result{
		Verdicts: []verdict.Verdict{
			{Check: "durable", Expected: "holds", Got: "holds", OK: true},
			{Check: "linearizable", Expected: "holds", Got: "violated", Text: "7 operations",
				Anomalies: []linearizability.Anomaly{
					{Kind: "stale read", Text: "one"}, {Kind: "stale read", Text: "two"}, {Kind: "stale read",
						Text: "three"}, {Kind: "stale read", Text: "four"},
				}},
		},
		Leaders: []verdict.Leader{{At: time.Second, Term: 2, Server: "s1"},
			{At: 4 * time.Second, Term: 3, Server: "s2"}},
		Faults: []nemesis.FaultRecord{{At: 2 * time.Second, Until: 3 * time.Second, Text: "kill -9 of s1"}},
	}
	const want = `linearizable: violated (expected: holds): 7 operations
  stale read: one
  stale read: two
  stale read: three

    1.000s  s1 leads in term 2
    2.000s  kill -9 of s1, until 3.000s
    4.000s  s2 leads in term 3
`
	if got := search.Describe(r); got != want {
		t.Errorf("Describe() =\n%s\nwant\n%s", got, want)
	}
}

func TestDescribeATour(t *testing.T) {
	r := verdict.Result{
		Leaders: []verdict.Leader{{At: 4 * time.Second, Term: 3, Server: "s2"}},
		Toured: verdict.Toured{
			Phases:   []verdict.Phase{{Name: "restart", At: 2 * time.Second}, {Name: verdict.LapPhase, At: 6 * time.Second}},
			Faults:   []nemesis.FaultRecord{{At: 2 * time.Second, Until: 3 * time.Second, Text: "restart of s1"}},
			FailedAt: 5 * time.Second,
		},
	}
	const want = `
    2.000s  the chore restart begins
    2.000s  restart of s1, until 3.000s
    4.000s  s2 leads in term 3
    5.000s  the tour fails
    6.000s  a lap of the tour begins
`
	if got := search.Describe(r); got != want {
		t.Errorf("Describe() =\n%s\nwant\n%s", got, want)
	}
}
