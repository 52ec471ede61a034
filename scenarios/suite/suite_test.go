package suite

import (
	"flag"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/scenarios"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/spec"
)

const canary = "canary"

// byDefault names the scenarios that go test runs. They are cheap, and together they have every topic.
var byDefault = []string{
	canary,
	"storm",
	"partition", "packet-loss", // network
	"clock-skew",                              // clocks
	"start-on-full-disk", "vote-on-full-disk", // disks
	"behind-its-snapshot", "old-server-returns", // raft
	"steps", "one-machine", // locks
	"tour",                                      // discovery
	"acl-bootstrap", "steps-first-certificates", // access
	"steps-cached-remote", // datacenters
	"operator",            // upgrades
	"site-server-lost",    // sites
}

// TestEachScenario runs the first seed of the default scenarios, or of any that -run names.
func TestEachScenario(t *testing.T) {
	isNamed := namesSubtests(flag.Lookup("test.run").Value.String())
	for _, s := range shipped(t) {
		t.Run(s.Name, func(t *testing.T) {
			if !isNamed && !s.runsByDefault() {
				t.Skipf("not among the default scenarios; to run it: -run EachScenario/%s", s.Name)
			}
			t.Parallel()
			if s.Name == canary {
				testCanary(t, s)
			} else {
				testSeed(t, s, 0)
			}
		})
	}
}

// namesSubtests reports whether a pattern of -run has a part for subtests. Package testing then starts only those that
// match it.
func namesSubtests(pattern string) bool {
	_, subtests, _ := strings.Cut(pattern, "/")
	return subtests != ""
}

// maxAgents is the size above which a site runs only as a benchmark.
const maxAgents = 100

// TestLongOtherScenarios runs the first seed of the scenarios that TestEachScenario leaves out by default.
func TestLongOtherScenarios(t *testing.T) {
	testenv.Long(t)
	forLongScenarios(t, func(t *testing.T, s scenario) {
		if !s.runsByDefault() {
			testSeed(t, s, 0)
		}
	})
}

func TestLongExtraSeeds(t *testing.T) {
	testenv.Long(t)
	forLongScenarios(t, func(t *testing.T, s scenario) {
		for i := 1; i < s.Seeds; i++ {
			testSeed(t, s, i)
		}
	})
}

// forLongScenarios runs f as a parallel subtest for each scenario of the long tests.
func forLongScenarios(t *testing.T, f func(*testing.T, scenario)) {
	for _, s := range shipped(t) {
		// Package earlier tests the upgrades, each from several releases.
		if s.Name == canary || s.Upgrades() || s.Topology.Agents > maxAgents {
			continue
		}
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			f(t, s)
		})
	}
}

// An earlier revision needs Go and the history. Without them, one such scenario keeps its whole topic from running.
func TestOnlyUpgradesNeedARevision(t *testing.T) {
	want := []string{"upgrades"}
	for _, s := range shipped(t) {
		if s.Upgrades() && !slices.Equal(s.Topics, want) {
			t.Errorf("%s needs the revision %s and has the topics %q, want %q", s.file, s.Upgrade.From, s.Topics, want)
		}
	}
}

func TestDefaultScenariosHaveEachTopic(t *testing.T) {
	covered := map[string]bool{}
	var names []string
	for _, s := range shipped(t) {
		names = append(names, s.Name)
		if len(s.Topics) == 0 && !s.runsByDefault() {
			t.Errorf("%s has no topics, want at least one", s.file)
		}
		for _, topic := range s.Topics {
			covered[topic] = covered[topic] || s.runsByDefault()
		}
	}
	for topic, isCovered := range covered {
		if !isCovered {
			t.Errorf("no scenario in byDefault has the topic %s, want at least one", topic)
		}
	}
	for _, name := range byDefault {
		if !slices.Contains(names, name) {
			t.Errorf("byDefault has %s, want only names of scenarios", name)
		}
	}
}

func TestNamesSubtests(t *testing.T) {
	for pattern, want := range map[string]bool{
		"":                                false,
		"EachScenario":                    false,
		"EachScenario/":                   false,
		"EachScenario/bit-rot":            true,
		"^TestEachScenario$/^locks$/seed": true,
		"/locks":                          true,
	} {
		if got := namesSubtests(pattern); got != want {
			t.Errorf("namesSubtests(%q) = %v, want %v", pattern, got, want)
		}
	}
}

// scenario is a scenario with the name of its file.
type scenario struct {
	spec.Scenario
	file string
}

func (s scenario) runsByDefault() bool { return slices.Contains(byDefault, s.Name) }

// shipped returns the scenarios in the order of their files.
func shipped(t *testing.T) []scenario {
	t.Helper()
	files, err := fs.Glob(scenarios.Shipped(), "*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("Glob(*.yaml) = %v, %v; want the scenario files", files, err)
	}
	var all []scenario
	for _, file := range files {
		text, err := fs.ReadFile(scenarios.Shipped(), file)
		if err != nil {
			t.Fatal(err)
		}
		s, err := scenarios.Parse(file, text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, scenario{*s, file})
	}
	return all
}

func TestStallsFailBuiltInScenariosAndStorms(t *testing.T) {
	for _, s := range shipped(t) {
		for seed := uint64(1); seed <= 3; seed++ {
			if run := draw.Plan(s.Scenario, seed).Scenario; !run.IsStepwise() && run.Checks.Progress == "" {
				t.Errorf("%s with seed %d has no checks.progress, so that a stall is only a warning; want one", s.file, seed)
			}
		}
	}
}
