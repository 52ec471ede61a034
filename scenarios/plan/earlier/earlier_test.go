package earlier_test

import (
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"tribune/internal/releases"
	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios"
	"tribune/scenarios/plan/earlier"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

func load(t *testing.T, name, from string) spec.Scenario {
	t.Helper()
	s, err := format.LoadBuiltIn(name + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	s.Upgrade.From = from
	if err := earlier.Resolve(s); err != nil {
		t.Fatal(err)
	}
	return *s
}

func mustPass(t *testing.T, binary string, s spec.Scenario, seed uint64) verdict.Result {
	t.Helper()
	r, err := scenarios.Run(t.Context(), binary, scenarios.Order{Scenario: s, Seed: seed}, launch.Perturb{},
		scenarios.Listener{})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range r.Verdicts {
		if !v.OK {
			t.Errorf("simctl run -from %s -seed %d %s: %s is %s, want %s: %s", s.Upgrade.From, seed, s.Name, v.Check, v.Got,
				v.Expected, v.Text)
		}
	}
	if note := r.Verdicts[len(r.Verdicts)-1].Text; r.Stepped == nil && !strings.Contains(note, "weakened for nodes on "+s.Upgrade.From) {
		t.Errorf("the last verdict is %q, want it to name the weakened checks", note)
	}
	return r
}

// TestLongUpgradeFromCurrent runs everything but the code of an earlier release.
func TestLongUpgradeFromCurrent(t *testing.T) {
	testenv.Long(t)
	for seed := range uint64(2) {
		mustPass(t, testsim.Binary(t), load(t, "upgrade", sim.CurrentRelease), seed+1)
	}
}

// olderUpgrades are the scenarios that need a certain release, such as one with an older format, by its version.
var olderUpgrades = map[string][]string{
	"0.1.0": {"rollback", "upgrade-old-format"},
	"0.3.0": {"upgrade-identity", "last-old-server-leaves"},
	"0.6.0": {"false-refusal-old-leader"},
}

func TestLongUpgradeFromLastRelease(t *testing.T) {
	testenv.Long(t)
	testUpgradeFrom(t, releases.Last(), []string{"upgrade"}, 2)
}

func TestLongOldFollowersHaveUnstoredEntries(t *testing.T) {
	testenv.Long(t)
	const version = "0.7.0"
	const seeds = 5 // nearly each seed reaches the state
	versions := releases.Versions()
	i := slices.IndexFunc(versions, func(r releases.Release) bool { return r.Version == version })
	binary := buildWith(t, versions[i])
	s := load(t, "unstored-entries-old-followers", version)
	for seed := range uint64(seeds) {
		if mustPass(t, binary, s, seed+1).Figures.Unstored > 0 {
			return
		}
	}
	t.Errorf("Figures.Unstored = 0 with seeds 1 to %d, want a leader that never stored what it had sent", seeds)
}

// Each of these releases needs a build of its own, which is too slow for CI.
func TestLongExtraOlderUpgrades(t *testing.T) {
	testenv.Long(t)
	for _, r := range releases.Versions() {
		if names := olderUpgrades[r.Version]; names != nil {
			t.Run(r.Version, func(t *testing.T) { testUpgradeFrom(t, r, names, 1) })
		}
	}
}

func TestLongExtraUpgradeFromEachRelease(t *testing.T) {
	testenv.Long(t)
	for _, r := range releases.Versions() {
		names := append([]string{"upgrade"}, olderUpgrades[r.Version]...)
		t.Run(r.Version, func(t *testing.T) { testUpgradeFrom(t, r, names, math.MaxInt) })
	}
}

func TestUpgradeBeginsAtTheLastRelease(t *testing.T) {
	s, err := format.LoadBuiltIn("upgrade.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := s.Upgrade.From, releases.Last().Short(); got != want {
		t.Errorf("upgrade.yaml has from: %s, want %s", got, want)
	}
}

// testUpgradeFrom runs the seeds of some scenarios, but at most maxSeeds of each.
func testUpgradeFrom(t *testing.T, r releases.Release, names []string, maxSeeds int) {
	binary := buildWith(t, r)
	for _, name := range names {
		s := load(t, name, r.Version)
		for seed := range uint64(min(s.Seeds, maxSeeds)) {
			mustPass(t, binary, s, seed+1)
		}
	}
}

// buildWith returns a simulator that also has the agent of a release.
func buildWith(t *testing.T, r releases.Release) (binary string) {
	t.Helper()
	commit := r.Commit
	if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
		if out, err := exec.Command("git", "fetch", "--depth", "1", "origin", commit).CombinedOutput(); err != nil {
			t.Fatalf("commit %s is neither in this clone nor at its origin; use a clone with the full history: %v\n%s",
				commit, err, out)
		}
	}
	patches, err := earlier.Patches(r.Version)
	if err != nil {
		t.Fatal(err)
	}
	binary, err = launch.Build(launch.Options{Package: testsim.Package, KeepFlags: true, Patches: patches})
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

func TestRunNeedsTheRevision(t *testing.T) {
	s := load(t, "rollback", sim.CurrentRelease)
	s.Upgrade.From = "v0.1.0"
	_, err := scenarios.Run(t.Context(), testsim.Binary(t), scenarios.Order{Scenario: s, Seed: 1}, launch.Perturb{}, scenarios.Listener{})
	if want := `revision "v0.1.0" is not linked`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Run() = %v, want an error with %q", err, want)
	}
}

// TestWorkingTreeAsRevision fails if the patches or the table of features no longer match the source.
func TestWorkingTreeAsRevision(t *testing.T) {
	const root = "../../.."
	if lacks := load(t, "upgrade", root).Upgrade.Lacks; lacks != nil {
		t.Errorf("Resolve() of the working tree: Lacks = %q, want none", lacks)
	}
	patches, err := earlier.Patches(root)
	if err == nil {
		err = overlay.Fit(overlay.Roots{Module: "tribune", Dir: root}, patches)
	}
	if err != nil {
		t.Error(err)
	}
}

func TestResolveOfRevisionWithFewFeatures(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":                {Data: []byte("module tribune\n")},
		"impl/config/config.go": {Data: []byte("package config\n\ntype TLS struct{}\n\ntype ACLs int\n")},
		"impl/fsm/fsm.go":       {Data: []byte("package fsm\n")},
	}); err != nil {
		t.Fatal(err)
	}
	want := []string{"acls", "datacenters", "snapshots", "ui", "write-rules"}
	if got := load(t, "upgrade", dir).Upgrade.Lacks; !slices.Equal(got, want) {
		t.Errorf("Resolve(): Lacks = %q, want %q", got, want)
	}
	for from, want := range map[string]string{
		dir:         "access control needs acls in each release",
		t.TempDir(): "is not a copy of Tribune",
	} {
		s := spec.Defaults()
		s.Upgrade.From, s.Workload.Groups = from, spec.Sizes{spec.Tenants: 1}
		if err := earlier.Resolve(&s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Resolve() with tenants from %s = %v, want an error with %q", from, err, want)
		}
	}
}

