package commands

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/page"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/report"
	"tribune/scenarios/spec"
)

// runProcess runs "simctl run" as a process in an empty directory, and returns its standard output.
func runProcess(t *testing.T, wantStatus int, args string) string {
	t.Helper()
	return runProcessIn(t, t.TempDir(), wantStatus, args)
}

func runProcessIn(t *testing.T, dir string, wantStatus int, args string) string {
	t.Helper()
	binary := testsim.Binary(t)
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), binary)
	cmd.Args, cmd.Dir, cmd.Stderr = strings.Fields("simctl run "+args), dir, &stderr
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != wantStatus {
		t.Fatalf("simctl run %s: %v, want status %d\n%s%s", args, err, wantStatus, out, &stderr)
	}
	return string(out)
}

func TestLongRunOutput(t *testing.T) {
	testenv.Long(t)
	for name, faults := range map[string]string{ // written to the parent of each run's working directory
		"leader.yaml":  "{kind: kill, target: leader}",
		"trigger.yaml": "{kind: kill, target: follower, at: 8s}, {kind: kill, target: here, on: snapshot-sent}",
	} {
		text := "topology: {servers: 3}\nworkload: {rate: 20}\nfaults: [" + faults + "]\n"
		if err := os.WriteFile(filepath.Join(t.TempDir(), "..", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"partition", exitOK, `KV clients, 15s with faults\n  about        .*minority.*\n  ok     leaks        holds: a server held .*\n` +
			`  ok     exercised    holds: \d+ cas, \d+ delete, \d+ get, \d+ put; faults: 1 partition\n` +
			`.*\n  fingerprint  \w+\n\nPASS: [^\n]*\n` +
			`For a report: simctl run -report runs -seed 1 -duration 15s partition.yaml\n$`},
		{"-seeds 1..1 partition", exitOK, `faults\n  ok     linearizable, sequential, [^\n]*\n` +
			`  ok     exercised [^\n]*\n +note: not checked: progress[^\n]*\n[^\n]*write_outage[^\n]*\n  fingerprint  \w+\n\nPASS`},
		{"../leader.yaml", exitFailed, `\n  FAILED exercised    violated: .* failure: fault 1 \(kill\) was never ` +
			`injected: there is no leader at 0s`},
		{"../trigger.yaml", exitOK, `warning: fault 2 \(kill\) was never injected: ` +
			`its trigger snapshot-sent never fired at a\s+time and place that match the fault\n.*\nPASS: [^\n]*, with 1 warning`},
		{"canary", exitFailed, `\n  FAILED linearizable .*\n  likelihood   -likelihood 12 shows .*` +
			`\nFAIL: 1 run failed\n[^\n]* runs/canary-1/report.html\n$`},
	} {
		out := runProcess(t, c.status, "-duration 15s "+c.args)
		if !regexp.MustCompile("(?s)" + c.want).MatchString(out) {
			t.Errorf("simctl run %s printed\n%swant a match of %s", c.args, out, c.want)
		}
		for line := range strings.SplitSeq(out, "\n") {
			if len(line) > columns {
				t.Errorf("simctl run %s printed %d columns, want at most %d: %s", c.args, len(line), columns, line)
			}
		}
	}
}

func TestLongRunNeedsNoDirectoryForReports(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	// A file in the place of the directory also stops root, unlike permissions.
	if err := os.WriteFile(filepath.Join(dir, "runs"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const unwritten = `FAILED linearizable .*FAILED the report could not be written: `
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"partition", exitOK, `\nPASS`},
		{"canary", exitFailed, unwritten + `.*For a report: simctl run -report ` + regexp.QuoteMeta(os.TempDir())},
		{"-brief canary", exitFailed, unwritten},
		{"-report runs partition", exitInput, `^$`},
	} {
		out := runProcessIn(t, dir, c.status, "-duration 15s "+c.args)
		if !regexp.MustCompile("(?s)" + c.want).MatchString(out) {
			t.Errorf("simctl run %s printed\n%swant a match of %s", c.args, out, c.want)
		}
	}
}

func TestVerboseRunPrintsTheLogsOfAgents(t *testing.T) {
	const args, want = "-v -duration 10s partition", `(?m)^ +\d+\.\d+ s1 +DEBUG `
	if out := runProcess(t, exitOK, args); !regexp.MustCompile(want).MatchString(out) {
		t.Errorf("simctl run %s printed\n%.2000s\nwant a match of %s", args, out, want)
	}
}

// The successor leads for a tenth of the interval at which the monitor polls.
func TestLongReportsAgreeOnElections(t *testing.T) {
	testenv.Long(t)
	const scenario = `
topology: {servers: 3, clients: 1}
workload: {rate: 1}
duration: 30s
recovery: {brief: true}
faults:
  - {kind: kill, target: leader, at: 6s, for: 2s}
  - {kind: kill, target: here, on: elected, at: 6s, times: 3, after: 5ms, for: 2s}
`
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "brief.yaml"), []byte(scenario), 0o644); err != nil {
		t.Fatal(err)
	}
	out := runProcessIn(t, dir, exitOK, "-report runs brief.yaml")
	read := func(name string) []byte {
		content, err := os.ReadFile(filepath.Join(dir, "runs", "brief-1", name))
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	data, err := page.Parse(read(report.PageFile))
	if err != nil {
		t.Fatal(err)
	}
	onPage := len(data.Reigns)
	if onPage < 5 {
		t.Errorf("the page has %d leaders, want the first, the three that were killed, and the last", onPage)
	}
	if want := fmt.Sprintf(", %d elections", onPage); !strings.Contains(out, want) {
		t.Errorf("simctl run printed\n%swant %q, as on the page", out, want)
	}
	if terms := regexp.MustCompile(`s to .*s  term \d+`).FindAll(read(report.TextFile), -1); len(terms) != onPage {
		t.Errorf("%s lists %q, want the page's %d terms", report.TextFile, terms, onPage)
	}
}

func TestLongParallelRunsPrintInOrder(t *testing.T) {
	testenv.Long(t)
	const args = "-details -seeds 1..3 -duration 10s partition -parallel "
	stable := regexp.MustCompile(`(?m)^(partition, seed|  measures|  fingerprint) .*`)
	want := stable.FindAllString(runProcess(t, exitOK, args+"1"), -1)
	got := stable.FindAllString(runProcess(t, exitOK, args+"3"), -1)
	if len(got) != 9 || !slices.Equal(got, want) {
		t.Errorf("simctl run -parallel 3 printed\n%q\nwant 9 lines, the same as with -parallel 1:\n%q", got, want)
	}
}

func TestHeading(t *testing.T) {
	const datacenters = "datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]"
	for file, want := range map[string]string{
		"topology: {servers: 3, agents: 37, clients: 1}":                          "3 servers, 37 client agents, 1 KV client, 20s",
		"topology: {servers: 1, clients: 30}\nfaults: [{kind: kill, target: s1}]": "1 server, 30 KV clients, 20s with faults",
		"topology: {servers: 1, agents: 2}\n" + datacenters:                       "2 servers in 2 datacenters, 2 client agents, 20s",
	} {
		s, err := format.Parse("x.yaml", []byte("duration: 20s\n"+file))
		if err != nil {
			t.Fatal(err)
		}
		if got := heading(spec.NewPlan(*s, 7)); got != "x, seed 7: "+want {
			t.Errorf("heading() of %q = %q, want the name, the seed and %q", file, got, want)
		}
	}
}
