package mutantcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/scenarios/mutants"
)

// evenCatcher is a fake scoring.Executor that catches the even-numbered mutants. Storms fail in its baseline.
type evenCatcher struct{ mutants int }

func (e evenCatcher) Baseline(_ context.Context, r scoring.Run) (scoring.Trial, error) {
	hits := slices.Repeat([]uint64{1}, e.mutants)
	return scoring.Trial{Passed: !r.Order.Scenario.Storm, Reached: hits, Changed: hits}, nil
}

func (evenCatcher) Mutant(_ context.Context, _ scoring.Run, n int, _ time.Duration) (scoring.Trial, error) {
	if n%2 == 0 {
		return scoring.Trial{Violated: []string{"durable"}}, nil
	}
	return scoring.Trial{Passed: true, Fingerprint: "another"}, nil
}

func TestScoreIsPrintedAndRecorded(t *testing.T) {
	all, err := mutate.Load(t.Context(), ".", "tribune/cmd/simctl/internal/mutate/testdata/sample")
	if err != nil {
		t.Fatal(err)
	}
	o := generateOptions{common: common{dir: cmdline.ScenarioDir, bound: 5}, sample: 3, seed: 7, storms: 2,
		only: "locks,storm", rates: record{file: filepath.Join(t.TempDir(), "rates.json"), update: true}}
	runs, err := o.generatedRuns()
	if err != nil {
		t.Fatal(err)
	}
	journal, err := scoring.OpenJournal(t.TempDir(), os.DirFS("../../../.."), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = journal.Close() }()
	var out strings.Builder
	m := &scoring.Measurement{All: all, Executor: evenCatcher{len(all)}, Journal: journal, MaxRuns: o.bound, Parallel: 2}
	err = (&console{&out, io.Discard}).score(t.Context(), o, m, runs, all[:3], true)
	if !errors.Is(err, cmdline.ErrFailed) {
		t.Errorf("score() = %v, want cmdline.ErrFailed for the storms that fail without a mutant", err)
	}
	for _, want := range []string{
		" run -seed 2 storm.yaml\n",
		"NOTE -storms 2 leaves out some focuses",
		"1 of 3 runs pass without a mutant",
		"run 1: locks, seed 1: durable\n",
		fmt.Sprintf("SURVIVED %s: 1 run reached it, and in 1 it could change a value or branch; 1 tried", all[1].Name),
		"another fingerprint\n--- a/cmd/simctl/",
		"+\tif n >= 9 {\n",
		"Raw score: 2 of 3, 66.7 %",
		fmt.Sprintf(" run -mutant %s -seed 1 locks.yaml\n", all[0].Name),
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("score() printed\n%s\nwant it to contain %q", out.String(), want)
		}
	}
	rates, err := mutants.ReadRates(o.rates.file)
	page := mutants.Table(rates)
	for _, want := range []string{"generate -sample 3 -seed 7 -storms 2 -bound 5 -only ", "Raw score: 2 of 3"} {
		if err != nil || !strings.Contains(page, want) {
			t.Errorf("Table(ReadRates()) =\n%s\nerror %v; want it to contain %q", page, err, want)
		}
	}
}

func TestGenerateOmitsCanaryByDefault(t *testing.T) {
	for only, want := range map[string]bool{"": false, "canary": true} {
		o := generateOptions{common: common{dir: cmdline.ScenarioDir}, only: only}
		runs, err := o.generatedRuns()
		got := slices.ContainsFunc(runs, func(r scoring.Run) bool { return r.Order.Scenario.Name == "canary" })
		if err != nil || got != want {
			t.Errorf("generatedRuns with -only %q has the canary: %v, error %v; want %v", only, got, err, want)
		}
	}
}