func TestUnknownVersionListsTheReleases(t *testing.T) {
	_, err := earlier.Patches("v0.0.9")
	if want := "the earlier releases are 0.1.0, 0.2.0"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Patches(v0.0.9) = %v, want an error with %q", err, want)
	}
}

func TestChangedLibraries(t *testing.T) {
	const raft = "github.com/hashicorp/raft"
	for directive, want := range map[string]string{
		"require " + raft + " v0.1.0": "v0.1.0",
		"require (\n\texample.com/dropped v1.0.0\n\t" + raft + " v0.2.0 // indirect\n)": "v0.2.0",
		"replace " + raft + " => ../raft":                                               "../raft",
	} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, fstest.MapFS{"go.mod": {Data: []byte("module tribune\n" + directive)}}); err != nil {
			t.Fatal(err)
		}
		got, err := earlier.ChangedLibraries(dir)
		if len(got) != 1 || !strings.HasSuffix(got[0], " instead of "+want) {
			t.Errorf("ChangedLibraries() with %q = %q, %v; want one version instead of %s", directive, got, err, want)
		}
	}
	if got, err := earlier.ChangedLibraries("../../.."); got != nil || err != nil {
		t.Errorf("ChangedLibraries() of the working tree = %q, %v; want none", got, err)
	}
}

// The patch makes the earlier release one whose default raft multiplier is 1. The time of the first election shows which one
// applies: with a multiplier of 5, it cannot come before 5 s.
func TestLongRevisionKeepsItsDefaults(t *testing.T) {
	testenv.Long(t)
	patch := overlay.Patch{
		Name: "earlier-default", Why: "the releases have the same defaults", File: "tribune/scenarios/cluster/release/linked.go",
		Old: "return config.Default()", New: "c := config.Default(); c.Raft.Multiplier = 1; return c",
	}
	binary, err := launch.Build(launch.Options{Package: testsim.Package, KeepFlags: true, Patches: []overlay.Patch{patch}})
	if err != nil {
		t.Fatal(err)
	}
	const common = "upgrade: {from: current}\ntopology: {servers: 3, clients: 1}\nworkload: {rate: 1}\nduration: 12s\n"
	for settings, wantEarly := range map[string]bool{
		"config: {}": true,
		"config: {}\nagent: {raft_multiplier: 5}":                false,
		"config: {servers: {performance: {raft_multiplier: 5}}}": false,
	} {
		s, err := format.Parse("defaults.yaml", []byte(common+settings))
		if err != nil {
			t.Fatal(err)
		}
		if s, err = format.Parse("saved.yaml", format.Write(*s, "")); err != nil { // as a search saves it
			t.Fatal(err)
		}
		r, err := scenarios.Run(t.Context(), binary, scenarios.Order{Scenario: *s, Seed: 1}, launch.Perturb{}, scenarios.Listener{})
		if err != nil || len(r.Leaders) == 0 {
			t.Fatalf("Run() with %q = %v, want a run with a leader", settings, err)
		}
		elected := r.Leaders[0].At
		if isEarly := elected < 5*time.Second; isEarly != wantEarly {
			t.Errorf("Run() with %q has its first leader at %v; want it before 5s: %t", settings, elected, wantEarly)
		}
	}
}
