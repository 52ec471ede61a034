package commands

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
)

func TestInvalidVariants(t *testing.T) {
	for args, want := range map[string]string{
		"compare partition":                           "give two scenario files",
		"compare partition steps":                     "steps has steps",
		"compare -set workload.rate=1,fast partition": "(with -set workload.rate=fast)",
		"compare -set seed=1,2 partition":             "give -seeds",
		"run -set workload.rat=1 partition":           `did you mean "rate"?`,
		"run -set workload.rate partition":            "give KEY=VALUE",
		"run -set name=a -set name=b partition":       "name is set twice",
	} {
		_, got, status := simctl(strings.Fields(args)...)
		if status != exitInput || !strings.Contains(got, want) {
			t.Errorf("simctl %s = status %d, %q; want status %d, and %q", args, status, got, exitInput, want)
		}
	}
}

func TestLongCompare(t *testing.T) {
	testenv.Long(t)
	// Only the length of the outage differs, by much more than an election takes.
	const scenario = "topology: {servers: 1}\nworkload: {rate: 10}\nduration: 40s\n" +
		"faults: [{kind: kill, target: s1, at: 10s, for: 2s}]\n"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.yaml"), []byte(scenario), 0o600); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"compare -seeds 1..6 -set faults[0].for=2s,20s,2000ms a.yaml": `\nWith for=20s instead of for=2s:\n` +
			`  write_outage is worse in 6 of 6 seeds(?s:.*)\nWith for=2000ms instead of for=2s:\n  No evidence` +
			`(?s:.*)for=2000ms ran exactly as for=2s(?s:.*)\nwrite_outage +[\d.]+ s +[\d.]+ s \(worse\) +[\d.]+ s\n`,
		"run -seeds 1..2 -set faults[0].for=20s a.yaml": `\nwrite_outage( +2\d[.\d]* s){3} +[12]\n(?s:.*)-set 'faults\[0\].for=20s'`,
		"run -seeds 1..2 -brief a.yaml":                 `\na, 2 seeds +median +p90 +worst +seed\n`,
	} {
		cmd := exec.CommandContext(t.Context(), testsim.Binary(t), strings.Fields(args)...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || !regexp.MustCompile(want).Match(out) {
			t.Errorf("simctl %s: %v\n%s\nwant success, and output that matches %s", args, err, out, want)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "runs/compare/write_outage.svg")); err != nil {
		t.Errorf("simctl compare wrote no plot: %v", err)
	}
}
