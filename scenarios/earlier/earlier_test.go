package earlier_test

import (
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"tribune/internal/releases"
	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios"
	"tribune/scenarios/earlier"
	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/overlay"
)

func load(t *testing.T, name, from string) spec.Scenario {
	t.Helper()
	s, err := scenarios.Load("../" + name + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	s.Upgrade.From = from
	if err := earlier.Resolve(s); err != nil {
		t.Fatal(err)
	}
	return *s
}

func mustPass(t *testing.T, binary string, s spec.Scenario, seed uint64) {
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

func TestLongOlderUpgrades(t *testing.T) {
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
	s, err := scenarios.Load("../upgrade.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := s.Upgrade.From, releases.Last().Short(); got != want {
		t.Errorf("upgrade.yaml has from: %s, want %s", got, want)
	}
}

// testUpgradeFrom runs the seeds of some scenarios, but at most maxSeeds of each.
func testUpgradeFrom(t *testing.T, r releases.Release, names []string, maxSeeds int) {
	commit := r.Commit
	if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
		if out, err := exec.Command("git", "fetch", "--depth", "1", "origin", commit).CombinedOutput(); err != nil {
			t.Fatalf("commit %s is neither in this clone nor at its origin; use a clone with the full history: %v\n%s",
				commit, err, out)
		}
	}
	from := r.Short()
	patches, err := earlier.Patches(from)
	if err != nil {
		t.Fatal(err)
	}
	binary, err := launch.Build(launch.Options{Package: testsim.Package, KeepFlags: true, Patches: patches})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		s := load(t, name, from)
		for seed := range uint64(min(s.Seeds, maxSeeds)) {
			mustPass(t, binary, s, seed+1)
		}
	}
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
	const root = "../.."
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
