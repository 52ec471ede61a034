package search_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/search"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

const unbranched = `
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

// TestLongExtraBranchedRunIsTheSameUpToItsBranch compares the traces of real runs, with branches that add, cancel and end
// faults.
func TestLongExtraBranchedRunIsTheSameUpToItsBranch(t *testing.T) {
	testenv.Long(t)
	run := func(text string) (events []byte, faults string) {
		s, err := format.Parse("branched", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		r, err := runner.Run(t.Context(), testsim.Binary(t), runner.Order{Scenario: *s, Seed: 1, Trace: true}, launch.Perturb{},
			runner.Listener{Trace: &b})
		if err != nil || !r.OK() {
			t.Fatalf("Run(%s) = verdicts %v, error %v; want all checks to pass", text, r.Verdicts, err)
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
	parent, _ := run(unbranched)
	for _, c := range []struct {
		branches string
		at       time.Duration
		faults   string // prefix of the kinds of faults from 8 s on
	}{
		{first, 6500 * time.Millisecond, "pause pause pause "},
		{first + second, 8 * time.Second, "kill disk-slow "},
	} {
		events, faults := run(unbranched + c.branches)
		_, parentEvent, branchEvent, err := trace.Diff(trace.NewReader(bytes.NewReader(parent)),
			trace.NewReader(bytes.NewReader(events)))
		if err != nil || branchEvent == nil || branchEvent.At != c.at || !strings.HasPrefix(branchEvent.Text, "branch") {
			t.Errorf("with %s the first event that differs is %+v instead of %+v (%v), want the branch at %v", c.branches,
				branchEvent, parentEvent, err, c.at)
		}
		if !strings.HasPrefix(faults, c.faults) {
			t.Errorf("with %s the faults from 8s on are %q, want the prefix %q", c.branches, faults, c.faults)
		}
		parent = events
	}
}

func TestLongExtraBranchesAndVariationsAreValid(t *testing.T) {
	testenv.Long(t)
	related, err := search.Seeds(scenarios.Shipped(), 1)
	if err != nil {
		t.Fatal(err)
	}
	storm, err := format.Parse("storm", []byte("storm: true\nduration: 90s\n"))
	if err != nil {
		t.Fatal(err)
	}
	s := search.Subject{From: *storm, Related: related}
	faults := 0
	for i, c := range append(related, s.Fresh(1), s.Fresh(2), s.Fresh(3)) {
		number := uint64(i)
		if varied := s.Vary(number, c, s.Fresh(number)); varied.Name != c.Name || format.Check(varied) != nil {
			t.Errorf("Vary(%s) = %s\nCheck() = %v, want a valid scenario with the same name",
				c.Name, format.Write(varied, ""), format.Check(varied))
		}
		for depth := range 2 {
			parent, at := c, c.End()*time.Duration(1+depth)/3
			c = s.Branch(number+uint64(depth), parent, at)
			last := len(c.Branches) - 1
			if last < 0 || c.Branches[last].At.Duration != at || c.End() > c.Duration.Duration {
				t.Fatalf("Branch of %s at %v = %s, want a branch there, and End() <= Duration",
					parent.Name, at, format.Write(c, ""))
			}
			b := c.Branches[last]
			faults += len(b.Faults)
			if i < len(related) && draw.Sensitive(parent) && (len(b.Faults) > 0 || b.Replace || b.For.Duration > 0) {
				t.Errorf("Branch of %s has %+v, want only another seed", parent.Name, b)
			}
		}
	}
	if faults < len(related) {
		t.Errorf("Branch() added %d faults in total, want at least %d", faults, len(related))
	}
}
