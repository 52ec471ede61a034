package mutantcmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/internal/progress"
	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
	"tribune/sim/launch"
)

const aboutFind = `Tests all written mutants, or each NAME, with the first storms alone, without the
scenarios that were written for them. A storm that does not reach a mutant's
code is not repeated with it. With -bound, the score is a lower bound.`

type findOptions struct {
	common
	rates   record
	storms  int
	results string
}

func (o *findOptions) define(f *flag.FlagSet) {
	o.common.define(f, maxStorms, "`N` storms at most for each mutant, the most promising first")
	o.rates.define(f, "of measurements", "the score")
	f.IntVar(&o.storms, "storms", 60, "`N` storms, from seed 1 on")
	resultsVar(f, &o.results)
}

func (o findOptions) check(names []string) error {
	switch {
	case o.storms < 1 || o.storms > maxStorms:
		return fmt.Errorf("%w: -storms must be between 1 and %d", cmdline.ErrInput, maxStorms)
	case o.rates.update && len(names) > 0:
		return fmt.Errorf("%w: -update is for the score of all mutants; give it or names, not both", cmdline.ErrInput)
	}
	_, err := o.rates.load()
	return cmp.Or(o.common.check(), o.rates.checkUpdated(), err)
}

func (o *findOptions) run(ctx context.Context, c *console, names []string) error {
	named, err := written(names)
	if err := cmp.Or(err, o.check(names)); err != nil {
		return err
	}
	if len(names) == 0 {
		named = allWritten()
	}
	runs, err := o.runs()
	if err != nil {
		return err
	}
	if err := cmdline.CheckWritableDir("-results", o.results); err != nil {
		return err
	}
	cmdline.EnsureRuntime()
	p, err := newPrograms(ctx, progress.New(c.err))
	if err != nil {
		return err
	}
	m, err := o.measurement(p, runs)
	if err != nil {
		return err
	}
	var wanted []mutate.Mutant
	for _, mutant := range named {
		wanted = append(wanted, m.All[p.number(mutant)])
	}
	err = o.score(ctx, newScorePrinter(c, m, "written", len(runs), wanted), m, runs)
	if ctx.Err() != nil {
		c.printError("The runs so far are in %s; the same command continues.", m.Journal.Name())
	}
	return errors.Join(err, m.Journal.Close())
}

func (o findOptions) runs() ([]scoring.Run, error) {
	file := filepath.Join(o.dir, stormFile)
	storm, err := cmdline.Load([]string{file}, 0)
	if err != nil {
		return nil, err
	}
	runs := make([]scoring.Run, o.storms)
	for i := range runs {
		runs[i] = scoring.Run{File: file, Order: runner.Order{Scenario: *storm[0], Seed: uint64(i + 1)}}
	}
	return runs, nil
}

// measurement returns a measurement of the written mutants. The caller closes its journal.
func (o findOptions) measurement(p *programs, runs []scoring.Run) (*scoring.Measurement, error) {
	suits, err := affinity(o.dir, p.all, runs)
	if err != nil {
		return nil, err
	}
	m := &scoring.Measurement{Executor: p, MaxRuns: o.bound, Parallel: o.parallel, Affinity: suits}
	patches := sha256.New()
	for _, mutant := range p.all {
		m.All = append(m.All, mutate.Mutant{Name: mutant.Name})
		fmt.Fprintln(patches, mutant.Patches)
	}
	sources, err := launch.ModuleDir(cmdline.Package)
	if err != nil {
		return nil, err
	}
	m.Journal, err = scoring.OpenJournal(o.results, os.DirFS(sources), []string{fmt.Sprintf("%x", patches.Sum(nil))})
	if err != nil {
		return nil, fmt.Errorf("-results: %w", err)
	}
	return m, nil
}

// score runs the measurement, prints it and, with -update, records it.
func (o findOptions) score(ctx context.Context, out *scorePrinter, m *scoring.Measurement, runs []scoring.Run) error {
	results, err := out.measure(ctx, m, runs)
	if err != nil {
		return err
	}
	score := mutants.StormScore{Command: o.command(), Machine: machine(), Storms: len(runs) - out.failed}
	for _, r := range results {
		score.Mutants = append(score.Mutants,
			mutants.StormResult{Name: r.Mutant.Name, Outcome: r.Outcome, Seed: r.By.Order.Seed, Checks: r.Checks})
	}
	out.printf("\n%s\nA storm took %v of processor time on average.\n", score.Summary(),
		(out.baselineCPU / time.Duration(len(runs))).Round(10*time.Millisecond))
	out.printCost(results)
	if err := o.rates.change(func(r *mutants.Rates) { r.Storms = &score }); err != nil {
		return err
	}
	return out.baselineError()
}

// command returns the command line that repeats the measurement.
func (o findOptions) command() string {
	line := fmt.Sprintf("simctl mutants find -storms %d", o.storms)
	if o.bound < o.storms {
		line += fmt.Sprintf(" -bound %d", o.bound)
	}
	return line + o.dirOption()
}
