// Package mutantcmd implements simctl mutants, with one type for each of its commands.
package mutantcmd

import (
	"context"
	"flag"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/internal/text"
	"tribune/scenarios/mutants"
)

// Usage is the synopsis of the arguments of simctl mutants.
const Usage = "COMMAND [NAME...]"

// A job holds the options of a command.
type job interface {
	define(f *flag.FlagSet)
	run(ctx context.Context, c *console, names []string) error
}

// A verb is a command of simctl mutants.
type verb struct {
	name, summary, about string
	job                  job
}

func verbs() []verb {
	return []verb{
		{"list", "print the written mutants with their measurements", aboutList, &listOptions{}},
		{"run", "check that each written mutant is caught by its scenario", aboutRun, &runOptions{}},
		{"rate", "measure how many seeds catch each written mutant", aboutRate, &rateOptions{}},
		{"find", "measure how many written mutants the storms find", aboutFind, &findOptions{}},
		{"generate", "score the checks with a sample of mechanical mutants", aboutGenerate, &generateOptions{}},
		{"compare", "measure the time that searches need to find written mutants", aboutCompare, &compareOptions{}},
	}
}

// defaultVerb is the command of a command line that names none.
const defaultVerb = "run"

// Run runs simctl mutants with the arguments that follow its name.
func Run(ctx context.Context, out, errOut io.Writer, args []string) error {
	name := defaultVerb
	if len(args) > 0 {
		if slices.Contains([]string{"-h", "--h", "-help", "--help"}, args[0]) {
			return help()
		}
		if _, isVerb := verbNamed(args[0]); isVerb {
			name, args = args[0], args[1:]
		}
	}
	v, _ := verbNamed(name)
	names, err := cmdline.Parse(v.flags(), args)
	if err != nil {
		return err
	}
	return v.job.run(ctx, &console{out, errOut}, names)
}

func verbNamed(name string) (verb, bool) {
	for _, v := range verbs() {
		if v.name == name {
			return v, true
		}
	}
	return verb{}, false
}

const verbUsage = "[options] [NAME...]"

func (v verb) flags() *flag.FlagSet {
	f := cmdline.Flags("mutants "+v.name, verbUsage, v.about)
	v.job.define(f)
	return f
}

func help() cmdline.Help {
	var b strings.Builder
	b.WriteString("Usage: simctl mutants " + Usage + `

Builds agents with deliberate bugs, to measure what the checks find. A written
mutant is a specific bug with a scenario that should catch it; a generated
mutant is a mechanical change to the code. The default command is run.

Subcommands:
`)
	for _, v := range verbs() {
		fmt.Fprintf(&b, "  %-9s %s\n", v.name, v.summary)
	}
	return cmdline.Help(b.String())
}

// console is the output of a command.
type console struct{ out, err io.Writer }

func (c *console) printf(format string, args ...any) { _, _ = fmt.Fprintf(c.out, format, args...) }
func (c *console) println(line string)               { c.printf("%s\n", line) }
func (c *console) print(text string)                 { c.printf("%s", text) }
func (c *console) printError(format string, args ...any) {
	_, _ = fmt.Fprintf(c.err, format+"\n", args...)
}

// common has the options of all commands that run scenarios.
type common struct {
	dir      string
	parallel int
	bound    int
}

const defaultBound = 40

// define defines the options. The default and the description of -bound depend on the command.
func (o *common) define(f *flag.FlagSet, bound int, aboutBound string) {
	f.StringVar(&o.dir, "scenarios", cmdline.ScenarioDir, "`DIR` of the scenario files")
	cmdline.ParallelVar(f, &o.parallel)
	f.IntVar(&o.bound, "bound", bound, aboutBound)
}

func (o common) check() error {
	if o.bound < 1 {
		return fmt.Errorf("%w: -bound must be at least 1", cmdline.ErrInput)
	}
	return nil
}

// dirOption returns the option -scenarios for a command line that repeats a measurement, unless it is the default.
func (o common) dirOption() string {
	if o.dir == cmdline.ScenarioDir {
		return ""
	}
	return " -scenarios " + text.ShellQuote(o.dir)
}

func resultsVar(f *flag.FlagSet, dir *string) {
	f.StringVar(dir, "results", filepath.Join(cmdline.ReportDir, "mutants"),
		"`DIR` in which each run is saved, so that the same command continues after an interruption")
}

// written returns the named written mutants, or mutants.All if there are no names.
func written(names []string) ([]mutants.Mutant, error) {
	if len(names) == 0 {
		return mutants.All(), nil
	}
	for _, name := range names {
		if _, generated := mutate.PackageOf(name); generated {
			return nil, fmt.Errorf("%w: %s is a generated mutant; use simctl mutants generate", cmdline.ErrInput, name)
		}
		if _, err := cmdline.MutantOf(name); err != nil {
			return nil, fmt.Errorf("%w: %w", cmdline.ErrInput, err)
		}
	}
	return slices.DeleteFunc(allWritten(), func(m mutants.Mutant) bool { return !slices.Contains(names, m.Name) }), nil
}
