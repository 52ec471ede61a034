package harness_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/sim/trace"
)

// loadCase reads a case from its text.
func loadCase(t *testing.T, text string) harness.Case {
	t.Helper()
	file := filepath.Join(t.TempDir(), "case.yaml")
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	c, err := harness.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const lossyCase = "system: right\nseed: 3\nfaults: [{kind: loss, at: 1s, every: 2s, for: 1s, rate: 0.1}]\n"

func TestBranchDivergesAtItsStartTime(t *testing.T) {
	run := func(text string) (harness.Result, *trace.Reader) {
		var events bytes.Buffer
		r, err := systems().Replay(t.Context(), loadCase(t, text), harness.ReplayOptions{Every: &events})
		if err != nil {
			t.Fatal(err)
		}
		return r, trace.NewReader(&events)
	}
	parent, parentTrace := run(lossyCase)
	branch, branchTrace := run(lossyCase +
		"branches: [{at: 5.5s, for: 2s, faults: [{kind: kill, target: n, at: 1s}]}]\n")
	if _, _, first, err := trace.Diff(parentTrace, branchTrace); err != nil || first == nil ||
		first.At != 5500*time.Millisecond {
		t.Errorf("Diff(parent, branch) = %+v, %v; want an event at 5.5s", first, err)
	}
	if want := 7500 * time.Millisecond; branch.Healed != want {
		t.Errorf("Replay(branch).Healed = %v, want %v", branch.Healed, want)
	}
	killed := false
	for _, f := range branch.Faults {
		killed = killed || f.Kind == "kill" && f.At == 6500*time.Millisecond
	}
	if !killed || parent.Problem != "" {
		t.Errorf("Replay(branch).Faults = %v, Replay(parent).Problem = %q; want a kill at 6.5s and no problem",
			branch.Faults, parent.Problem)
	}
}

func TestErrorInABranchNamesItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"branches:\n  - {at: 9s, for: 2s}\n":                        "case.yaml:5: for: 2s after 9s is beyond",
		"branches:\n  - at: 2s\n    faults:\n      - {kind: kil}\n": "case.yaml:7: branch 1: fault 1: kind of fault",
	} {
		if _, err := systems().Run(t.Context(), loadCase(t, lossyCase+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Run with %q: error %v, want one that contains %q", text, err, want)
		}
	}
}

const decisionTime = 700500 * time.Microsecond

// randomPanic makes the node decide at decisionTime, with probability 1/16, to panic two seconds later.
func randomPanic(s *harness.System) {
	s.Duration, s.Every, s.Clients = 3*time.Second, 500*time.Millisecond, 1
	s.Faults.Kinds = []string{}
	s.Program = program(func(ctx context.Context, h host.Host) error {
		time.AfterFunc(decisionTime, func() {
			if rand.IntN(16) == 0 {
				time.Sleep(2 * time.Second)
				panic("unlucky")
			}
		})
		return serveRegister(h, func() {}, ctx)
	})
}

func TestLongLikelihoodRisesAtTheCause(t *testing.T) {
	testenv.Long(t)
	f, err := systems().Find(t.Context(), "random-panic", harness.Search{Last: 300, Shrink: -1})
	if err != nil || f == nil {
		t.Fatalf("Find = %v, %v; want a finding", f, err)
	}
	var page bytes.Buffer
	r, err := systems().Replay(t.Context(), f.Found, harness.ReplayOptions{Page: &page, Futures: 20})
	if err != nil || r.Problem == "" {
		t.Fatalf("Replay: problem %q, error %v; want a problem", r.Problem, err)
	}
	from, to, ok := r.Likelihood.Rise()
	if !ok || from.At > decisionTime || to.At < decisionTime || to.At-from.At > 100*time.Millisecond {
		t.Errorf("Rise() = %v, %v, %t; want an interval of at most 100ms that contains %v\n%s",
			from, to, ok, decisionTime, r.Likelihood.Table())
	}
	if want := r.Likelihood.Summary(); !strings.Contains(page.String(), want) {
		t.Errorf("Replay() wrote a page without the likelihood summary %q", want)
	}
}
