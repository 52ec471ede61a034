package harness

import (
	"slices"
	"testing"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

func TestWhichRunsMayLackTime(t *testing.T) {
	get := linearizability.Op{Kind: linearizability.Get, Outcome: linearizability.OK}
	refusedPuts := slices.Repeat([]linearizability.Op{{Kind: linearizability.Put, Outcome: linearizability.Failed}}, 5)
	addAnomaly := func(a linearizability.Anomaly) func(*Result) {
		return func(r *Result) { r.addAnomalies(System{}, []linearizability.Anomaly{a}) }
	}
	for _, test := range []struct {
		name   string
		change func(*Result)
		want   bool
	}{
		{"nothing has worked", func(*Result) {}, true},
		{"only reads have worked", func(r *Result) { r.History = append(refusedPuts, get) }, true},
		{"a replica is late", addAnomaly(linearizability.Anomaly{Kind: "b lags", MayBeLate: true}), true},
		{"only the text has the hint", addAnomaly(linearizability.Anomaly{Kind: "b lags", Text: checker.SettleHint}), false},
		{"it has served", func(r *Result) { r.History = append(refusedPuts[:1:1], get) }, false},
		{"it has the full length", func(r *Result) { r.Case.Duration.Duration = defaultDuration }, false},
		{"a panic", func(r *Result) { r.Ends = []End{{Panicked: true, Said: "bug"}} }, false},
		{"a stale read", func(r *Result) { r.add(newProblem(KindNotLinearizable, "x")) }, false},
		{"a lost message", addAnomaly(linearizability.Anomaly{Kind: "m is lost"}), false},
	} {
		r := Result{Healed: time.Second}
		test.change(&r)
		r.addFailures(System{})
		r.add(newProblem(KindNothingWorks, "a test"))
		if got := r.mayLackTime(System{Duration: defaultDuration}); got != test.want {
			t.Errorf("%s: mayLackTime() = %t, want %t", test.name, got, test.want)
		}
	}
}
