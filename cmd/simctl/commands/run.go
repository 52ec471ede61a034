package commands

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/scenarios/report"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/sim/casefile"
	"tribune/sim/launch"
)

type runOptions struct {
	*Console
	seed     uint64
	seeds    string
	duration time.Duration
	settings []casefile.Setting
	focus    string
	from     string
	schedule string
	plain    bool
	report   string
	junit    string
	json     string
	cover    string
	mutant   string
	binary   string // the build with the mutant, earlier release or coverage; "": this program
	verbose  bool
	brief    bool
	parallel int
	futures  int
	details  bool
}

func (c *Console) run(ctx context.Context, args []string) error {
	o := runOptions{Console: c}
	f := cmdline.Flags("run", "[options] FILE...",
		`Runs each scenario file in a simulated world, prints a verdict for each check,
and writes a report when a check fails or when -report is given without -brief.

FILE may also be a name, such as partition. That means the first of these that
exists: the file partition, partition.yaml, scenarios/partition.yaml,
scenarios/builtin/*/partition.yaml, and the built-in scenario. The other commands
find scenarios in the same way.`)
	f.Uint64Var(&o.seed, "seed", 0, "`N`: the random seed; the same seed gives the same run "+
		"(default: the file's, or 1)")
	f.StringVar(&o.seeds, "seeds", "", "`A..B`: run all seeds from A to B, and print the distribution of each measure")
	topics := topicVar(f)
	durationVar(f, &o.duration)
	cmdline.SetVar(f, &o.settings, cmdline.SetUsage)
	focusVar(f, &o.focus)
	cmdline.FromVar(f, &o.from)
	scheduleVar(f, &o)
	f.StringVar(&o.report, "report", "", "`DIR`: write a report of each run there; with -brief, of failed runs only "+
		"(default: failed runs only, in ./runs)")
	f.StringVar(&o.junit, "junit", "", "`FILE`: write verdicts there as JUnit XML")
	f.StringVar(&o.json, "json", "", "`FILE`: write verdicts there as JSON Lines, one object per run")
	f.StringVar(&o.cover, "cover", "", "`FILE`: write the agent's coverage in all runs there, for go tool cover")
	cmdline.MutantVar(f, &o.mutant)
	f.IntVar(&o.futures, "likelihood", 0,
		"`N`: plot how likely a failure was over time, from N futures at each of up to 16 moments")
	f.BoolVar(&o.verbose, "v", false, "print debug logs (changes the fingerprint; without -brief, one run at a time)")
	f.BoolVar(&o.brief, "brief", false, "for many seeds: print only runs that fail; progress goes to "+
		"standard error")
	f.BoolVar(&o.details, "details", false,
		"print the scheduler's statistics, and all rows also with -seeds, without wrapping")
	cmdline.ParallelVar(f, &o.parallel)
	files, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if files, err = selectTopics(files, *topics); err != nil {
		return err
	}
	if len(files) == 0 {
		return fmt.Errorf("%w: give at least one scenario file, such as scenarios/partition.yaml", cmdline.ErrInput)
	}
	for _, err := range []error{cmdline.CheckOutputFile("-junit", o.junit), cmdline.CheckOutputFile("-json", o.json), o.checkCover(),
		o.checkLikelihood(), o.checkReportDir()} {
		if err != nil {
			return err
		}
	}
	var seeds []uint64
	switch {
	case o.seeds != "" && o.seed != 0:
		return fmt.Errorf("%w: give -seed or -seeds, not both", cmdline.ErrInput)
	case o.seeds != "":
		if seeds, err = seedRange(o.seeds); err != nil {
			return err
		}
	}
	all, err := o.load(files)
	if err != nil {
		return err
	}
	cmdline.EnsureRuntime()
	c.warn(files, all)
	o.printNotes(files, all)
	if o.binary, err = o.buildProgram(all); err != nil {
		return err
	}
	run := o.runEach
	if o.brief {
		run = (&batch{options: o}).run
	}
	summaries, err := o.withCoverage(run)(ctx, o.jobs(all, files, seeds))
	if err := errors.Join(err, amendReports(summaries), o.write(summaries)); err != nil {
		return err
	}
	if err := refuseUnworkable(summaries); err != nil {
		return err
	}
	if slices.ContainsFunc(summaries, func(s report.Summary) bool { return !s.OK }) {
		return cmdline.ErrFailed
	}
	return nil
}

// checkReportDir checks the directory of -report. The default one is needed only by a run that fails.
func (o runOptions) checkReportDir() error {
	if o.report == "" {
		return nil
	}
	return cmdline.CheckWritableDir("-report", o.report)
}

// refuseUnworkable returns an error if the configuration of a site kept its applications from working in a run. Package
// format refuses the known causes before any run.
func refuseUnworkable(runs []report.Summary) error {
	for _, s := range runs {
		if s.Unworkable != "" {
			return fmt.Errorf("%w: %s: the applications cannot work even without a fault, so the measures mean nothing; "+
				"check the section config. With seed %d, %s", cmdline.ErrInput, s.File, s.Seed, s.Unworkable)
		}
	}
	return nil
}

