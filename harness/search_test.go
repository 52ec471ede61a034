package harness_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// A mutated case cannot be generated again from its seed, so it must be saved.
func TestCaseWithoutResultIsSaved(t *testing.T) {
	dir := t.TempDir()
	_, err := systems().Find(t.Context(), "execs", harness.Search{Last: 1, Folder: dir})
	name := filepath.Join(dir, "execs-1-broken.yaml")
	if err == nil || !strings.Contains(err.Error(), "-harness.case "+name) {
		t.Errorf("Find() = %v, want the command that runs the case again", err)
	}
	if c, lerr := harness.Load(name); lerr != nil || c.System != "execs" || len(c.Faults) == 0 {
		t.Errorf("saved case = %+v, %v; want a case of execs with faults", c, lerr)
	}
	if _, err = systems().Find(t.Context(), "execs", harness.Search{Last: 1}); err == nil ||
		!strings.Contains(err.Error(), "system: execs\n") {
		t.Errorf("Find() without a Folder = %v, want the case in the error", err)
	}
}

// A search replaces a saved case only if that case fails in the same way.
func TestSavedCaseOfFixedBugIsNotReplaced(t *testing.T) {
	dir := t.TempDir()
	first, err := systems().Find(t.Context(), "forgets", harness.Search{Shrink: -1})
	if err != nil || first == nil {
		t.Fatalf("Find() = %v, %v; want a finding", first, err)
	}
	saved := filepath.Join(dir, first.Name)
	next := strings.TrimSuffix(saved, ".yaml") + "-2.yaml"
	fixed := []byte("system: forgets\nseed: 7\nfaults: []\n")
	if err := os.WriteFile(saved, fixed, 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		f, err := systems().Find(t.Context(), "forgets", harness.Search{Folder: dir, Shrink: -1})
		if err != nil || f == nil || f.Name != next {
			t.Fatalf("Find() = %+v, %v; want a finding saved as %s", f, err, next)
		}
		if text, err := os.ReadFile(saved); err != nil || !bytes.Equal(text, fixed) {
			t.Fatalf("after Find(), %s = %q, %v; want it unchanged: %q", saved, text, err, fixed)
		}
	}
}

func TestDifferentRunsOfOneCaseAreReported(t *testing.T) {
	_, err := systems().Find(t.Context(), "nondeterministic", harness.Search{Last: 1})
	if !errors.Is(err, harness.ErrDiverged) || !strings.Contains(err.Error(), "the first event that differs is number") {
		t.Errorf("Find(nondeterministic) = %v, want ErrDiverged with the first event that differs", err)
	}
}

func TestSearchWithoutFailureLogsASummary(t *testing.T) {
	var out strings.Builder
	f, err := systems().Find(t.Context(), "right",
		harness.Search{Last: 3, Logf: func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }})
	if f != nil || err != nil {
		t.Fatalf("Find() = %v, %v; want no finding", f, err)
	}
	for _, want := range []string{"nothing is wrong: 3 cases of 3, ", "times real time", "fault and event combinations",
		"operations: "} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("Find() logged\n%swant %q in it", out.String(), want)
		}
	}
}

func TestFindingSurvivesCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	logf := func(format string, args ...any) {
		if strings.Contains(fmt.Sprintf(format, args...), " fails: ") {
			cancel()
		}
	}
	f, err := systems().Find(ctx, "forgets", harness.Search{Folder: t.TempDir(), Logf: logf})
	if err != nil || f == nil || !f.Stopped || f.Smallest.Problem == "" {
		t.Fatalf("Find() = %+v, %v; want a finding whose shrinking was stopped", f, err)
	}
	if c, err := harness.Load(f.Name); err != nil || len(c.Faults) != len(f.Found.Faults) {
		t.Errorf("Load() = %d faults, %v; want the %d of the original case", len(c.Faults), err, len(f.Found.Faults))
	}
	if !strings.Contains(f.String(), "it may shrink further") {
		t.Errorf("Finding.String() =\n%s\nwant it to say that the case may shrink further", f)
	}
	if f, err := systems().Find(ctx, "forgets", harness.Search{}); f != nil || !errors.Is(err, context.Canceled) {
		t.Errorf("Find() with a canceled context = %v, %v; want nil, context.Canceled", f, err)
	}
}

