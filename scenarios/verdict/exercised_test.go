package verdict

import (
	"slices"
	"strings"
	"testing"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

func TestCheckExercised(t *testing.T) {
	put := linearizability.Op{Client: 1, Kind: linearizability.Put, Outcome: linearizability.OK}
	stale := linearizability.Op{Client: 1, Kind: linearizability.Get, Mode: "stale", Outcome: linearizability.OK}
	cas := linearizability.Op{Client: 1, Kind: linearizability.CAS, Outcome: linearizability.Failed, Error: "500"}
	failingCAS := Result{History: slices.Repeat([]linearizability.Op{put, cas}, 5)}
	missed := Result{Faults: []Fault{{Kind: "loss"}}, Missed: []nemesis.Miss{{Number: 2, Kind: "kill", Reason: "why"}}}
	unchanged := func(*spec.Scenario) {}
	strict := func(s *spec.Scenario) { s.Strict = true }
	for _, c := range []struct {
		name   string
		result Result
		change func(*spec.Scenario)
		ok     bool
		text   string
	}{
		{"every cas fails between writes that succeed", failingCAS, unchanged, false,
			"0 cas, 5 put; faults: none; failure: no cas succeeded: 5 tried, the last failed with: 500"},
		{"cas is allowed to fail", failingCAS, func(s *spec.Scenario) { s.Allow.Failing = []string{"cas"} }, true,
			"note: no cas"},
		{"only stale reads work, as without a leader", Result{History: slices.Repeat([]linearizability.Op{stale, cas}, 5)},
			unchanged, true, "0 cas, 5 stale-get; faults: none; warning: no cas succeeded"},
		{"all requests of a group fail", Result{Requests: []Requests{{Group: "listers", Tried: 9, LastError: "403"}}},
			unchanged, true,
			"0 by listers; faults: none; warning: no request of the listers succeeded: 9 tried, the last failed with: 403"},
		{"a fault is missed", missed, unchanged, true, "faults: 1 loss; warning: fault 2 (kill) was never injected: why"},
		{"a fault is missed in a strict run", missed, strict, false, "failure: fault 2 (kill)"},
		{"a check is weakened", Result{Weakened: []string{"locks"}}, unchanged, true, "warning: the check locks was weakened"},
		{"a check is weakened in a strict run", Result{Weakened: []string{"locks"}}, strict, false, "was weakened"},
		{"a check is off", Result{}, func(s *spec.Scenario) { s.Checks.Linearizable = spec.Either }, true,
			"note: not checked: linearizable"},
	} {
		s := spec.Defaults()
		c.change(&s)
		c.result.CheckExercised(s)
		if v := c.result.Verdicts[0]; v.Check != Exercised || v.OK != c.ok || !strings.Contains(v.Text, c.text) {
			t.Errorf("%s: CheckExercised() added %+v, want OK %t and a text with %q", c.name, v, c.ok, c.text)
		}
	}
}

func TestRelaxedSearchIsRecorded(t *testing.T) {
	var r Result
	r.object("locks", spec.Holds, "", linearizability.Result{Verdict: linearizability.Holds, Relaxed: []string{"lock"}}, nil)
	if !slices.Equal(r.Weakened, []string{"locks"}) {
		t.Errorf("after object() with a relaxed result, Weakened = %q, want [locks]", r.Weakened)
	}
}
