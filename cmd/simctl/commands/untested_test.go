package commands

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios/report"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise/untested"
)

// variantWith returns a variant that has passed on the seeds from 1 on, each time with the same gaps.
func variantWith(seeds int, gaps ...untested.Gap) *variant {
	v := new(variant)
	for seed := range uint64(seeds) {
		v.runs = append(v.runs, report.Summary{Seed: 1 + seed, OK: true, Gaps: gaps})
	}
	return v
}

func TestVariantsFailForSharedGaps(t *testing.T) {
	gap := untested.Gap{Subject: "fault 1"}
	for _, c := range []struct {
		name     string
		variants []*variant
		want     int
	}{
		{"all variants", []*variant{variantWith(10, gap), variantWith(10, gap)}, 10},
		{"one variant", []*variant{variantWith(10, gap), variantWith(10)}, 0},
		{"ten runs, but five seeds", []*variant{variantWith(5, gap), variantWith(5, gap)}, 0},
	} {
		failUntestedVariants(c.variants...)
		if got := len(c.variants[0].failed()); got != c.want {
			t.Errorf("%s: failUntestedVariants() failed %d runs of the first variant, want %d", c.name, got, c.want)
		}
	}
}

func TestReleasesNeedNoTour(t *testing.T) {
	for subject, want := range map[string]int{verdict.OmittedPrefix + "the tour": 0, "values": 1} {
		gap := untested.Gap{Subject: subject, MinRuns: 1}
		p := releasePair{variantWith(1, gap), variantWith(1, gap)}
		p.failUntested()
		if got := len(p.current.failed()); got != want {
			t.Errorf("failUntested() with the gap %q failed %d runs, want %d", subject, got, want)
		}
	}
}

func TestLongCommandsFailForSharedGaps(t *testing.T) {
	testenv.Long(t)
	const (
		small     = "topology: {servers: 1, clients: 1}\nduration: 5s\nrecovery: {brief: true}\n"
		readsOnly = small + "workload: {rate: 5, mix: {get: 1}}\n"
		noFile    = small + "workload: {rate: 5}\nfaults: [{kind: disk-error, target: s1, at: 3s, rate: 100%, file: none"
		unchecked = "allow: {unchecked: true}"
		optional  = "optional: true to fault 1"
	)
	for _, c := range []struct {
		file, args string
		want       string   // in the output of a command that fails; "": it passes
		written    []string // files that have it too
	}{
		{readsOnly, "run -report r -junit j.xml", unchecked, []string{"r/a-1/report.txt", "r/a-1/report.html", "j.xml"}},
		{readsOnly + unchecked, "run", "", nil},
		{readsOnly, "compare -seeds 1..1 -set disk.sync=1ms,2ms", unchecked, []string{"runs/compare/index.html"}},
		{readsOnly, "explore -seeds 1..10", unchecked, nil},
		{noFile + "}]", "run -brief -seeds 1..9", "", nil},
		{noFile + "}]", "run -brief -seeds 1..10 -json j.json", optional, []string{"j.json"}},
		{noFile + ", optional: true}]", "run -brief -seeds 1..10", "", nil},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "a.yaml"), []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), testsim.Binary(t), strings.Fields(c.args+" a.yaml")...)
		cmd.Dir = dir
		out, _ := cmd.CombinedOutput() // the status is checked below
		wantStatus := exitFailed
		if c.want == "" {
			wantStatus = exitOK
		}
		has := func(text []byte) bool {
			return strings.Contains(strings.Join(strings.Fields(string(text)), " "), c.want)
		}
		if got := cmd.ProcessState.ExitCode(); got != wantStatus || !has(out) {
			t.Errorf("simctl %s on\n%s\n= status %d\n%s\nwant status %d and %q", c.args, c.file, got, out, wantStatus, c.want)
		}
		for _, file := range c.written {
			if text, err := os.ReadFile(filepath.Join(dir, file)); err != nil || !has(text) {
				t.Errorf("simctl %s wrote %s without %q (error: %v)", c.args, file, c.want, err)
			}
		}
	}
}
