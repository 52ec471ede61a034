package report

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"tribune/page"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/verdict"
)

func TestPageOmitsWhatWasNotMeasured(t *testing.T) {
	got := pageMeasures(measure.Results{
		Zones: []string{"east", "west"},
		Values: []measure.Value{
			{Name: measure.WriteOutage, Amount: 2},
			{Name: measure.WriteOutage, Zone: "west", Amount: 9, AtLeast: true},
		},
		Series: []measure.Series{
			{Plot: measure.LatencyPlot, Label: "reads"},
			{Plot: measure.SuccessPlot, Label: "west", Interval: 5, Points: []measure.Point{{At: 10, Amount: 0.5}}},
		},
	})
	want := page.Measures{
		Zones: []string{"east", "west"},
		Rows:  []page.Measure{{Name: "write_outage", Values: []string{"2 s", "", "≥ 9 s"}}},
		Plots: []page.Plot{{
			Unit:  "fraction",
			Lines: []page.Line{{Label: "west", Interval: 5, Times: []int64{10}, Amounts: []float64{0.5}}},
		}},
	}
	wording := cmp.Options{cmpopts.IgnoreFields(page.Measure{}, "Means"), cmpopts.IgnoreFields(page.Plot{}, "Title")}
	if diff := cmp.Diff(want, got, wording); diff != "" {
		t.Errorf("pageMeasures() (-want +got):\n%s", diff)
	}
}

func TestViolatedLimitHasAFinding(t *testing.T) {
	const at = 7 * time.Second
	r := verdict.Result{Measures: measure.Results{Values: []measure.Value{
		{Name: measure.WriteOutage, Zone: "west", Amount: 9, At: at, Node: "c1"},
	}}}
	for limit, want := range map[string]int{"5s": 1, "10s": 0} {
		l, err := measure.ParseLimit("write_outage in west", limit)
		if err != nil {
			t.Fatal(err)
		}
		r.Verdicts = nil
		r.CheckLimits([]measure.Limit{l})
		if got := verdicts(r)[0].Findings; len(got) != want || want > 0 && got[0].At != int64(at) {
			t.Errorf("with a limit of %s, the page has the findings %+v, want %d at %v", limit, got, want, at)
		}
	}
}
