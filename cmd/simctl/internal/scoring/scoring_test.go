package scoring

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"tribune/cmd/simctl/internal/mutate"
	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/nemesis"
)

func sources() fstest.MapFS {
	files := fstest.MapFS{}
	for _, name := range []string{"go.mod", "cmd/simctl/internal/a.go", "impl/a.go", "internal/text/a.go",
		"linearizability/a.go", "netmodel/a.go", "scenarios/a.go", "sim/a.go"} {
		files[name] = &fstest.MapFile{}
	}
	return files
}

// fake is an executor with fixed trials.
type fake struct {
	baselines map[string]Trial // by Run.File
	trials    map[string]Trial // by mutant number and Run.File, as in "0 cheap"; others violate no check
	failAfter int              // return errInterrupted after this many runs; 0: never

	mu       sync.Mutex
	executed []string
}

var errInterrupted = errors.New("interrupted")

func (f *fake) record(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failAfter > 0 && len(f.executed) == f.failAfter {
		return errInterrupted
	}
	f.executed = append(f.executed, name)
	return nil
}

func (f *fake) Baseline(_ context.Context, r Run) (Trial, error) {
	return f.baselines[r.File], f.record(r.File)
}

func (f *fake) Mutant(_ context.Context, r Run, n int, _ time.Duration) (Trial, error) {
	name := fmt.Sprint(n, " ", r.File)
	return f.trials[name], f.record(name)
}

// newFake returns a fake with five runs. Of those that pass, "cheap" has the fewest events, "dense" the highest sum of
// Changed, and "jumps" a clock jump.
func newFake() *fake {
	reached := []uint64{1, 1, 0, 1, 1, 1}
	return &fake{
		baselines: map[string]Trial{
			"cheap":  {Passed: true, Events: 1, Reached: reached, Changed: []uint64{1, 0, 0, 1, 1, 1}},
			"dense":  {Passed: true, Events: 10, Reached: reached, Changed: []uint64{90, 0, 0, 5, 0, 5}},
			"jumps":  {Passed: true, Events: 10, Reached: reached, Changed: []uint64{2, 0, 0, 2, 0, 2}, ClockJump: true},
			"storm":  {Passed: true, Events: 10, Reached: reached, Changed: []uint64{1, 0, 0, 1, 0, 1}},
			"broken": {Events: 1, Reached: []uint64{9, 9, 9, 9, 9, 9}, Changed: []uint64{99, 99, 99, 99, 99, 99}},
		},
		trials: map[string]Trial{
			"0 cheap": {Violated: []string{"locks"}},
			"3 jumps": {Violated: []string{"not executed because of MaxRuns"}},
			"4 cheap": {Hung: true},
		},
	}
}

// measure runs a measurement with f and a journal in dir, and returns a summary line for each mutant.
func measure(t *testing.T, f *fake, dir string, parallel int) ([]string, error) {
	t.Helper()
	journal, err := OpenJournal(dir, sources(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = journal.Close() }()
	m := Measurement{Executor: f, Journal: journal, MaxRuns: 3, Parallel: parallel, Ran: func() {}}
	for n := range 6 {
		m.All = append(m.All, mutate.Mutant{Name: fmt.Sprint(n)})
	}
	m.All[5].Operator = mutate.Clock
	var runs []Run
	for _, name := range slices.Sorted(maps.Keys(f.baselines)) {
		runs = append(runs, Run{File: name, Order: runner.Order{Scenario: spec.Scenario{Name: name, Storm: name == "storm"}}})
	}
	if err := m.Baseline(t.Context(), runs, func(Run, Trial) {}); err != nil {
		return nil, err
	}
	results, err := m.Test(t.Context(), m.All, func(Result) {})
	var lines []string
	for _, r := range results {
		lines = append(lines, fmt.Sprintf("%s: %d reached, %d of %d tried, %s%v", r.Outcome, r.Reached, r.Tried, r.Candidates,
			r.By.File, r.Checks))
	}
	return lines, err
}

func TestOutcomesAndOrderOfRuns(t *testing.T) {
	want := []string{
		string(mutants.Caught) + ": 4 reached, 3 of 4 tried, cheap[locks]",
		string(mutants.Unchanged) + ": 4 reached, 0 of 0 tried, []",
		string(mutants.Unreached) + ": 0 reached, 0 of 0 tried, []",
		string(mutants.Missed) + ": 4 reached, 3 of 4 tried, []",
		string(mutants.Hung) + ": 4 reached, 1 of 1 tried, cheap[]",
		string(mutants.Missed) + ": 4 reached, 3 of 4 tried, []",
	}
	wantRuns := "broken,cheap,dense,jumps,storm,0 dense,0 storm,0 cheap," +
		"3 cheap,3 storm,3 dense,4 cheap,5 jumps,5 storm,5 cheap"
	for _, parallel := range []int{1, 4} {
		f := newFake()
		got, err := measure(t, f, t.TempDir(), parallel)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("Test() with Parallel %d: error %v, want nil; results (-want +got):\n%s", parallel, err, diff)
		}
		if got := strings.Join(f.executed, ","); parallel == 1 && got != wantRuns {
			t.Errorf("Baseline() and Test() executed the runs %s, want %s", got, wantRuns)
		}
	}
}

