package evaluate

import (
	"slices"
	"testing"

	"tribune/evaluate/paper"
)

func TestSettlingTime(t *testing.T) {
	for want, errs := range map[string][]float64{
		"at most 10":   {1, 1, 1},
		"10 to 25":     {3, 1, 1},
		"25 to 50":     {1, 3, 1},
		"more than 50": {1, 1, 3},
	} {
		if got := settlingTime(paper.Line{X: []float64{10, 25, 50}, Y: errs}, 2); got != want {
			t.Errorf("settlingTime(%v) = %q, want %q", errs, got, want)
		}
	}
}

func TestSuccessionTimeClaimNeedsEarlyElections(t *testing.T) {
	const early, afterTimeout = .87, 1.12
	killed, silent := successions()[0].withAgent(), silentSuccessions()[0]
	for _, c := range []struct {
		setting succession
		time    float64
		want    paper.Verdict
	}{
		{killed, early, paper.Holds},
		{killed, afterTimeout, paper.Differs},
		{killed, .5, paper.Differs}, // within the read lease
		{silent, afterTimeout, paper.Holds},
		{silent, 2, paper.Differs},
	} {
		results := &Results{cases: map[string][]Series{c.setting.name(): {{"times": {c.time}}}}}
		if got := successionTimeClaim(results, c.setting).Verdict(); got != c.want {
			t.Errorf("successionTimeClaim(%s) for %v T: verdict = %v, want %v", c.setting.name(), c.time, got, c.want)
		}
	}
}

func TestMeansHasOneValueForEachSeed(t *testing.T) {
	results := &Results{cases: map[string][]Series{"a": {{"times": {1, 2, 3}}, {}, {"times": {5}}}}}
	if got, want := results.means("a", "times"), []float64{2, 5}; !slices.Equal(got, want) {
		t.Errorf("means() = %v, want %v", got, want)
	}
}

func TestSplitVoteClaim(t *testing.T) {
	elections := func(splits int) []Series {
		terms := slices.Concat(slices.Repeat([]float64{2}, splits), slices.Repeat([]float64{1}, 1000-splits))
		return []Series{{"terms": terms[:500]}, {"terms": terms[500:]}}
	}
	library := successions()[0]
	for _, c := range []struct {
		agent, library int // split votes in 1,000 elections
		want           paper.Verdict
	}{
		{0, 0, paper.Holds},
		{0, 30, paper.Holds},
		{33, 30, paper.Holds},
		{10, 0, paper.Differs},
		{60, 30, paper.Differs},
	} {
		results := &Results{cases: map[string][]Series{
			library.withAgent().name(): elections(c.agent),
			library.name():             elections(c.library),
		}}
		if got := splitVoteClaim(results, library).Verdict(); got != c.want {
			t.Errorf("splitVoteClaim() for %d split votes against the library's %d: verdict = %v, want %v",
				c.agent, c.library, got, c.want)
		}
	}
}

// TestLimitExplainsOnlyMissedMembers checks that the retransmit limit can explain why an event misses members, but
// never why it is slow. Events are too slow in all test cases.
func TestLimitExplainsOnlyMissedMembers(t *testing.T) {
	experiment := dissemination{members: 30, failed: .25}
	control := dissemination{members: 30, failed: .25, doubleMult: true}
	model := Series{"reached": {.998}, "99": {.5}}
	for _, c := range []struct {
		name             string
		reached, control float64
		want             paper.Verdict
	}{
		{"enough members", .9985, 1, paper.Holds},
		{"more messages help", .9975, 1, paper.Explained},
		{"more messages do not help", .9975, .9975, paper.Differs},
		{"fewer members than in the model", .996, 1, paper.Differs},
	} {
		results := &Results{cases: map[string][]Series{
			experiment.name(): {{"reached": {c.reached}, "99": {5}}},
			control.name():    {{"reached": {c.control}}},
		}}
		claims := comparison{experiment, results, model}.claims()
		if time, fraction := claims[0].Verdict(), claims[1].Verdict(); time != paper.Differs || fraction != c.want {
			t.Errorf("%s: claims() has the verdicts %v for the time and %v for the fraction, want %v and %v",
				c.name, time, fraction, paper.Differs, c.want)
		}
	}
}

