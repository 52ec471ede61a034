// Package scoring runs scenarios and Go tests against mutants.
//
// A baseline executes each run once without a mutant, and counts how often each mutant could have changed what
// the code does. Since runs are deterministic, the mutant cannot change a run with a count of zero. Such runs are
// skipped, as are those that fail without a mutant. A limited number of the others are tried with the mutant, the most
// promising first, until one catches it or hangs.
//
// Storms alternate with other scenarios. A run is promising if it reaches code in the mutant's file that few other runs
// reach. For a mutant of the operator clock, runs with a clock jump precede all others.
//
// A mutant can change the schedule of goroutines as another seed would. So a rare failure of the unmodified agent can be
// mistaken for a catch.
package scoring

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/cmd/simctl/internal/mutate"
	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
)

// A Run is a scenario with a seed, or else a Go test.
type Run struct {
	File  string
	Order runner.Order
	Test  *GoTest // nil for a scenario
}

// A Trial is the result of a run, with or without a mutant.
type Trial struct {
	// Passed reports whether every check had the expected verdict.
	Passed bool
	// Violated are the checks that found a violation which the scenario does not expect, or verdict.Run if the
	// process crashed. A run can also fail because a check is undecided, an expected violation is missing, or no
	// fault was injected; none of these shows a bug.
	Violated []string `json:",omitempty"`
	// Hung reports whether the run exceeded its CPU limit, or its virtual time stopped advancing.
	Hung bool `json:",omitempty"`
	// CPU is the processor time of the run's process.
	CPU time.Duration
	// Fingerprint is the hash of the run's events.
	Fingerprint string `json:",omitempty"`

	// The remaining fields are set only by runs without a mutant.

	Events           uint64   `json:",omitempty"` // number of simulated events: a machine-independent cost
	ClockJump        bool     `json:",omitempty"` // a clock-jump fault was injected
	Reached, Changed []uint64 `json:",omitempty"` // mutate.Hits of each mutant
}

// setHits records the hits of each mutant.
func (t *Trial) setHits(hits []mutate.Hits) {
	for _, h := range hits {
		t.Reached = append(t.Reached, h.Reached)
		t.Changed = append(t.Changed, h.Changed)
	}
}

// An Executor executes runs. Its methods are called concurrently.
type Executor interface {
	// Baseline executes a run without a mutant.
	Baseline(ctx context.Context, r Run) (Trial, error)
	// Mutant executes a run with mutant n, within a limit of processor time.
	Mutant(ctx context.Context, r Run, n int, limit time.Duration) (Trial, error)
}

// cpuLimit returns the processor time after which a run with a mutant counts as hung.
func cpuLimit(baseline time.Duration) time.Duration { return 5*baseline + 10*time.Second }

// A Measurement executes the runs for a mutation score. Call Baseline before Test.
type Measurement struct {
	All      []mutate.Mutant // the mutants in the executor's binary, indexed by number
	Executor Executor
	Journal  *Journal // runs found in the journal are not repeated
	MaxRuns  int      // maximum number of runs for a mutant
	Parallel int      // maximum number of concurrent runs
	// Affinity, if not nil, estimates how well a run suits mutant n. It changes only the order of the runs.
	Affinity func(n int, r Run) float64
	// Ran is called after each run that was not found in the journal. Calls may be concurrent.
	Ran func()

	passed []baseline
}

// baseline is a run and its result without a mutant.
type baseline struct {
	Run
	Trial
}

// Baseline executes the runs without a mutant, and calls done after each, one call at a time. Only runs that
// pass are used against mutants.
func (m *Measurement) Baseline(ctx context.Context, runs []Run, done func(Run, Trial)) error {
	all := make([]baseline, len(runs))
	err := each(ctx, m.Parallel, len(runs), func(ctx context.Context, i int) (err error) {
		all[i].Run = runs[i]
		all[i].Trial, err = m.trial(runs[i], "", func() (Trial, error) { return m.Executor.Baseline(ctx, runs[i]) })
		return err
	}, func(i int) { done(all[i].Run, all[i].Trial) })
	m.passed = slices.DeleteFunc(all, func(b baseline) bool { return !b.Passed })
	return err
}

// A Result is the outcome of the runs against a mutant.
type Result struct {
	Mutant  mutate.Mutant
	Outcome mutants.Outcome
	// Reached is the number of passing runs that reach the mutated code, Candidates the number in which the mutant
	// could make a difference, and Tried the number of candidates that were executed with the mutant.
	Reached, Candidates, Tried int
	// Diverged is the number of tried runs whose events differ from the baseline's. If it is zero, no check that
	// observes the agent from outside can catch the mutant with these runs.
	Diverged int
	// CPU is the processor time of the tried runs.
	CPU time.Duration
	// By is the run that caught the mutant or hung with it, and Checks are the violated checks.
	By     Run
	Checks []string
}

// Test tests the given mutants, and returns their results in the same order. It calls done after each, one call at a
// time. The runs chosen for a mutant do not depend on m.Parallel.
func (m *Measurement) Test(ctx context.Context, wanted []mutate.Mutant, done func(Result)) ([]Result, error) {
	results := make([]Result, len(wanted))
	err := each(ctx, m.Parallel, len(wanted), func(ctx context.Context, i int) (err error) {
		if results[i], err = m.test(ctx, slices.Index(m.All, wanted[i])); err != nil {
			return fmt.Errorf("mutant %s: %w", wanted[i].Name, err)
		}
		return nil
	}, func(i int) { done(results[i]) })
	return results, err
}

func (m *Measurement) test(ctx context.Context, n int) (Result, error) {
	candidates := slices.DeleteFunc(slices.Clone(m.passed), func(b baseline) bool { return b.Changed[n] == 0 })
	r := Result{Mutant: m.All[n], Outcome: mutants.Unreached, Reached: m.reaching(n), Candidates: len(candidates)}
	if r.Reached > 0 {
		r.Outcome = mutants.Unchanged
	}
	for _, b := range m.choose(n, candidates) {
		t, err := m.trial(b.Run, r.Mutant.Name, func() (Trial, error) {
			return m.Executor.Mutant(ctx, b.Run, n, cpuLimit(b.CPU))
		})
		if err != nil {
			return r, err
		}
		r.Tried++
		r.CPU += t.CPU
		if t.Fingerprint != b.Fingerprint {
			r.Diverged++
		}
		switch {
		case t.Hung:
			r.Outcome = mutants.Hung
		case len(t.Violated) > 0:
			r.Outcome = mutants.Caught
		default:
			r.Outcome = mutants.Missed
			continue
		}
		r.By, r.Checks = b.Run, t.Violated
		break
	}
	return r, nil
}

// trial returns a trial from the journal, or executes it and adds it there.
func (m *Measurement) trial(r Run, mutant string, execute func() (Trial, error)) (Trial, error) {
	k, err := keyOf(r, mutant)
	if err != nil {
		return Trial{}, err
	}
	if t, ok := m.Journal.get(k); ok {
		return t, nil
	}
	t, err := execute()
	if err != nil {
		return t, err
	}
	m.Ran()
	return t, m.Journal.put(k, t)
}

// each calls work for 0 to n-1 in parallel until one call fails, and done after each success, one call at a time.
func each(ctx context.Context, parallel, n int, work func(context.Context, int) error, done func(int)) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	var mu sync.Mutex
	for i := range n {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := work(ctx, i); err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			done(i)
			return nil
		})
	}
	return group.Wait()
}