// Each reduced case is written immediately, so the latest one survives if the test binary is killed.
func TestLongEachSmallerCaseIsSavedAtOnce(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	var saved []int // the number of faults in the file after each logged save
	logf := func(format string, args ...any) {
		line := fmt.Sprintf(format, args...)
		if !strings.Contains(line, "still fails with") && !strings.Contains(line, "is saved in") {
			return
		}
		names, _ := filepath.Glob(filepath.Join(dir, "forgets-*.yaml")) // the pattern is valid
		if len(names) != 1 {
			t.Fatalf("after the log line %q, the saved cases are %q; want one", line, names)
		}
		c, err := harness.Load(names[0])
		if err != nil {
			t.Errorf("Load() after the log line %q failed: %v", line, err)
		}
		saved = append(saved, len(c.Faults))
	}
	f, err := systems().Find(t.Context(), "forgets", harness.Search{Folder: dir, Logf: logf})
	if err != nil || f == nil {
		t.Fatalf("Find() = %v, %v; want a finding", f, err)
	}
	if len(saved) < 2 || saved[0] != len(f.Found.Faults) || saved[len(saved)-1] != len(f.Smallest.Case.Faults) {
		t.Errorf("Find() saved cases with %v faults, want %d first and %d last", saved, len(f.Found.Faults),
			len(f.Smallest.Case.Faults))
	}
}

func TestShrinkingSkipsCasesWithoutAVerdict(t *testing.T) {
	f, err := systems().Find(t.Context(), "check-fails", harness.Search{})
	if err != nil || f == nil || !f.Stopped && len(f.Smallest.Case.Faults) > 0 ||
		f.Smallest.Problem != "wrong: deliberate failure" {
		t.Fatalf("Find(check-fails) = %+v, %v; want the original problem, shrunk to no faults", f, err)
	}
	if rerun, err := systems().Run(t.Context(), harness.Case{System: "check-fails", Seed: f.Smallest.Case.Seed,
		Clients: 1, Duration: nemesis.Duration{Duration: 2 * time.Second}}); err == nil {
		t.Errorf("Run() of a smaller case succeeded with %d operations, want an error from Check", len(rerun.History))
	}
}

func TestLongFindingIsWrittenAndDescribed(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	f, err := systems().Find(t.Context(), "forgets", harness.Search{Folder: dir})
	if err != nil || f == nil {
		t.Fatalf("Find() = %v, %v; want a finding", f, err)
	}
	text := f.String()
	for _, want := range []string{"not linearizable", "of n", "go test -v tribune/harness -harness.case " + f.Name} {
		if !strings.Contains(text, want) {
			t.Errorf("Finding.String() =\n%s\nwant %q in it", text, want)
		}
	}
	if len(f.Smallest.Anomalies) == 0 || !strings.Contains(text, f.Smallest.Anomalies[0].Text) {
		t.Errorf("Finding.String() =\n%s\nwant it to contain the first of the anomalies %v", text, f.Smallest.Anomalies)
	}
	if faults := f.Smallest.Case.Faults; !f.Stopped && len(faults) != 1 {
		t.Errorf("Find(): faults of the smallest case = %+v, want one fault", faults)
	}
	c, err := harness.Load(f.Name)
	if err != nil || filepath.Dir(f.Name) != dir {
		t.Fatalf("Load(%s) = %v, want a valid case in %s", f.Name, err, dir)
	}
	var events, fullTrace, page strings.Builder
	r, err := systems().Replay(t.Context(), c,
		harness.ReplayOptions{Lines: &events, Every: &fullTrace, Page: &page, File: f.Name})
	if err != nil || r.Problem != f.Smallest.Problem || r.Fingerprint != f.Smallest.Fingerprint {
		t.Errorf("Replay(): problem %q, fingerprint %s, %v; want %q and %s as in the original run",
			r.Problem, r.Fingerprint, err, f.Smallest.Problem, f.Smallest.Fingerprint)
	}
	for _, want := range []string{"life     start 1", "serving the register", "fault    ", "op       n put register"} {
		if !strings.Contains(events.String(), want) {
			t.Errorf("Replay() printed\n%swant %q in it", &events, want)
		}
	}
	if strings.Contains(events.String(), "deliver") {
		t.Error("Replay() printed packet deliveries to Lines, want none")
	}
	reader := trace.NewReader(strings.NewReader(fullTrace.String()))
	var kinds []trace.Kind
	for e, err := reader.Next(); err == nil; e, err = reader.Next() {
		kinds = append(kinds, e.Kind)
	}
	if !slices.Contains(kinds, trace.NetDeliver) {
		t.Errorf("Replay() wrote a trace of %d events without a packet delivery, want at least one", len(kinds))
	}
	for _, want := range []string{`"name":"n","role":"server"`, `"name":"client1","role":"client"`,
		f.Smallest.Anomalies[0].Text, "-harness.case " + f.Name} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("Replay() wrote a page that does not contain %q", want)
		}
	}
}
