package suite

import (
	"fmt"
	"slices"
	"testing"

	"tribune/internal/testsim"
	"tribune/linearizability"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/earlier"
	"tribune/scenarios/runner"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

// maxSeeds is the number of seeds in one of which a scenario must inject all its faults.
const maxSeeds = 20

// testSeed runs a scenario's i'th seed as a parallel subtest. The first seed must have no warning. Only two things may depend
// on luck: whether a fault strikes, and whether the reference model can order all operations within its limit. If not, the
// following seeds run until one has no warning. Additional seeds are for variety, and need not fire each trigger.
func testSeed(t *testing.T, s scenario, i int) {
	seed := max(s.Seed, 1) + uint64(i)
	s.Plain = i%2 == 1 // the checks must also pass when clients use package net
	t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
		t.Parallel()
		var warnings []string
		for n := range uint64(maxSeeds) {
			r := mustPass(t, s, seed+n)
			warnings = r.Exercised.Texts(exercise.Warning)
			if len(warnings) == 0 || i > 0 || s.Storm {
				return
			}
			missesFault := slices.ContainsFunc(r.Missed, func(m nemesis.Miss) bool { return !m.Optional })
			if !missesFault && r.ModelSkipped == "" {
				t.Fatalf("seed %d has the warnings %q, want none", seed+n, warnings)
			}
		}
		t.Errorf("the check exercised warns under each of %d seeds, want one without warnings; the last: %q", maxSeeds, warnings)
	})
}

// run runs a scenario with simctl. If the scenario needs an earlier release, it builds a simctl with that release.
func run(t *testing.T, s scenario, seed uint64) verdict.Result {
	binary := testsim.Binary(t)
	if s.Upgrades() {
		if err := earlier.Resolve(&s.Scenario); err != nil {
			t.Fatal(err)
		}
		patches, err := earlier.Patches(s.Upgrade.From)
		if err != nil {
			t.Fatal(err)
		}
		binary, err = launch.Build(launch.Options{Package: testsim.Package, KeepFlags: true, Patches: patches})
		if err != nil {
			t.Fatal(err)
		}
	}
	r, err := runner.Run(t.Context(), binary, runner.Order{Scenario: s.Scenario, Seed: seed}, launch.Perturb{},
		runner.Listener{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// mustPass runs a scenario, and returns its result.
func mustPass(t *testing.T, s scenario, seed uint64) verdict.Result {
	r := run(t, s, seed)
	for _, v := range r.Verdicts {
		if !v.OK {
			t.Errorf("%s is %s, want %s: %s", v.Check, v.Got, v.Expected, v.Text)
		}
	}
	if r.Figures.Unreplayed != "" && draw.Plan(s.Scenario, seed).Scenario.Agent.SnapshotThreshold == 0 {
		t.Errorf("Unreplayed = %q, want empty with the default snapshot threshold", r.Figures.Unreplayed)
	}
	if r.Ops.OK < 20 && r.Stepped == nil {
		t.Errorf("%d operations succeeded, want at least 20", r.Ops.OK)
	}
	checkBounds(t, s, r)
	if t.Failed() {
		t.Fatalf("to reproduce: go run ./cmd/simctl run -plain=%t -seed %d scenarios/%s", s.Plain, seed, s.file)
	}
	return r
}

// testCanary runs the scenario that must fail, since its leader serves stale reads.
func testCanary(t *testing.T, s scenario) {
	r := run(t, s, 1)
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
