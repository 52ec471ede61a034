package suite

import (
	"slices"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/verdict"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

// bounds limits the measures of the scenarios for partitions, clock skew and packet loss. They are not in the files, which
// storms vary and users copy. Each is about three times the worst value of
//
//	simctl run -brief -seeds 1..30 partition clock-skew packet-loss
var bounds = map[string]map[measure.Name]bound{
	"partition":  {measure.GossipConvergence: {max: 60}, measure.CoordinateError: {max: 0.6}},
	"clock-skew": {measure.GossipConvergence: {max: 20}, measure.CoordinateError: {max: 0.6}},
	"packet-loss": {
		// No seed had a wrong view, so this bound is wider: it allows for one.
		measure.GossipConvergence: {max: 10},
		// The fault delays packets by up to 30 ms until 6 s before the end. Against a round trip of 0.5 ms, the relative
		// error would say little, so this bounds the absolute one, in seconds.
		measure.CoordinateError: {max: 0.018, isOfDetail: true},
	},
}

// A bound is the maximum of a measure's amount, or of its second figure.
type bound struct {
	max        float64
	isOfDetail bool
}

// figure returns the part of a value that b applies to.
func (b bound) figure(v measure.Value) float64 {
	if b.isOfDetail {
		return v.Detail
	}
	return v.Amount
}

// checkBounds requires of a scenario with bounds that its run is linearizable and within them, whatever its file expects.
func checkBounds(t *testing.T, s scenario, r verdict.Result) {
	t.Helper()
	if bounds[s.Name] == nil {
		return
	}
	isLinearizable := func(v verdict.Verdict) bool { return v.Check == "linearizable" && v.Got == spec.Holds }
	if !slices.ContainsFunc(r.Verdicts, isLinearizable) {
		t.Errorf("verdicts = %+v, want that linearizable holds", r.Verdicts)
	}
	for name, b := range bounds[s.Name] {
		// A lower bound passes, since a partition may end before gossip has noticed it.
		switch v, isMeasured := r.Measures.Get(name, ""); {
		case !isMeasured:
			t.Errorf("%s was not measured, want at most %v", name, b.max)
		case b.figure(v) > b.max:
			t.Errorf("%s = %v (%v), want at most %v", name, b.figure(v), v.Where(), b.max)
		}
	}
}

func TestScenariosWithBoundsRunByDefault(t *testing.T) {
	for name := range bounds {
		if !slices.Contains(byDefault, name) {
			t.Errorf("byDefault lacks %s, want each scenario that has bounds", name)
		}
	}
}

// TestLongBoundsCatchMutants builds one program with a bug for each measure, and requires that each measure exceeds a bound.
func TestLongBoundsCatchMutants(t *testing.T) {
	testenv.Long(t)
	var patches []overlay.Patch
	for _, m := range mutants.All() {
		if m.Name == "no-refutation" || m.Name == "inflated-round-trips" {
			patches = append(patches, m.Patches...)
		}
	}
	binary, err := launch.Build(launch.Options{Package: testsim.Package, KeepFlags: true, Patches: patches})
	if err != nil {
		t.Fatal(err)
	}
	bounded := slices.DeleteFunc(shipped(t), func(s scenario) bool { return bounds[s.Name] == nil })
	within := []measure.Name{measure.GossipConvergence, measure.CoordinateError} // in all runs so far
	for seed := uint64(1); seed <= maxSeeds; seed++ {
		for _, s := range bounded {
			r, err := runner.Run(t.Context(), binary, runner.Order{Scenario: s.Scenario, Seed: seed}, launch.Perturb{}, runner.Listener{})
			if err != nil {
				t.Fatal(err)
			}
			within = slices.DeleteFunc(within, func(name measure.Name) bool {
				v, _ := r.Measures.Get(name, "")
				b := bounds[s.Name][name]
				t.Logf("%s, seed %d: %s = %v, bound %v", s.Name, seed, name, b.figure(v), b.max)
				return b.figure(v) > b.max
			})
			if len(within) == 0 {
				return
			}
		}
	}
	t.Errorf("with the mutants, %v stayed within the bounds under %d seeds, want each measure to exceed one", within, maxSeeds)
}
