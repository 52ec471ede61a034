package suite

import (
	"maps"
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
	"partition":  {measure.GossipConvergence: 60, measure.CoordinateError: 1},
	"clock-skew": {measure.GossipConvergence: 20, measure.CoordinateError: 1},
	// The error is relative to a round trip of 0.5 ms, and the fault delays packets by up to 30 ms until 6 s before the end.
	"packet-loss": {measure.GossipConvergence: 10, measure.CoordinateError: 25},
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

// TestLongBoundsCatchMutants builds one program with a bug for each measure, and requires that it exceeds each bound.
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
	for _, s := range shipped(t) {
		if bounds[s.Name] == nil {
			continue
		}
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			if kept := boundsKept(t, binary, s); len(kept) > 0 {
				t.Errorf("with the mutants, %d seeds stay within the bounds %v, want none", maxSeeds, kept)
			}
		})
	}
}

// boundsKept runs up to maxSeeds seeds of a scenario, and returns the bounds that none exceeds.
func boundsKept(t *testing.T, binary string, s scenario) map[measure.Name]float64 {
	kept := maps.Clone(bounds[s.Name])
	for seed := uint64(1); seed <= maxSeeds && len(kept) > 0; seed++ {
		r, err := runner.Run(t.Context(), binary, runner.Order{Scenario: s.Scenario, Seed: seed}, launch.Perturb{}, runner.Listener{})
		if err != nil {
			t.Fatal(err)
		}
		maps.DeleteFunc(kept, func(name measure.Name, bound float64) bool {
			v, _ := r.Measures.Get(name, "")
			t.Logf("seed %d: %s = %v, bound %v", seed, name, v.Amount, bound)
			return v.Amount > bound
		})
	}
	return kept
}
