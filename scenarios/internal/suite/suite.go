// Package suite tests the scenarios that come with simctl.
//
// Each subdirectory runs those of a few topics, since go test applies its timeout to a whole package, and all scenarios
// together would exceed it on a busy machine.
package suite

import (
	"fmt"
	"io/fs"
	"slices"
	"testing"

	"tribune/internal/testsim"
	"tribune/scenarios"
	"tribune/scenarios/draw"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

// TestPackage runs the first seed of each scenario that belongs to the named subdirectory.
func TestPackage(t *testing.T, name string) {
	for _, s := range Scenarios(t) {
		if packageOf(s) == name {
			TestSeed(t, s, 0)
		}
	}
}

// packageOf returns the subdirectory that runs a scenario, by its first topic.
func packageOf(s Scenario) string {
	if len(s.Topics) == 0 {
		return "raft"
	}
	switch topic := s.Topics[0]; topic {
	case "clocks":
		return "locks"
	case "access", "datacenters":
		return "discovery"
	case "upgrades":
		return "raft"
	default:
		return topic
	}
}

// A Scenario is a scenario with the name of its file.
type Scenario struct {
	spec.Scenario
	File string
}

// Scenarios returns the scenarios in the order of their files. It omits the canary, which must fail, those with an
// earlier release, which package earlier tests, and the Sites.
func Scenarios(t *testing.T) []Scenario {
	return slices.DeleteFunc(shipped(t), isSite)
}

// maxAgents is the size above which a site runs only as a benchmark.
const maxAgents = 100

// Sites returns the scenarios of the topic sites, which are for long tests.
func Sites(t *testing.T) []Scenario {
	return slices.DeleteFunc(shipped(t), func(s Scenario) bool { return !isSite(s) || s.Topology.Agents > maxAgents })
}

func isSite(s Scenario) bool { return slices.Contains(s.Topics, "sites") }

func shipped(t *testing.T) []Scenario {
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

// maxSeeds is the number of seeds in one of which a scenario must inject all its faults.
const maxSeeds = 20

// TestSeed runs a scenario's i'th seed as a parallel subtest. The first seed must have no warning. Only whether a fault
// strikes may depend on luck: if one is missed, the following seeds run until none is. Additional seeds are for variety,
// and need not fire each trigger.
func TestSeed(t *testing.T, s Scenario, i int) {
	seed := max(s.Seed, 1) + uint64(i)
	s.Plain = i%2 == 1 // the checks must also pass when clients use package net
	t.Run(fmt.Sprintf("%s/seed=%d", s.Name, seed), func(t *testing.T) {
		t.Parallel()
		var warnings []string
		for n := range uint64(maxSeeds) {
			r := mustPass(t, s, seed+n)
			warnings = r.Exercised.Texts(exercise.Warning)
			if len(warnings) == 0 || i > 0 || s.Storm {
				return
			}
			if !slices.ContainsFunc(r.Missed, func(m nemesis.Miss) bool { return !m.Optional }) {
				t.Fatalf("seed %d has the warnings %q, want none", seed+n, warnings)
			}
		}
		t.Errorf("the check exercised warns under each of %d seeds, want one without warnings; the last: %q", maxSeeds, warnings)
	})
}

// mustPass runs a scenario, and returns its result.
func mustPass(t *testing.T, s Scenario, seed uint64) verdict.Result {
	order := runner.Order{Scenario: s.Scenario, Seed: seed}
	r, err := runner.Run(t.Context(), testsim.Binary(t), order, launch.Perturb{}, runner.Listener{})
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
	if r.Ops.OK < 20 && r.Stepped == nil {
		t.Errorf("%d operations succeeded, want at least 20", r.Ops.OK)
	}
	if t.Failed() {
		t.Fatalf("to reproduce: go run ./cmd/simctl run -plain=%t -seed %d scenarios/%s", s.Plain, seed, s.File)
	}
	return r
}
