package cmdline

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/sim/casefile"
)

// TestReadScenario checks each location of a scenario, in increasing order of precedence.
func TestReadScenario(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll(filepath.Join("elsewhere", "partition.yaml"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, file string
	}{
		{"partition", "partition.yaml"},
		{"partition.yaml", "partition.yaml"},
		{"scenarios/partition.yaml", "partition.yaml"},
		{"./partition.yaml", ""},
		{"elsewhere/partition.yaml", ""},
		{"partition.yml", ""},
		{"", ""},
	} {
		file, text, err := ReadScenario(c.name)
		if file != c.file || (err == nil) != (c.file != "") ||
			c.file != "" && !strings.Contains(string(text), "kind: partition") {
			t.Errorf(`ReadScenario(%q) = %q, %q, %v; want the file %q with "kind: partition" (no file: an error)`,
				c.name, file, text, err, c.file)
		}
	}
	for _, local := range []string{"scenarios/builtin/network/partition.yaml", "scenarios/partition.yaml", "partition.yaml", "partition"} {
		if err := os.MkdirAll(filepath.Dir(local), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(local, []byte(local), 0o644); err != nil {
			t.Fatal(err)
		}
		if file, text, err := ReadScenario("partition"); file != local || string(text) != local || err != nil {
			t.Errorf("ReadScenario(partition) = %q, %q, %v; want the file %s", file, text, err, local)
		}
	}
}

// writeScenarios creates empty files in a new working directory.
func writeScenarios(t *testing.T, files ...string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for _, file := range files {
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReadScenarioLooksInTheFoldersOfTopics(t *testing.T) {
	writeScenarios(t, "scenarios/builtin/locks/locks.yaml", "clone/builtin/raft/a.yaml")
	for name, want := range map[string]string{
		"locks":                "scenarios/builtin/locks/locks.yaml",
		"scenarios/locks.yaml": "scenarios/builtin/locks/locks.yaml",
		"clone/a.yaml":         "clone/builtin/raft/a.yaml",
		"clone/locks.yaml":     "",
	} {
		if file, _, err := ReadScenario(name); file != want || (err == nil) != (want != "") {
			t.Errorf("ReadScenario(%q) = %q, %v; want %q (no file: an error)", name, file, err, want)
		}
	}
}

func TestScenarioFiles(t *testing.T) {
	writeScenarios(t, "d/b.yaml", "d/README.md", "d/suite/x.yaml", "d/builtin/disks/c.yaml", "d/builtin/raft/a.yaml", "d/builtin/raft/b.yaml")
	for dir, want := range map[string][]string{
		"d":               {"d/builtin/raft/a.yaml", "d/b.yaml", "d/builtin/disks/c.yaml"},
		"d/builtin/":      {"d/builtin/raft/a.yaml", "d/builtin/raft/b.yaml", "d/builtin/disks/c.yaml"},
		"d/builtin/disks": {"d/builtin/disks/c.yaml"},
	} {
		if got, err := ScenarioFiles(dir); !slices.Equal(got, want) || err != nil {
			t.Errorf("ScenarioFiles(%q) = %q, %v; want %q", dir, got, err, want)
		}
	}
}

func TestDurationAppliesBeforeTheCheck(t *testing.T) {
	file := filepath.Join(t.TempDir(), "late.yaml")
	text := "duration: 60s\nfaults: [{kind: kill, target: s1, at: 30s}, {kind: kill, target: s2, at: 10s}]\n"
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		duration time.Duration
		at       string
		problem  string // "": none
	}{
		{160 * time.Second, "130s", ""},
		{20 * time.Second, "30s", ""}, // the other fault still fires
		{100 * time.Second, "130s", "not before the end of the fault phase, 1m40s"},
		{0, "130s", "not before the end of the fault phase, 1m0s"},
	} {
		all, err := Load([]string{file}, c.duration, casefile.Setting{Key: "faults[0].at", Value: c.at})
		call := fmt.Sprintf("Load() with -duration %v and a fault at %s", c.duration, c.at)
		switch {
		case c.problem != "":
			if err == nil || !strings.Contains(err.Error(), c.problem) {
				t.Errorf("%s = %v, want an error with %q", call, err, c.problem)
			}
		case err != nil:
			t.Errorf("%s = %v, want no error", call, err)
		case all[0].Duration.Duration != c.duration:
			t.Errorf("%s has the duration %v", call, all[0].Duration)
		}
	}
}
