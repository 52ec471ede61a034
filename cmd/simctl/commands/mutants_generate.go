package commands

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/impl/text"
	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
	"tribune/scenarios/search"
	"tribune/sim/casefile"
	"tribune/sim/launch"
	"tribune/sim/overlay"
	"tribune/sim/progress"
)

// simctlPackage is the package of this program.
const simctlPackage = "tribune/cmd/simctl"

// generateOptions are the options of mutants -generate.
type generateOptions struct {
	generate bool
	sample   int
	seed     uint64
	storms   int
	only     string
	results  string
}

// maxStorms limits -storms, since every run keeps in memory how often it reached each mutant.
const maxStorms = 10_000

func (o *generateOptions) define(f *flag.FlagSet) {
	f.BoolVar(&o.generate, "generate", false, "test a sample of mechanical mutants instead, or each NAME, with "+
		"scenarios and storms, and print the survivors and a sample's score; with -list, only print the mutants' diffs")
	f.IntVar(&o.sample, "sample", 200, "`N` mutants for -generate")
	f.Uint64Var(&o.seed, "seed", 1, "`N`: the random seed of the sample of -generate")
	f.IntVar(&o.storms, "storms", 40, "`N` runs of each storm scenario, from seed 1 on, for -generate")
	f.StringVar(&o.only, "only", "", "`NAME,...`: the only scenarios for -generate, such as locks,storm")
	f.StringVar(&o.results, "results", filepath.Join(reportDir, "mutants"), "`DIR` in which -generate saves each run, "+
		"so that the same command continues after an interruption")
}

// checkGenerate checks the options that depend on -generate.
func (o mutantsOptions) checkGenerate(f *flag.FlagSet, names []string) (err error) {
	exclusive := []string{"sample", "seed", "storms", "only", "results"}
	shared := []string{"generate", "scenarios", "list", "parallel", "bound", "rates", "update"}
	f.Visit(func(given *flag.Flag) {
		switch {
		case o.generate && !slices.Contains(exclusive, given.Name) && !slices.Contains(shared, given.Name):
			err = fmt.Errorf("%w: -%s does not apply to -generate", errInput, given.Name)
		case !o.generate && slices.Contains(exclusive, given.Name):
			err = fmt.Errorf("%w: -%s needs -generate", errInput, given.Name)
		case len(names) > 0 && o.generate && slices.Contains([]string{"sample", "seed", "update"}, given.Name):
			err = fmt.Errorf("%w: -%s is for a sample; give it or names, not both", errInput, given.Name)
		}
	})
	for _, name := range names {
		if _, generated := mutate.PackageOf(name); generated != o.generate && err == nil {
			err = fmt.Errorf("%w: %s is a generated mutant; add -generate", errInput, name)
			if !generated {
				err = fmt.Errorf("%w: there is no generated mutant %q; simctl mutants -generate -list lists some",
					errInput, name)
			}
		}
	}
	switch {
	case err != nil || !o.generate:
		return err
	case o.parallel < 1 || o.bound < 1 || o.sample < 1:
		return fmt.Errorf("%w: -parallel, -bound and -sample must be at least 1", errInput)
	case o.storms < 0 || o.storms > maxStorms:
		return fmt.Errorf("%w: -storms must be between 0 and %d", errInput, maxStorms)
	case o.update != (o.rates != "") || o.update && o.list:
		return fmt.Errorf("%w: to record the score of -generate, give -update and -rates, without -list", errInput)
	}
	return nil
}

// generatedRuns returns the runs that generated mutants are tested with: -storms runs for each storm scenario, and one
// run with the default seed for each other scenario. The canary scenario is omitted unless -only names it.
func (o mutantsOptions) generatedRuns() ([]scoring.Run, error) {
	files := namedScenarios()
	if o.dir != scenarioDir {
		entries, err := os.ReadDir(o.dir)
		if err != nil {
			return nil, fmt.Errorf("%w: -scenarios: %w", errInput, err)
		}
		files = nil
		for _, e := range entries {
			if filepath.Ext(e.Name()) == scenarioExt {
				files = append(files, filepath.Join(o.dir, e.Name()))
			}
		}
	}
	nameOf := func(file string) string { return strings.TrimSuffix(filepath.Base(file), scenarioExt) }
	if o.only == "" {
		files = slices.DeleteFunc(files, func(file string) bool { return nameOf(file) == search.Canary })
	} else {
		var known, wanted []string
		for _, file := range files {
			known = append(known, nameOf(file))
		}
		for name := range strings.SplitSeq(o.only, ",") {
			if name = strings.TrimSuffix(name, scenarioExt); !slices.Contains(known, name) {
				return nil, fmt.Errorf("%w: -only: there is no scenario %q%s", errInput, name,
					casefile.DidYouMean(name, known))
			}
			wanted = append(wanted, name)
		}
		files = slices.DeleteFunc(files, func(file string) bool { return !slices.Contains(wanted, nameOf(file)) })
	}
	all, err := load(files, 0)
	if err != nil {
		return nil, err
	}
	var runs []scoring.Run
	for i, s := range all {
		first, count := seedOf(*s, 0), 1
		if s.Storm {
			first, count = 1, o.storms
		}
		for n := range uint64(count) {
			runs = append(runs, scoring.Run{File: files[i], Order: runner.Order{Scenario: *s, Seed: first + n}})
		}
	}
	if len(runs) == 0 {
		return nil, fmt.Errorf("%w: there is nothing to run in %s with these options", errInput, o.dir)
	}
	return runs, nil
}

