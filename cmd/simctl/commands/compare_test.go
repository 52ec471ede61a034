package commands

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios/spec/measure"
)

func TestInvalidVariants(t *testing.T) {
	for args, want := range map[string]string{
		"compare partition":                                 "give two scenario files",
		"compare partition steps":                           "steps has steps",
		"compare -set workload.rate=1,fast partition":       "(with -set workload.rate=fast)",
		"compare -set seed=1,2 partition":                   "give -seeds",
		"compare -from current":                             "give at least one scenario file",
		"compare -from current storm":                       "it is a storm",
		"compare -from current audit-agent":                 "cannot run on an earlier release",
		"compare -from nonesuch partition":                  "nonesuch",
		"compare -accept a.yaml partition locks":            "-accept needs -from",
		"compare -failures":                                 "give the file of a site",
		"compare -failures storm":                           "needs the description of a cluster",
		"compare -failures -set topology.agnts=3 partition": `did you mean "agents"?`,
		"compare -failures -set faults=[] partition":        "-failures chooses the faults",
		"compare -failures -duration 30s partition":         "give at least 45s",
		"compare -failures -only leader-kiled partition":    `did you mean "leader-killed"?`,
		"compare -failures -only client-* partition":        "leaves out client agents, since the site has none",
		"compare -only leader-* partition locks":            "-only needs -failures",
		"run -set workload.rat=1 partition":                 `did you mean "rate"?`,
		"run -set workload.rate partition":                  "give KEY=VALUE",
		"run -set name=a -set name=b partition":             "name is set twice",
	} {
		_, got, status := simctl(append(strings.Fields(args), "-report", t.TempDir())...)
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
			`(?s:.*)for=2000ms ran exactly as for=2s(?s:.*)\n  timing +raft multiplier 1; (?s:.*)\nwrite_outage +[\d.]+ s +[\d.]+ s \(worse\) +[\d.]+ s\n`,
		"run -seeds 1..2 -set faults[0].for=20s a.yaml":                   `\nwrite_outage( +(19|2\d)[.\d]* s){3} +[12]\n(?s:.*)-set 'faults\[0\].for=20s'`,
		"compare -from current -seeds 1..2 -report releases a.yaml steps": `\nNothing is worse or better(?s:.*)steps is not compared\b(?s:.*)\n  timing +raft multiplier 1; `,
		"compare -seeds 1..1 -report grid -set faults[0].for=2s,20s -set agent.raft_multiplier=1,2 a.yaml": `\nraft_multiplier +1 +2 +1 +2\n` +
			`for=2s +\d\.\d +\d\.\d .*\nfor=20s +\d\d\.\d +\d\d\.\d `,
		"run -seeds 1..2 -brief a.yaml": `\na, 2 seeds +median +p90 +worst +seed\n`,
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

func TestLongFailures(t *testing.T) {
	testenv.Long(t)
	const site = "topology: {servers: 3, agents: 2, clients: 1, zones: [east, north, west]}\nagent: {raft_multiplier: 1}\n" +
		"config: {all: {retry_interval: 1s}}\nlimits: {write_outage: 15s}\n"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.yaml"), []byte(site), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(command string, status int, want string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-c", `"$0"`+strings.TrimPrefix(command, "simctl"), testsim.Binary(t))
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != status || !regexp.MustCompile(want).Match(out) {
			t.Fatalf("%s: %v\n%s\nwant status %d, and output that matches %s", command, err, out, status, want)
		}
	}
	// With all servers in it, the zone stops the rest of the site.
	run("simctl compare -failures -duration 30s -only 'zone-east-cut-off' "+
		"-set 'topology.zones=[{name: east, servers: 3, agents: 1}, west]' a.yaml", exitFailed,
		`\nzone east: cut off +(19|2\d)\.\d! (?s:.*)A limit is exceeded in 1\.`)
	// Otherwise only the zone itself waits, for which the limit does not count.
	run("simctl compare -failures -duration 30s -only leader-zone-cut-off a.yaml", exitOK,
		`\nleader's zone: cut off +\d\.\d .* (19|2\d)\.\d\n(?s:.*)timing +raft multiplier 1`)

	data, err := os.ReadFile(filepath.Join(dir, "runs/compare/table.json"))
	if err != nil {
		t.Fatal(err)
	}
	var figures []struct {
		Value  float64
		Replay string
	}
	if err := json.Unmarshal(data, &figures); err != nil || len(figures) == 0 {
		t.Fatalf("table.json = %s, %v; want figures", data, err)
	}
	pause := figures[0]
	run(pause.Replay, exitOK, `\n  rest .*write_outage `+regexp.QuoteMeta(measure.Seconds.Format(pause.Value)))
}

func TestLongUnworkableSiteIsRefused(t *testing.T) {
	testenv.Long(t)
	const (
		site = "topology: {servers: 1, agents: 2, clients: 1, zones: [east, west]}\nconfig: {}\nduration: 15s\n" +
			"workload: {rate: 2}\nrecovery: {brief: true}\n"
		tooSmall = "config.agents.limits.kv_max_value_size="
		refusal  = "cannot work even without a fault.* 413"
	)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.yaml"), []byte(site), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		args   []string
		status int
		want   string
	}{
		{[]string{"run", "-set", tooSmall + "1"}, exitInput, refusal},
		{[]string{"compare", "-seeds", "1..1", "-set", tooSmall + "999,1"}, exitInput, refusal + `.*\(variant kv_max_value_size=1\)`},
		// This zone cannot write before the faults end, and then waits for its next attempt to join.
		{[]string{"run", "-set", "faults=[{kind: partition, shape: isolate, target: west, at: 0s, for: 15s}]",
			"-set", "config.agents.retry_interval=60s"}, exitOK, "PASS"},
	} {
		cmd := exec.CommandContext(t.Context(), testsim.Binary(t), append(tt.args, "a.yaml")...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != tt.status || !regexp.MustCompile(tt.want).Match(out) {
			t.Errorf("simctl %q: %v\n%s\nwant status %d, and output that matches %s", tt.args, err, out, tt.status, tt.want)
		}
	}
}

func TestLongExtraCompareFindsARegression(t *testing.T) {
	testenv.Long(t)
	const scenario = "topology: {servers: 3, clients: 1}\nworkload: {rate: 5}\nduration: 25s\n" +
		"faults: [{kind: kill, target: follower, at: 5s, for: 20s}]\n" +
		"checks: {progress: either}\n" // so that only the comparison fails
	dir := t.TempDir()
	file := filepath.Join(dir, "a.yaml")
	if err := os.WriteFile(file, []byte(scenario), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"compare", "-from", "current", "-mutant", "writes-need-all-servers", "-seeds", "1..3", "-report", dir, file}
	cmd := exec.CommandContext(t.Context(), testsim.Binary(t), args...)
	out, err := cmd.CombinedOutput()
	const want = `Worse than current:\n  a.yaml\n    write_outage`
	if cmd.ProcessState.ExitCode() != 1 || !regexp.MustCompile(want).Match(out) {
		t.Errorf("simctl %q: %v\n%s\nwant status 1, and output that matches %s", args, err, out, want)
	}
}
