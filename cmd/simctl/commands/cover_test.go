package commands

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"tribune/sim/runs/coverage"
)

func TestCoverSummary(t *testing.T) {
	var packages []coverage.Package
	for i := range 10 {
		packages = append(packages,
			coverage.Package{Path: fmt.Sprint("tribune/impl/p", i), Statements: 10, Covered: 9 - i})
	}
	short := strings.Join(strings.Fields(coverSummary(packages, false)), " ")
	for _, want := range []string{"45 of the agent's 100 statements ran (45.0 %)", "covered impl/p9 10 0.0 %",
		"impl/p2 3 70.0 % and 2 more"} {
		if !strings.Contains(short, want) {
			t.Errorf("coverSummary() = %q, want it to contain %q", short, want)
		}
	}
	if long := coverSummary(packages, true); strings.Count(long, "impl/p") != 10 {
		t.Errorf("coverSummary(all) = %q, want 10 packages", long)
	}
}

func TestCoverRejectsBadInput(t *testing.T) {
	for want, args := range map[string][]string{
		"no such directory":     {"-cover", "none/cover.out"},
		"looks like a scenario": {"-cover", "locks.yaml"},
		"not both":              {"-cover", filepath.Join(t.TempDir(), "cover.out"), "-mutant", "blind-cas"},
	} {
		_, stderr, status := simctl(append(append([]string{"run"}, args...), "storm")...)
		if status != exitInput || !strings.Contains(stderr, want) {
			t.Errorf("simctl run %v: status %d, %q; want %d, %q", args, status, stderr, exitInput, want)
		}
	}
}