func TestSpreadGoalCountsEachEvent(t *testing.T) {
	experiment := dissemination{members: 1000, loss: .25, tribune: true}
	prompt := slices.Repeat([]float64{.5}, eventCount-1)
	for _, c := range []struct {
		name string
		last []float64 // the time in which the last event reaches 99 %
		want paper.Verdict
	}{
		{"all are in time", []float64{1.9}, paper.Holds},
		{"one is late", []float64{2.1}, paper.Differs},
		{"one never reaches 99 %", nil, paper.Differs},
	} {
		results := &Results{cases: map[string][]Series{
			experiment.name(): {{"reached": {1}, "99": slices.Concat(prompt, c.last)}},
		}}
		goals := comparison{experiment, results, nil}.goals()
		if got := goals[1].Verdict(); got != c.want {
			t.Errorf("%s: goals() has the verdict %v for the time, want %v", c.name, got, c.want)
		}
	}
}

func TestFaultPlotsCompareEqualPools(t *testing.T) {
	for quick, members := range map[bool]int{true: 100, false: 1000} {
		var all []comparison
		for _, d := range disseminations(quick) {
			all = append(all, comparison{dissemination: d})
		}
		for _, plot := range []faultPlot{lossPlot(), failurePlot()} {
			library, tribune := plot.cases(all)
			if library.members != members || library.noProbes || tribune.name() != library.name()+", Tribune" {
				t.Errorf("%s (quick: %t): cases() = %q, %q; want %d members with probes, without and with Tribune",
					plot.name, quick, library.name(), tribune.name(), members)
			}
		}
	}
}

func TestSuspectsExplainOnlyWhatTheControlShows(t *testing.T) {
	experiment := dissemination{members: 100, loss: .25}
	control := dissemination{members: 100, loss: .25, relayed: true, noProbes: true}
	model := Series{"reached": {1}, "99": {.7}} // the claim accepts 0.595 to 0.805 s
	seeds := func(times []float64) (all []Series) {
		for _, took := range times {
			all = append(all, Series{"reached": {1}, "99": {took}})
		}
		return all
	}
	for _, c := range []struct {
		name           string
		times, control []float64
		want           paper.Verdict
	}{
		{"the control is as slow", []float64{.81, .88, 1.21}, []float64{.81, .89, .82}, paper.Differs},
		{"the control is in the range", []float64{.81, .88, 1.21}, []float64{.71, .79, .72}, paper.Explained},
		{"the control is far faster", []float64{3, 5.5, 9}, []float64{.81, .89, .82}, paper.Explained},
		{"the case is too fast", []float64{.3, .3, .4}, []float64{.71, .79, .72}, paper.Differs},
	} {
		results := &Results{cases: map[string][]Series{experiment.name(): seeds(c.times), control.name(): seeds(c.control)}}
		if got := (comparison{experiment, results, model}).claims()[0].Verdict(); got != c.want {
			t.Errorf("%s: claims() has the verdict %v for the time, want %v", c.name, got, c.want)
		}
	}
}

func TestCurveStaysAFraction(t *testing.T) {
	experiment := dissemination{members: 100, loss: .25}
	results := &Results{cases: map[string][]Series{experiment.name(): {
		{"time": {1}, "curve": {1}}, {"time": {1}, "curve": {.8}},
	}}}
	f := curveFigure([]comparison{{experiment, results, Series{"curve": {1}}}})
	if got := f.Lines[0].High[0]; got > 1 {
		t.Errorf("curveFigure() has a band up to %v, want at most 1", got)
	}
}
