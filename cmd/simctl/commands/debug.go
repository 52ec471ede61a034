package commands

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/report"
	"tribune/scenarios/report/debug"
	"tribune/scenarios/runner"
	"tribune/sim/runs/debugger"
	"tribune/sim/trace"
)

type debugOptions struct {
	seed     uint64
	duration time.Duration
	focus    string
	from     string
	verbose  bool
	mutant   string
	do       string
	until    string
}

func (c *Console) debug(ctx context.Context, args []string) error {
	var o debugOptions
	f := cmdline.Flags("debug", "[options] FILE|REPORT",
		`Steps through a run event by event, forwards and backwards, and inspects its
state at any moment: a server's raft log, replicated state, goroutines and
files. FILE is a scenario, which is run first; REPORT is the directory of a
report. An inspection replays the run up to that moment. Commands come from -do,
or else from the standard input; the command "help" lists them. Unless they are
typed at a terminal, each is printed before its output, and the exit status is 2
if one fails. A run whose process crashed can be opened only from its report.

`+trace.PredicateHelp)
	f.Uint64Var(&o.seed, "seed", 0, "`N`: the seed of a scenario's run (default: the file's, or 1)")
	durationVar(f, &o.duration)
	focusVar(f, &o.focus)
	cmdline.FromVar(f, &o.from)
	f.BoolVar(&o.verbose, "v", false, "record debug logs in the trace (changes the fingerprint)")
	cmdline.MutantVar(f, &o.mutant)
	f.StringVar(&o.do, "do", "", "`COMMANDS`: run these, separated by semicolons, and exit")
	f.StringVar(&o.until, "until", "", "`PREDICATE`: start at the first matching event")
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) != 1 {
		return fmt.Errorf("%w: give one scenario file or the directory of a report", cmdline.ErrInput)
	}
	if o.until != "" {
		if _, err := trace.ParsePredicate(o.until); err != nil {
			return fmt.Errorf("%w: -until: %w", cmdline.ErrInput, err)
		}
	}
	recorded, err := c.openOrRecord(ctx, o, rest[0])
	if err != nil {
		return err
	}
	s := debug.New(recorded, c.Out)
	defer s.Close()
	if o.until != "" {
		if err := s.Until(o.until); err != nil {
			return fmt.Errorf("%w: -until: %w", cmdline.ErrInput, err)
		}
	}
	err = s.Serve(ctx, o.do, c.In)
	if errors.Is(err, debugger.ErrCommand) {
		err = fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	}
	return err
}

// openOrRecord returns the run to debug: it reads the report if name refers to one, and otherwise runs the scenario.
func (c *Console) openOrRecord(ctx context.Context, o debugOptions, name string) (debug.Recorded, error) {
	var none debug.Recorded
	name = report.Folder(name)
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		if o.seed != 0 || o.duration != 0 || o.focus != "" || o.from != "" || o.verbose {
			return none, fmt.Errorf("%w: -seed, -duration, -focus, -from and -v are for scenarios; a report is replayed as "+
				"recorded", cmdline.ErrInput)
		}
		r, err := debug.Open(name)
		if err != nil {
			return none, fmt.Errorf("%w: %w", cmdline.ErrInput, err)
		}
		cmdline.EnsureRuntime()
		r.Binary, err = c.rebuild(r.Made, o.mutant)
		c.printRecorded(r)
		return r, err
	}
	all, err := loadFocused([]string{name}, o.duration, o.focus, o.from)
	if err != nil {
		return none, err
	}
	cmdline.EnsureRuntime()
	c.warn([]string{name}, all)
	binary, err := cmdline.Build(o.mutant, all...)
	if err != nil {
		return none, err
	}
	order := runner.Order{Scenario: *all[0], Seed: cmdline.SeedOf(*all[0], o.seed), Verbose: o.verbose}
	disp := c.newDisplay(draw.Plan(order.Scenario, order.Seed), "")
	r, err := debug.Record(ctx, binary, order, runner.Listener{Progress: disp.progress})
	disp.line.Clear()
	if err != nil {
		return none, err
	}
	c.printRecorded(r)
	return r, nil
}

func (c *Console) printRecorded(r debug.Recorded) {
	last := r.Events[len(r.Events)-1]
	c.printf("%s, seed %d: %d events, %v\n", r.Result.Scenario, r.Result.Seed, len(r.Events),
		last.At.Round(time.Millisecond))
	for _, v := range r.Result.Verdicts {
		if !v.OK {
			c.printf("  FAILED %s: %s\n", v.Check, v.Text)
		}
	}
}
