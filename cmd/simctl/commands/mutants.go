package commands

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"tribune/cmd/simctl/internal/mutate"
	"tribune/scenarios/mutants"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
	"tribune/sim/launch"
	"tribune/sim/overlay"
	"tribune/sim/progress"
)

type mutantsOptions struct {
	dir      string
	list     bool
	parallel int
	rate     int
	rates    string
	update   bool
	plain    bool
	guided   bool
	bound    int
	starts   int
	storm    string
	guide    guideOptions

	generateOptions
}

func (c *Console) mutants(ctx context.Context, args []string) error {
	var o mutantsOptions
	f := flags("mutants", "[options] [NAME...]",
		`Builds an agent with each deliberate bug and runs the scenario that is expected
to catch it, seed after seed, until a check fails or the mutant's seed limit is
reached. The agent without the bug runs the same seeds and must pass. Without a
NAME, mutants that are known to escape detection are only listed.

With -generate, the bugs are a random sample of mechanical changes to the agent,
and each is tried with the runs of scenarios and storms that it can affect, up
to -bound.`)
	f.StringVar(&o.dir, "scenarios", scenarioDir, "`DIR` of the scenario files")
	f.BoolVar(&o.list, "list", false, "print all mutants, or each NAME, as Markdown, with the measurements of "+
		"this release or of -rates, and run nothing; with -generate, print the selected mutants as diffs")
	f.IntVar(&o.parallel, "parallel", runtime.NumCPU(), "`N` parallel runs")
	f.IntVar(&o.rate, "rate", 0, "run `N` seeds for each mutant, and report how many of them catch it")
	f.StringVar(&o.rates, "rates", "",
		"`FILE`: earlier detection rates; a rate that falls significantly, to half or less, fails")
	f.BoolVar(&o.update, "update", false, "write the measurements to the file of -rates instead of comparing them: "+
		"each mutant's first catch, with -rate also its rate; with -generate, the score")
	f.BoolVar(&o.plain, "plain", false, "also try randomly generated storms")
	f.BoolVar(&o.guided, "guided", false, "also try a guided exploration of storms")
	f.IntVar(&o.bound, "bound", 40, "`N` storms at most for -plain, and as many for -guided; with -generate, "+
		"the maximum number of runs for each mutant")
	o.define(f)
	f.IntVar(&o.starts, "starts", 0, "only measure the processor time that -plain and -guided need to find each "+
		"mutant, in `N` independent searches")
	f.StringVar(&o.storm, "from", "", "`FILE`: the scenario that -starts searches (default: "+stormFile+")")
	o.guide.define(f)
	names, err := parse(f, args)
	if err != nil {
		return err
	}
	if err := o.checkGenerate(f, names); err != nil {
		return err
	}
	if o.generate {
		return c.runGenerated(ctx, o, names)
	}
	wanted, err := o.check(names)
	if err != nil {
		return err
	}
	if err := o.checkStarts(); err != nil {
		return err
	}
	if o.starts > 0 {
		return c.compareSearches(ctx, o, wanted)
	}
	baseline, err := o.loadBaseline()
	if err != nil {
		return err
	}
	switch {
	case o.list && len(names) > 0:
		_, err = fmt.Fprint(c.Out, mutants.Rows(baseline, wanted))
		return err
	case o.list:
		_, err = fmt.Fprint(c.Out, mutants.Table(baseline))
		return err
	}
	files := map[string]spec.Scenario{}
	for _, name := range o.files(wanted) {
		all, err := load([]string{filepath.Join(o.dir, name)}, 0)
		if err != nil {
			return err
		}
		files[name] = *all[0]
	}
	ensureRuntime()
	return newMutantSuite(c, o, baseline, wanted, files).run(ctx)
}

