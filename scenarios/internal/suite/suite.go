// Package suite tests the scenarios that come with simctl.
//
// Its subdirectories each run a part of them, since go test applies its timeout to a whole package, and all scenarios
// together would come near it on a busy machine.
package suite

import (
	"fmt"
	"io/fs"
	"os"
	"testing"

	"tribune/scenarios"
	"tribune/scenarios/draw"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/sim/exercise"
	"tribune/sim/launch"
)

// parts is the number of subdirectories. Add one when a part takes more than a minute on two cores.
const parts = 5

// Main is the TestMain of a part. It rebuilds the test binary with the deterministic runtime.
func Main(m *testing.M) {
	launch.ChildMain(scenarios.Children())
	launch.Ensure(launch.TestPackage(), true)
	os.Exit(m.Run())
}

// TestPart runs the first seed of each scenario in a part. The parts, numbered from 1, take the scenarios in turn.
func TestPart(t *testing.T, part int) {
	for i, s := range Scenarios(t) {
		if i%parts+1 == part {
			TestSeed(t, s, 0)
		}
	}
}

// A Scenario is a scenario with the name of its file.
type Scenario struct {
	spec.Scenario
	File string
}

// Scenarios returns the scenarios in the order of their files. It omits the canary, which must fail, and those with an
// earlier release, which package earlier tests.
func Scenarios(t *testing.T) []Scenario {
	t.Helper()
	files, err := fs.Glob(scenarios.Shipped(), "*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("Glob(*.yaml) = %v, %v; want the scenario files", files, err)
	}
	var all []Scenario
	for _, file := range files {
		if file == "canary.yaml" {
			continue
		}
		text, err := fs.ReadFile(scenarios.Shipped(), file)
		if err != nil {
			t.Fatal(err)
		}
		s, err := scenarios.Parse(file, text)
		if err != nil {
			t.Fatal(err)
		}
		if !s.Upgrades() {
			all = append(all, Scenario{*s, file})
		}
	}
	return all
}

// TestSeed runs a scenario's i'th seed as a parallel subtest.
func TestSeed(t *testing.T, s Scenario, i int) {
	seed := max(s.Seed, 1) + uint64(i)
	s.Plain = i%2 == 1 // the checks must also pass when clients use package net
	t.Run(fmt.Sprintf("%s/seed=%d", s.Name, seed), func(t *testing.T) {
		t.Parallel()
		r, err := runner.Run(t.Context(), "", runner.Order{Scenario: s.Scenario, Seed: seed}, launch.Perturb{}, runner.Listener{})
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range r.Verdicts {
			if !v.OK {
				t.Errorf("%s is %s, want %s: %s", v.Check, v.Got, v.Expected, v.Text)
			}
		}
		if r.Figures.Unreplayed != "" && draw.Plan(s.Scenario, seed).Scenario.Agent.SnapshotThreshold == 0 {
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
			t.Logf("to reproduce: go run ./cmd/simctl run -plain=%t -seed %d scenarios/%s", s.Plain, seed, s.File)
		}
	})
}
