package scenarios_test

import (
	"maps"
	"os"
	"testing"

	"tribune/evaluate"
	"tribune/internal/testenv"
	"tribune/scenarios"
	"tribune/scenarios/plan/format"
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
	s, err := format.LoadBuiltIn(name)
	if err != nil {
		t.Fatal(err)
	}
	return *s
}
