package mutantcmd

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/mutants"
	"tribune/scenarios/spec"
)

const aboutRun = `Builds an agent with each deliberate bug and runs the scenario that is expected
to catch it, seed after seed, until a check fails or the mutant's seed limit is
reached. The agent without the bug runs the same seeds and must pass. Without a
NAME, mutants that are known to escape detection are only listed. The exit
status is 1 if the last line names a mutant after FAIL.`

type runOptions struct{ suiteOptions }

func (o *runOptions) define(f *flag.FlagSet) {
	o.suiteOptions.define(f)
	o.rates.define(f, "of measurements", "each mutant's first catch")
}

func (o *runOptions) run(ctx context.Context, c *console, names []string) error {
	if err := o.rates.checkUpdated(); err != nil {
		return err
	}
	return o.runSuite(ctx, c, names)
}

const aboutRate = `Runs the scenario of each written mutant, or of each NAME, with a fixed number
of seeds, and prints how many of them catch it.`

type rateOptions struct{ suiteOptions }

func (o *rateOptions) define(f *flag.FlagSet) {
	o.suiteOptions.define(f)
	f.IntVar(&o.seeds, "seeds", 10, "`N` seeds for each mutant")
	o.rates.define(f, "with earlier rates; without -update, a rate that falls significantly, to half or less, fails",
		"each mutant's rate and first catch")
}

func (o *rateOptions) run(ctx context.Context, c *console, names []string) error {
	if o.seeds < 1 {
		return fmt.Errorf("%w: the number of seeds must be at least 1", cmdline.ErrInput)
	}
	return o.runSuite(ctx, c, names)
}

// stormFile is the scenario that -plain and -guided run.
const stormFile = "storm.yaml"

// suiteOptions are the options of run and rate.
type suiteOptions struct {
	common
	rates         record
	seeds         int // for each mutant; 0: up to the first catch
	plain, guided bool
}

func (o *suiteOptions) define(f *flag.FlagSet) {
	o.common.define(f, defaultBound, "`N` storms at most for -plain, and as many for -guided")
	f.BoolVar(&o.plain, "plain", false, "also try randomly generated storms")
	f.BoolVar(&o.guided, "guided", false, "also try a guided exploration of storms")
}

func (o suiteOptions) runSuite(ctx context.Context, c *console, names []string) error {
	if err := o.check(); err != nil {
		return err
	}
	wanted, err := written(names)
	if err != nil {
		return err
	}
	baseline, err := o.rates.load()
	if err != nil {
		return err
	}
	files := map[string]spec.Scenario{}
	for _, name := range o.files(wanted) {
		all, err := cmdline.Load([]string{filepath.Join(o.dir, name)}, 0)
		if err != nil {
			return err
		}
		if err := cmdline.ResolveRelease(all[0], ""); err != nil {
			return err
		}
		files[name] = *all[0]
	}
	cmdline.EnsureRuntime()
	return newMutantSuite(c, o, baseline, wanted, files).run(ctx)
}

// files returns the sorted names of the scenario files that the wanted mutants, -plain and -guided need.
func (o suiteOptions) files(wanted []mutants.Mutant) []string {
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
func (o suiteOptions) command() string {
	line := fmt.Sprintf("simctl mutants rate -seeds %d", o.seeds)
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
