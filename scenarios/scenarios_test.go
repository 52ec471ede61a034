package scenarios_test

import (
	"maps"
	"os"
	"slices"
	"testing"

	"tribune/evaluate"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/scenarios"
	"tribune/scenarios/internal/suite"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
)

// TestMain rebuilds the test binary with the deterministic runtime. Each run is a child process.
func TestMain(m *testing.M) {
	children := scenarios.Children()
	maps.Copy(children, evaluate.Children())
	launch.ChildMain(children)
	testenv.ExitIfShort()
	launch.Ensure("tribune/scenarios", true)
	os.Exit(m.Run())
}

func run(t *testing.T, s spec.Scenario, seed uint64, perturb launch.Perturb) verdict.Result {
	t.Helper()
	r, err := runner.Run(t.Context(), "", runner.Order{Scenario: s, Seed: seed}, perturb, runner.Listener{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func fingerprint(t *testing.T, s spec.Scenario, seed uint64, perturb launch.Perturb) string {
	t.Helper()
	r, err := runner.Run(t.Context(), "", runner.Order{Scenario: s, Seed: seed, Unchecked: true}, perturb,
		runner.Listener{})
	if err != nil {
		t.Fatal(err)
	}
	return r.Fingerprint
}

func load(t *testing.T, name string) spec.Scenario {
	t.Helper()
	s, err := scenarios.Load(name)
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

func TestLongAdditionalSeeds(t *testing.T) {
	testenv.Long(t)
	for _, s := range suite.Scenarios(t) {
		for i := 1; i < s.Seeds; i++ {
			suite.TestSeed(t, s, i)
		}
	}
}

func TestLongSites(t *testing.T) {
	testenv.Long(t)
	for _, s := range suite.Sites(t) {
		suite.TestSeed(t, s, 0)
	}
}

func TestStaleReadsAreNotLinearizable(t *testing.T) {
	s := load(t, "canary.yaml")
	r := run(t, s, 1, launch.Perturb{})
	if r.OK() {
		t.Errorf("verdicts = %+v, want a violation of linearizability", r.Verdicts)
	}
	stale := 0
	for _, a := range r.Verdicts[0].Anomalies {
		o := r.History[slices.IndexFunc(r.History, func(o linearizability.Op) bool { return o.ID == a.Ops[0] })]
		if a.Kind == linearizability.StaleRead {
			stale++
		} else if a.Kind != linearizability.LostWrite { // a stale read may be classified as a lost write
			t.Errorf("anomaly = %+v, want a stale read or a lost write", a)
		}
		if o.Kind != linearizability.Get || o.Call != a.At {
			t.Errorf("anomaly %+v refers to %+v, want a get called at the anomaly's time", a, o)
		}
	}
	if stale == 0 || r.Picture == "" {
		t.Errorf("Run() found %d stale reads, len(Picture) = %d; want both nonzero", stale, len(r.Picture))
	}
}
