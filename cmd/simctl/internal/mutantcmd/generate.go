package mutantcmd

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/scenarios/mutants"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/runner"
	"tribune/scenarios/search"
	"tribune/sim/casefile"
	"tribune/sim/launch"
)

const aboutGenerate = `Tests a random sample of mechanical changes to the agent, or each NAME, with the
runs of scenarios and storms that it can affect. With -tests, the agent's Go
tests then get the survivors. Prints what survives, and a sample's score.

-bound does not limit the Go tests. A larger -sample, -storms or -bound reuses
the runs saved in -results, until the code of the agent or the simulator
changes. The exit status is 1 if a run or a test fails without a mutant;
survivors do not affect it.`

type generateOptions struct {
	common
	rates    record
	list     bool
	sample   int
	seed     uint64
	storms   int
	useTests bool
	tests    goTests
	only     string
	results  string
	flags    *flag.FlagSet
}

// maxStorms limits -storms, since every run keeps in memory how often it reached each mutant.
const maxStorms = 10_000

func (o *generateOptions) define(f *flag.FlagSet) {
	o.flags = f
	o.common.define(f, defaultBound, "`N` runs at most for each mutant")
	o.rates.define(f, "of measurements", "the score")
	f.BoolVar(&o.list, "list", false, "only print the mutants' diffs")
	f.IntVar(&o.sample, "sample", 200, "`N` mutants in the sample")
	f.Uint64Var(&o.seed, "seed", 1, "`N`: the random seed of the sample")
	f.IntVar(&o.storms, "storms", draw.SeedsForEachFocus(),
		"`N` runs of each storm scenario, from seed 1 on; the default has each focus")
	f.BoolVar(&o.useTests, "tests", false, "give each survivor to the agent's Go tests, for a second score")
	f.StringVar(&o.only, "only", "", "`NAME,...`: the only scenarios, such as locks,storm")
	resultsVar(f, &o.results)
}

func (o generateOptions) check(names []string) (err error) {
	o.flags.Visit(func(given *flag.Flag) {
		if len(names) > 0 && slices.Contains([]string{"sample", "seed", "update"}, given.Name) {
			err = fmt.Errorf("%w: -%s is for a sample; give it or names, not both", cmdline.ErrInput, given.Name)
		}
	})
	for _, name := range names {
		if _, generated := mutate.PackageOf(name); !generated && err == nil {
			err = fmt.Errorf("%w: there is no generated mutant %q; simctl mutants generate -list lists some",
				cmdline.ErrInput, name)
		}
	}
	switch {
	case err != nil:
		return err
	case o.sample < 1:
		return fmt.Errorf("%w: -sample must be at least 1", cmdline.ErrInput)
	case o.storms < 0 || o.storms > maxStorms:
		return fmt.Errorf("%w: -storms must be between 0 and %d", cmdline.ErrInput, maxStorms)
	case o.rates.update && o.list:
		return fmt.Errorf("%w: -list measures nothing for -update to write", cmdline.ErrInput)
	}
	return cmp.Or(o.common.check(), o.rates.checkUpdated())
}

// generatedRuns returns the runs that generated mutants are tested with: -storms runs for each storm scenario, and one
// run with the default seed for each other scenario. The canary scenario is omitted unless -only names it.
func (o generateOptions) generatedRuns() ([]scoring.Run, error) {
	files := cmdline.NamedScenarios()
	if o.dir != cmdline.ScenarioDir {
		var err error
		if files, err = cmdline.ScenarioFiles(o.dir); err != nil {
			return nil, fmt.Errorf("%w: -scenarios: %w", cmdline.ErrInput, err)
		}
	}
	nameOf := func(file string) string { return strings.TrimSuffix(filepath.Base(file), cmdline.ScenarioExt) }
	if o.only == "" {
		files = slices.DeleteFunc(files, func(file string) bool { return nameOf(file) == search.Canary })
	} else {
		var known, wanted []string
		for _, file := range files {
			known = append(known, nameOf(file))
		}
		for name := range strings.SplitSeq(o.only, ",") {
			if name = strings.TrimSuffix(name, cmdline.ScenarioExt); !slices.Contains(known, name) {
				return nil, fmt.Errorf("%w: -only: there is no scenario %q%s", cmdline.ErrInput, name,
					casefile.DidYouMean(name, known))
			}
			wanted = append(wanted, name)
		}
		files = slices.DeleteFunc(files, func(file string) bool { return !slices.Contains(wanted, nameOf(file)) })
	}
	all, err := cmdline.Load(files, 0)
	if err != nil {
		return nil, err
	}
	var runs []scoring.Run
	for i, s := range all {
		if s.Upgrades() {
			continue // the program with all mutants has no earlier release
		}
		first, count := cmdline.SeedOf(*s, 0), 1
		if s.Storm {
			first, count = 1, o.storms
		}
		for n := range uint64(count) {
			runs = append(runs, scoring.Run{File: files[i], Order: runner.Order{Scenario: *s, Seed: first + n}})
		}
	}
	if len(runs) == 0 {
		return nil, fmt.Errorf("%w: there is nothing to run in %s with these options", cmdline.ErrInput, o.dir)
	}
	return runs, nil
}

