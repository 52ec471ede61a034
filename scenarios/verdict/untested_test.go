package verdict

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/verdict/outage"
	"tribune/sim/nemesis"
)

func TestUntested(t *testing.T) {
	type history = []linearizability.Op
	var (
		put       = linearizability.Op{Client: 1, Kind: linearizability.Put, Outcome: linearizability.OK, Return: 20 * time.Second}
		failedPut = linearizability.Op{Client: 1, Kind: linearizability.Put, Outcome: linearizability.Failed}
		get       = linearizability.Op{Client: 1, Kind: linearizability.Get, Outcome: linearizability.OK}
		stale     = linearizability.Op{Client: 1, Kind: linearizability.Get, Mode: "stale", Outcome: linearizability.OK}
		faults    = []Fault{{Kind: "loss"}}
		missed    = []nemesis.Miss{{Number: 2, Kind: "kill"}}
		outaged   = measure.Results{Values: []measure.Value{{Name: measure.WriteOutage, Amount: 13}}}
	)
	unchanged := func(*spec.Scenario) {}
	verify := func(interval time.Duration) func(*spec.Scenario) {
		return func(s *spec.Scenario) { s.Agent.VerifyInterval.Duration = interval }
	}
	for _, c := range []struct {
		name   string
		result Result
		change func(*spec.Scenario)
		want   []string // the subject and MinRuns of each gap
	}{
		{"no gap", Result{History: history{put, get}, Faults: faults}, unchanged, nil},
		{"only reads succeed", Result{History: history{failedPut, get}}, unchanged, []string{"operation put 0"}},
		{"nothing succeeds", Result{History: history{failedPut}, Faults: faults, Missed: missed}, unchanged,
			[]string{"fault 2 0", "operation put 1"}},
		{"no request meets the fault", Result{Faults: faults}, unchanged, []string{"values 1"}},
		{"no put is drawn", Result{History: history{get}}, unchanged, []string{"values 0"}},
		{"the mix has no put", Result{History: history{get}}, func(s *spec.Scenario) { s.Workload.Mix = map[string]int{"get": 1} },
			[]string{"values 1"}},
		{"a group fails", Result{History: history{put}, Requests: []Requests{{Group: "listers"}}}, unchanged, []string{"group listers 0"}},
		{"no tour", Result{Omitted: []string{"the stop a: error 1"}}, unchanged, []string{"omitted: the stop a 1"}},
		{"an early outage", Result{History: history{put}, Measures: outaged},
			func(s *spec.Scenario) { s.Checks.Outage.Duration = time.Second }, []string{"early outage 1"}},
		{"no leader lasts for a comparison", Result{}, verify(time.Second), []string{"comparisons 0"}},
		{"no comparison is due", Result{}, verify(time.Hour), []string{"comparisons 1"}},
		{"a weakened check", Result{Weakened: []string{"locks"}}, unchanged, []string{"check locks 0"}},

		{"an accepted gap", Result{Faults: faults}, func(s *spec.Scenario) { s.Allow.Unchecked = true }, nil},
		{"a storm", Result{Faults: faults}, func(s *spec.Scenario) { s.Storm = true }, nil},
		{"a saved case", Result{Faults: faults}, func(s *spec.Scenario) { s.Seed = 1 }, nil},
		{"stale reads", Result{History: history{put, stale}}, func(s *spec.Scenario) { s.Workload.Reads = "stale" }, nil},
		{"an operator's loss", Result{Losses: []outage.Span{{To: time.Second}}}, unchanged, nil},
	} {
		s := spec.Defaults()
		c.change(&s)
		c.result.CheckExercised(s)
		var got []string
		for _, g := range c.result.Untested(s) {
			got = append(got, fmt.Sprint(g.Subject, " ", g.MinRuns))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: Untested() = %q, want %q", c.name, got, c.want)
		}
	}
}
