package search_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"tribune/scenarios/format"
	"tribune/scenarios/runner"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

const trunk = `
topology: {servers: 3, clients: 2}
workload: {rate: 10}
disk: {sync: 1ms}
schedule: {kind: pct}
duration: 20s
faults:
  - {kind: loss, at: 3s, for: 6s, rate: 0.05}
  - {kind: pause, target: random, at: 4s, every: 2s, jitter: 1s, for: 300ms}
  - {kind: reset, target: random, on: elected, times: 3}
`

// TestBranchedRunIsTheSameUpToItsBranch compares the traces of agents, with branches that add, cancel and end faults.
func TestBranchedRunIsTheSameUpToItsBranch(t *testing.T) {
	run := func(text string) (events []byte, faults string) {
		s, err := format.Parse("branched", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		r, err := runner.Run(t.Context(), "", runner.Order{Scenario: *s, Seed: 1, Trace: true}, launch.Perturb{},
			runner.Listener{Trace: &b})
		if err != nil || !r.OK() {
			t.Fatalf("run of %s: %v, verdicts %v", text, err, r.Verdicts)
		}
		for _, f := range r.Faults {
			if f.At >= 8*time.Second {
				faults += f.Kind + " "
			}
		}
		return b.Bytes(), faults
	}
	const first = "branches:\n  - {at: 6.5s, seed: 1}\n"
	const second = `  - at: 8s
    for: 4s
    replace: true
    faults: [{kind: kill, target: leader, at: 10ms}, {kind: disk-slow, target: here, on: elected, by: 1ms}]
`
	parent, _ := run(trunk)
	for _, c := range []struct {
		branches string
		at       time.Duration
		faults   string // their kinds from 8 s on begin with it
	}{
		{first, 6500 * time.Millisecond, "pause pause pause "},
		{first + second, 8 * time.Second, "kill disk-slow "},
	} {
		events, faults := run(trunk + c.branches)
		_, was, is, err := trace.Diff(trace.NewReader(bytes.NewReader(parent)), trace.NewReader(bytes.NewReader(events)))
		if err != nil || is == nil || is.At != c.at || !strings.HasPrefix(is.Text, "branch") {
			t.Errorf("with %s the first event that differs is %+v instead of %+v (%v), want the branch at %v", c.branches,
				is, was, err, c.at)
		}
		if !strings.HasPrefix(faults, c.faults) {
			t.Errorf("with %s the faults from 8s on are %q, want %q", c.branches, faults, c.faults)
		}
		parent = events
	}
}