func (o *generateOptions) run(ctx context.Context, c *console, names []string) error {
	if err := o.check(names); err != nil {
		return err
	}
	runs, err := o.generatedRuns()
	if err != nil {
		return err
	}
	if _, err := o.rates.load(); err != nil {
		return err
	}
	if !o.list {
		if err := cmdline.CheckWritableDir("-results", o.results); err != nil {
			return err
		}
		cmdline.EnsureRuntime()
	}
	sources, err := launch.ModuleDir(cmdline.Package)
	if err != nil {
		return err
	}
	o.tests = goTests{sources: sources, packages: agentPackages}
	c.printError("finding the mutants; the first time, this compiles the agent")
	all, err := mutate.Load(ctx, sources, mutants.Population()...)
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	wanted := mutate.Sample(all, o.sample, o.seed)
	if len(names) > 0 {
		if wanted, err = cmdline.GeneratedByName(all, names); err != nil {
			return err
		}
	}
	if o.list {
		for _, m := range wanted {
			c.printf("%s\n%s\n", m.Name, diffOf(m))
		}
		return nil
	}
	journal, err := scoring.OpenJournal(o.results, os.DirFS(sources), mutants.Population())
	if err != nil {
		return fmt.Errorf("-results: %w", err)
	}
	build := sync.OnceValues(func() (string, error) {
		return launch.Build(launch.Options{Package: cmdline.Package, Patches: mutate.Schemata(all),
			Progress: progress.New(c.err)})
	})
	m := &scoring.Measurement{All: all, Journal: journal, MaxRuns: o.bound, Parallel: o.parallel,
		Executor: scoring.Processes{Binary: build, Mutants: len(all)}}
	err = c.score(ctx, *o, m, runs, wanted, len(names) == 0)
	if ctx.Err() != nil {
		c.printError("The runs so far are in %s; the same command continues.", journal.Name())
	}
	return errors.Join(err, journal.Close())
}

// score runs the measurement, prints it and, with -update, records it. The score is printed only if isSample is
// set, that is, if wanted is a random sample rather than a list of named mutants.
func (c *console) score(ctx context.Context, o generateOptions, m *scoring.Measurement, runs []scoring.Run,
	wanted []mutate.Mutant, isSample bool) error {
	out := newScorePrinter(c, m, "generated", len(runs), wanted)
	out.loadEquivalent(m.All)
	hasStorms := slices.ContainsFunc(runs, func(r scoring.Run) bool { return r.Order.Scenario.Storm })
	if hasStorms && o.storms < draw.SeedsForEachFocus() {
		c.printf("NOTE -storms %d leaves out some focuses; %d storms have them all\n", o.storms, draw.SeedsForEachFocus())
	}
	results, err := out.measure(ctx, m, runs)
	if err != nil {
		return err
	}
	var tests goTestResults
	if o.useTests {
		if tests, err = o.tests.measure(ctx, c, m, results); err != nil {
			return err
		}
	}
	out.printSurvivors(results, tests)
	score := mutants.Score{Command: o.generateCommand(), Machine: machine(), Population: len(m.All),
		Runs: len(runs) - out.failed, Tests: tests.passed}
	for _, r := range results {
		score.Mutants = append(score.Mutants, mutants.GeneratedResult{Name: r.Mutant.Name,
			Operator: string(r.Mutant.Operator), Outcome: r.Outcome, Test: tests.caughtBy[r.Mutant.Name]})
	}
	if isSample {
		out.printf("\n%s\n", score.Summary(out.equivalent))
		out.printCost(results)
	}
	if err := o.rates.change(func(r *mutants.Rates) { r.Generated = &score }); err != nil {
		return err
	}
	if tests.failed > 0 {
		return cmdline.ErrFailed
	}
	return out.baselineError()
}

// generateCommand returns the command line that repeats the measurement.
func (o generateOptions) generateCommand() string {
	line := fmt.Sprintf("simctl mutants generate -sample %d -seed %d -storms %d -bound %d", o.sample, o.seed, o.storms,
		o.bound) + o.dirOption()
	if o.only != "" {
		line += " -only " + text.ShellQuote(o.only)
	}
	if o.useTests {
		line += " -tests"
	}
	return line
}