// runGenerated implements simctl mutants -generate.
func (c *Console) runGenerated(ctx context.Context, o mutantsOptions, names []string) error {
	runs, err := o.generatedRuns()
	if err != nil {
		return err
	}
	if _, err := o.loadBaseline(); err != nil {
		return err
	}
	if !o.list {
		if err := checkWritableDir("-results", o.results); err != nil {
			return err
		}
		ensureRuntime()
	}
	sources, err := launch.ModuleDir(simctlPackage)
	if err != nil {
		return err
	}
	fmt.Fprintln(c.Err, "finding the mutants; the first time, this compiles the agent")
	all, err := mutate.Load(ctx, sources, mutants.Population()...)
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	wanted := mutate.Sample(all, o.sample, o.seed)
	if len(names) > 0 {
		if wanted, err = generatedByName(all, names); err != nil {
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
		return launch.Build(launch.Options{Package: simctlPackage, Patches: mutate.Schemata(all),
			Progress: progress.New(c.Err)})
	})
	m := &scoring.Measurement{All: all, Journal: journal, MaxRuns: o.bound, Parallel: o.parallel,
		Executor: scoring.Processes{Binary: build, Mutants: len(all)}}
	err = c.score(ctx, o, m, runs, wanted, len(names) == 0)
	if ctx.Err() != nil {
		c.printError("The runs so far are in %s; the same command continues.", journal.Name())
	}
	return errors.Join(err, journal.Close())
}

// score runs the measurement, prints it and, with -update, records it. The score is printed only if isSample is
// set, that is, if wanted is a random sample rather than a list of named mutants.
func (c *Console) score(ctx context.Context, o mutantsOptions, m *scoring.Measurement, runs []scoring.Run,
	wanted []mutate.Mutant, isSample bool) error {
	out := newScorePrinter(c, m, len(runs), wanted)
	defer out.line.Clear()
	if err := m.Baseline(ctx, runs, out.recordBaseline); err != nil {
		return err
	}
	if out.failed == len(runs) {
		return errFailed
	}
	out.beginMutants()
	results, err := m.Test(ctx, wanted, out.printResult)
	if err != nil {
		return err
	}
	out.printSurvivors(results)
	score := mutants.Score{Command: o.generateCommand(), Machine: machine(), Population: len(m.All),
		Runs: len(runs) - out.failed}
	for _, r := range results {
		score.Mutants = append(score.Mutants,
			mutants.GeneratedResult{Name: r.Mutant.Name, Operator: string(r.Mutant.Operator), Outcome: r.Outcome})
	}
	if isSample {
		out.printSummary(score, results)
	}
	if o.update {
		rates, err := o.loadBaseline() // reload: the file may have changed during the measurement
		if err != nil {
			return err
		}
		rates.Generated = &score
		if err := rates.WriteFile(o.rates); err != nil {
			return err
		}
	}
	if out.failed > 0 {
		return errFailed
	}
	return nil
}

// generateCommand returns the command line that repeats the measurement.
func (o mutantsOptions) generateCommand() string {
	line := fmt.Sprintf("simctl mutants -generate -sample %d -seed %d -storms %d -bound %d", o.sample, o.seed, o.storms,
		o.bound)
	if o.dir != scenarioDir {
		line += " -scenarios " + text.ShellQuote(o.dir)
	}
	if o.only != "" {
		line += " -only " + text.ShellQuote(o.only)
	}
	return line
}

// generatedByName returns the mutants with these names, each once.
func generatedByName(all []mutate.Mutant, names []string) ([]mutate.Mutant, error) {
	var found []mutate.Mutant
	for _, name := range names {
		i := slices.IndexFunc(all, func(m mutate.Mutant) bool { return m.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("%w: there is no generated mutant %s: the name is mistyped, or its code has changed",
				errInput, name)
		}
		if !slices.Contains(found, all[i]) {
			found = append(found, all[i])
		}
	}
	return found, nil
}

// generatedPatches returns the patches of the named generated mutant. pkg is the base name of its package.
func generatedPatches(pkg, name string) ([]overlay.Patch, error) {
	sources, err := launch.ModuleDir(simctlPackage)
	if err != nil {
		return nil, err
	}
	var all []mutate.Mutant
	for _, importPath := range mutants.Population() {
		if path.Base(importPath) == pkg {
			if all, err = mutate.Load(context.Background(), sources, importPath); err != nil {
				return nil, err
			}
		}
	}
	found, err := generatedByName(all, []string{name})
	if err != nil {
		return nil, err
	}
	return found[0].Patches(), nil
}
