package commands

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
)

func TestLongBriefRunPrintsOnlyFailures(t *testing.T) {
	testenv.Long(t)
	binary := testsim.Binary(t)
	jsonFile := filepath.Join(t.TempDir(), "runs.json")
	out, err := exec.CommandContext(t.Context(), binary, "run", "-brief", "-seeds", "1..2", "-duration", "15s",
		"-report", t.TempDir(), "-json", jsonFile,
		"../../../scenarios/canary.yaml", "../../../scenarios/partition.yaml").CombinedOutput()
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != exitFailed {
		t.Fatalf("simctl run -brief with a failing scenario: %v, want status %d\n%s", err, exitFailed, out)
	}
	text := string(out)
	for want, wantCount := range map[string]int{"canary, seed 1": 1, "canary, seed 2": 1, "FAILED linearizable": 2,
		"partition, seed": 0, "\n2 of 4 runs as expected": 1} {
		if got := strings.Count(text, want); got != wantCount {
			t.Errorf("simctl run -brief printed %q %d times, want %d:\n%s", want, got, wantCount, text)
		}
	}
	summary, err := os.ReadFile(jsonFile)
	if err != nil || strings.Count(string(summary), "\n") != 4 {
		t.Errorf("-json wrote %q, %v; want four lines", summary, err)
	}
}