// check validates the options, and returns the named mutants, or mutants.All if there are no names.
func (o mutantsOptions) check(names []string) ([]mutants.Mutant, error) {
	switch {
	case o.parallel < 1 || o.rate < 0 || o.bound < 1:
		return nil, fmt.Errorf("%w: -parallel and -bound must be at least 1, -rate not negative", errInput)
	case o.rates != "" && o.rate == 0 && !o.list && !o.update:
		return nil, fmt.Errorf("%w: -rates requires -rate, -update or -list", errInput)
	case o.update && o.rates == "":
		return nil, fmt.Errorf("%w: -update saves measurements in a file; name it with -rates", errInput)
	case len(names) == 0:
		return mutants.All(), nil
	}
	for _, name := range names {
		if _, err := mutantOf(name); err != nil {
			return nil, fmt.Errorf("%w: %w", errInput, err)
		}
	}
	all := append(mutants.All(), mutants.Escaped()...)
	return slices.DeleteFunc(all, func(m mutants.Mutant) bool { return !slices.Contains(names, m.Name) }), nil
}

// loadBaseline returns the earlier measurements. Without -rates, it returns the rates of this release for -list,
// and empty rates otherwise. With -update, a missing file counts as empty.
func (o mutantsOptions) loadBaseline() (mutants.Rates, error) {
	switch {
	case o.rates == "" && o.list:
		return mutants.Released()
	case o.rates == "":
		return mutants.Rates{}, nil
	}
	baseline, err := mutants.ReadRates(o.rates)
	switch {
	case o.update && errors.Is(err, fs.ErrNotExist):
		return mutants.Rates{}, checkOutputFile("-rates", o.rates)
	case err != nil:
		return baseline, fmt.Errorf("%w: -rates: %w", errInput, err)
	}
	return baseline, nil
}

// stormFile is the scenario that -plain and -guided run, unless -from names another.
const stormFile = "storm.yaml"

// files returns the sorted names of the scenario files that the wanted mutants, -plain and -guided need.
func (o mutantsOptions) files(wanted []mutants.Mutant) []string {
	var names []string
	for _, m := range wanted {
		names = append(names, m.Scenario)
	}
	if o.plain || o.guided {
		names = append(names, stormFile)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// command returns the command line that the rates file records for repeating this measurement.
func (o mutantsOptions) command() string {
	line := fmt.Sprintf("simctl mutants -rate %d", o.rate)
	if o.plain {
		line += " -plain"
	}
	if o.guided {
		line += " -guided"
	}
	if o.plain || o.guided {
		line += fmt.Sprintf(" -bound %d", o.bound)
	}
	return line + " -rates scenarios/mutants/rates.json -update NAME..."
}

// buildMutant builds the program with a mutant. If name is empty it returns "", which stands for this program.
func buildMutant(name string) (binary string, err error) {
	if name == "" {
		return "", nil
	}
	patches, err := mutantPatches(name)
	if err != nil {
		return "", err
	}
	build := launch.Options{Package: simctlPackage, Patches: patches}
	// simctl mutants builds handwritten mutants in parallel, so their progress lines would interleave.
	if _, generated := mutate.PackageOf(name); generated {
		build.Progress = progress.New(os.Stderr)
	}
	return launch.Build(build)
}

// mutantPatches returns the patches of a handwritten or generated mutant, and none for "".
func mutantPatches(name string) ([]overlay.Patch, error) {
	if name == "" {
		return nil, nil
	}
	if pkg, generated := mutate.PackageOf(name); generated {
		return generatedPatches(pkg, name)
	}
	m, err := mutantOf(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errInput, err)
	}
	return m.Patches, nil
}

// mutantOf returns the handwritten mutant with the given name.
func mutantOf(name string) (mutants.Mutant, error) {
	var known []string
	for _, m := range append(mutants.All(), mutants.Escaped()...) {
		if m.Name == name {
			return m, nil
		}
		known = append(known, m.Name)
	}
	return mutants.Mutant{}, fmt.Errorf("there is no mutant %q; simctl mutants -list lists them%s", name,
		casefile.DidYouMean(name, known))
}

// mutantVar defines the option -mutant.
func mutantVar(f *flag.FlagSet, name *string) {
	f.Func("mutant", "`NAME`: run agents with that deliberate bug (simctl mutants -list)", func(text string) error {
		*name = text
		if _, generated := mutate.PackageOf(text); generated || text == "" { // buildMutant checks that it exists
			return nil
		}
		_, err := mutantOf(text)
		return err
	})
}

// mutantOption returns " -mutant NAME" for a suggested command line, or "" if name is empty.
func mutantOption(name string) string {
	if name == "" {
		return ""
	}
	return " -mutant " + name
}