// jobs returns the requested runs: each scenario with each of seeds or, if seeds is empty, with the seed of cmdline.SeedOf.
func (o runOptions) jobs(all []*spec.Scenario, files []string, seeds []uint64) (jobs []job) {
	for i, s := range all {
		scenarioSeeds := seeds
		if len(scenarioSeeds) == 0 {
			scenarioSeeds = []uint64{cmdline.SeedOf(*s, o.seed)}
		}
		for _, seed := range scenarioSeeds {
			jobs = append(jobs, job{*s, files[i], seed})
		}
	}
	return jobs
}

// warn warns about faults that are due too late to fire, and about those that are longer than the fault phase.
func (c *Console) warn(files []string, all []*spec.Scenario) {
	c.warnLateFaults(files, all)
	for i, s := range all {
		for _, f := range s.Faults {
			if f.For.Duration > s.Duration.Duration {
				fmt.Fprintf(c.Err, "WARNING %s: %s for %v ends with the fault phase, which lasts %v\n",
					files[i], f.Kind, f.For, s.Duration)
			}
		}
	}
}

// scheduleVar defines the options -schedule and -plain of run, prove and explain.
func scheduleVar(f *flag.FlagSet, o *runOptions) {
	f.StringVar(&o.schedule, "schedule", "", "`KIND`: the goroutine schedule: shuffle, walk, pct:DEPTH or "+
		"pct:DEPTH:WINDOW, with any of +go, +sync, +atomic and +wake, instead of the file's")
	f.BoolVar(&o.plain, "plain", false,
		"clients use packages net and os, as the agents always do (changes the fingerprint)")
}

// load reads scenarios like loadFocused, and applies the options -schedule and -plain.
func (o runOptions) load(files []string) ([]*spec.Scenario, error) {
	all, err := loadFocused(files, o.duration, o.focus, o.from, o.settings...)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		s.Plain = s.Plain || o.plain
	}
	if o.schedule == "" {
		return all, nil
	}
	schedule, err := spec.ParseSchedule(o.schedule)
	if err != nil {
		return nil, fmt.Errorf("%w: -%w", cmdline.ErrInput, err)
	}
	for _, s := range all {
		s.Schedule = schedule
	}
	return all, nil
}

// flags returns the options other than -seed and -mutant that affect the outcome of a run, for a command that
// repeats it.
func (o runOptions) flags() []string {
	all := cmdline.SetOptions(o.settings)
	if o.duration > 0 {
		all = append(all, "-duration", o.duration.String())
	}
	if o.focus != "" {
		all = append(all, "-focus", o.focus)
	}
	if o.from != "" {
		all = append(all, "-from", o.from)
	}
	if o.schedule != "" {
		all = append(all, "-schedule", o.schedule)
	}
	if o.plain {
		all = append(all, "-plain")
	}
	if o.verbose {
		all = append(all, "-v")
	}
	return all
}

// amendReports makes the reports of runs agree with their final verdicts.
func amendReports(summaries []report.Summary) error {
	for _, s := range summaries {
		if err := report.Amend(s); err != nil {
			return fmt.Errorf("update the report in %s: %w", s.Report, err)
		}
	}
	return nil
}

// write writes the files of -junit and -json, if they are requested.
func (o runOptions) write(summaries []report.Summary) error {
	return errors.Join(
		writeFile(o.junit, func(w io.Writer) error { return report.WriteJUnit(w, summaries) }),
		writeFile(o.json, func(w io.Writer) error { return report.WriteJSON(w, summaries) }),
	)
}

// writeFile writes a file, unless name is empty.
func writeFile(name string, write func(io.Writer) error) error {
	if name == "" {
		return nil
	}
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}

// writeReport writes the report of a run. The binary is the program that executed the run, or "" for this program.
func writeReport(dir, binary string, run report.Run, traceFile *os.File) (err error) {
	if run.Program, err = launch.Identity(binary); err != nil {
		return err
	}
	if _, err := traceFile.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return report.Write(dir, run, traceFile)
}

// display shows the progress of a run.
type display struct {
	console  *Console
	plan     spec.Plan
	position string // prefix of the progress line, such as "run 2 of 5"; may be empty
	line     *progress.Line
}

func (c *Console) newDisplay(p spec.Plan, position string) *display {
	return &display{c, p, position, progress.New(c.Err)}
}

func (d *display) progress(p runner.Progress) {
	d.line.Show(func() string {
		phase := "recovering"
		if p.Tour != "" {
			phase = "tour: " + p.Tour
		} else if n := d.plan.Scenario.StepCount(); n > 0 {
			phase = fmt.Sprintf("step %d of %d", p.Steps, n)
		} else if end := workload.FaultPhase(d.plan.Scenario); p.At < end {
			phase = fmt.Sprintf("%3.0f %%", 100*p.At.Seconds()/end.Seconds())
		}
		leader := cmp.Or(p.Leader, "no server")
		return d.position + fmt.Sprintf("  %s  virtual %v  %s active  %d succeeded, %d failed  %s leads", phase,
			p.At.Round(time.Second), text.Count(p.Faults, "fault"), p.Ops-p.Failed, p.Failed, leader)
	})
}

// print prints a line that a node has logged.
func (d *display) print(text string) {
	d.line.Clear()
	d.console.println(text)
}