func TestInterruptedMeasurementResumes(t *testing.T) {
	uninterrupted := newFake()
	want, _ := measure(t, uninterrupted, t.TempDir(), 1)
	for n := 1; n < len(uninterrupted.executed); n++ {
		dir, first, second, third := t.TempDir(), newFake(), newFake(), newFake()
		first.failAfter = n
		if _, err := measure(t, first, dir, 1); !errors.Is(err, errInterrupted) {
			t.Fatalf("measure() interrupted after %d runs = %v, want errInterrupted", n, err)
		}
		j, err := OpenJournal(dir, sources(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := j.file.WriteString(`{"Run":"cut sh`); errors.Join(err, j.Close()) != nil {
			t.Fatalf("appending a truncated line to the journal or closing it failed; write error: %v", err)
		}
		got, err := measure(t, second, dir, 1)
		if executed := slices.Concat(first.executed, second.executed); err != nil || !slices.Equal(got, want) ||
			!slices.Equal(executed, uninterrupted.executed) {
			t.Errorf("measure() resumed after %d runs = %q, %v, executing %q; want %q, executing %q",
				n, got, err, executed, want, uninterrupted.executed)
		}
		if _, err := measure(t, third, dir, 1); err != nil || len(third.executed) > 0 {
			t.Errorf("measure() with a complete journal executed the runs %q, error %v; want none", third.executed, err)
		}
	}
}

func TestVersionOfSources(t *testing.T) {
	base, err := versionOf(sources(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, wantNew := range map[string]bool{
		"impl/a.go": true, "scenarios/workload/new.go": true, "sim/detrt/runtime.go.txt": true, "go.mod": true,
		"impl/a_test.go": false, "scenarios/locks.yaml": false, "scenarios/mutants/equivalent.txt": false, "docs/README.md": false,
	} {
		files := sources()
		files[name] = &fstest.MapFile{Data: []byte("changed")}
		if got, err := versionOf(files, nil); err != nil || (got != base) != wantNew {
			t.Errorf("versionOf() with %s changed = %s, %v; want different from %s: %t", name, got, err, base, wantNew)
		}
	}
}

func TestKeyDependsOnScenario(t *testing.T) {
	a, _ := keyOf(Run{Order: runner.Order{Scenario: spec.Scenario{Name: "x"}}}, "m")
	b, _ := keyOf(Run{Order: runner.Order{Scenario: spec.Scenario{Name: "x", Storm: true}}}, "m")
	if a == b {
		t.Errorf("keyOf() = %v for two different scenarios with the same name, want different keys", a)
	}
}

func TestTrialOf(t *testing.T) {
	resultOf := func(expected, got string) verdict.Result {
		return verdict.Result{Verdicts: []verdict.Verdict{{Check: "locks", Expected: expected, Got: got, OK: expected == got}}}
	}
	exitErr := func(output string) error { return &runner.ExitError{Err: errors.New("exit"), Output: output} }
	notExercised := []verdict.Verdict{{Check: verdict.Exercised, Expected: spec.Holds, Got: spec.Violated}}
	const limit = 20 * time.Second
	for _, c := range []struct {
		name    string
		result  verdict.Result
		err     error
		end     exit
		want    Trial
		wantErr bool
	}{
		{name: "a pass", result: resultOf(spec.Holds, spec.Holds), want: Trial{Passed: true}},
		{name: "an expected violation", result: resultOf(spec.Violated, spec.Violated), want: Trial{Passed: true}},
		{name: "a violation", result: resultOf(spec.Holds, spec.Violated), want: Trial{Violated: []string{"locks"}}},
		{name: "a missing violation", result: resultOf(spec.Violated, spec.Holds)},
		{name: "an undecided check", result: resultOf(spec.Holds, "unknown")},
		{name: "operations that never succeed", result: verdict.Result{Verdicts: notExercised},
			want: Trial{Violated: []string{verdict.Exercised}}},
		{name: "a trigger that never fired", result: verdict.Result{Verdicts: notExercised, Missed: make([]nemesis.Miss, 1)}},
		{name: "a panic", err: exitErr("panic: no"), want: Trial{Violated: []string{verdict.Run}}},
		{name: "the watchdog", err: exitErr("tribune: virtual time stands still at 1"), want: Trial{Hung: true}},
		{name: "killed at the CPU limit", err: exitErr(""), end: exit{limit, true},
			want: Trial{Hung: true, CPU: limit}},
		{name: "killed from outside", err: exitErr(""), end: exit{killed: true}, wantErr: true},
		{name: "a missing binary", err: os.ErrNotExist, wantErr: true},
	} {
		got, err := trialOf(c.result, c.err, c.end, limit)
		if !cmp.Equal(got, c.want) || (err != nil) != c.wantErr {
			t.Errorf("trialOf(%s) = %+v, %v; want %+v, error: %t", c.name, got, err, c.want, c.wantErr)
		}
	}
}
