package scenarios_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"tribune/evaluate"
	"tribune/linearizability"
	"tribune/scenarios"
	"tribune/scenarios/draw"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
	"tribune/sim/launch"
)

// TestMain rebuilds the test binary with the deterministic runtime. Each run is a child process.
func TestMain(m *testing.M) {
	children := scenarios.Children()
	maps.Copy(children, evaluate.Children())
	launch.ChildMain(children)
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

func skipUnlessLong(t *testing.T) {
	t.Helper()
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; run make test-long")
	}
}

func TestEachScenario(t *testing.T) {
	for file, s := range passingScenarios(t) {
		testSeed(t, file, s, 0)
	}
}

func TestLongAdditionalSeeds(t *testing.T) {
	skipUnlessLong(t)
	for file, s := range passingScenarios(t) {
		for i := 1; i < s.Seeds; i++ {
			testSeed(t, file, s, i)
		}
	}
}

// passingScenarios returns the scenarios that must pass, by file name.
func passingScenarios(t *testing.T) map[string]spec.Scenario {
	files, err := filepath.Glob("*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("Glob(*.yaml) = %v, %v; want the scenario files", files, err)
	}
	all := map[string]spec.Scenario{}
	for _, file := range files {
		all[file] = load(t, file)
	}
	delete(all, "canary.yaml") // see TestStaleReadsAreNotLinearizable
	return all
}

// testSeed runs a scenario's i'th seed as a parallel subtest.
func testSeed(t *testing.T, file string, s spec.Scenario, i int) {
	seed := max(s.Seed, 1) + uint64(i)
	s.Plain = i%2 == 1 // the checks must also pass when clients use package net
	t.Run(fmt.Sprintf("%s/seed=%d", s.Name, seed), func(t *testing.T) {
		t.Parallel()
		r := run(t, s, seed, launch.Perturb{})
		for _, v := range r.Verdicts {
			if !v.OK {
				t.Errorf("%s is %s, want %s: %s", v.Check, v.Got, v.Expected, v.Text)
			}
		}
		if r.Figures.Unreplayed != "" && draw.Plan(s, seed).Scenario.Agent.SnapshotThreshold == 0 {
			t.Errorf("Unreplayed = %q, want empty with the default snapshot threshold", r.Figures.Unreplayed)
		}
		// Additional seeds are for variety, and need not fire each trigger.
		if warnings := r.Exercised.Texts(exercise.Warning); len(warnings) > 0 && i == 0 && !s.Storm {
			t.Errorf("warnings of the check exercised = %q, want none", warnings)
		}
		if r.Ops.OK < 20 {
			t.Errorf("%d operations succeeded, want at least 20", r.Ops.OK)
		}
		if t.Failed() {
			t.Logf("to reproduce: go run ./cmd/simctl run -plain=%t -seed %d scenarios/%s", s.Plain, seed, file)
		}
	})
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
