package suite

import (
	"slices"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios/measure"
	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
	"tribune/sim/overlay"
)

// bounds limits the measures of the scenarios for partitions, clock skew and packet loss. They are not in the files, which
// storms vary and users copy. Each is about three times the worst value of
//
//	simctl run -brief -seeds 1..30 partition clock-skew packet-loss
var bounds = map[string]map[measure.Name]float64{
	"partition":  {measure.GossipConvergence: 60, measure.CoordinateError: 0.6},
	"clock-skew": {measure.GossipConvergence: 20, measure.CoordinateError: 0.6},
	// No seed had a wrong view, so this bound is wider: it allows for one.
	// The error is relative to a round trip of 0.5 ms, and the fault delays packets by up to 30 ms until 6 s before the end.
	"packet-loss": {measure.GossipConvergence: 10, measure.CoordinateError: 35},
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
	for name, bound := range bounds[s.Name] {
		// A lower bound passes, since a partition may end before gossip has noticed it.
		switch v, isMeasured := r.Measures.Get(name, ""); {
		case !isMeasured:
			t.Errorf("%s was not measured, want at most %v", name, bound)
		case v.Amount > bound:
			t.Errorf("%s = %v (%v), want at most %v", name, v.Amount, v.Where(), bound)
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
				t.Logf("%s, seed %d: %s = %v, bound %v", s.Name, seed, name, v.Amount, bounds[s.Name][name])
				return v.Amount > bounds[s.Name][name]
			})
			if len(within) == 0 {
				return
			}
		}
	}
	t.Errorf("with the mutants, %v stayed within the bounds under %d seeds, want each measure to exceed one", within, maxSeeds)
}
