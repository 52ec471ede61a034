package mutantcmd

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/scenarios/mutants"
	"tribune/scenarios/spec"
	"tribune/sim/explore"
)

const aboutCompare = `Measures the processor time that an unguided and a guided search need to find
each written mutant, or each NAME.`

// startSpacing separates the case numbers of the independent searches: search i, from 0, begins at case
// i*startSpacing+1. It is therefore also the maximum of -bound.
const startSpacing = 1_000_000

type compareOptions struct {
	common
	plain, guided bool
	starts        int
	storm         string
	focused       bool
	limit         time.Duration
	guide         cmdline.Guide
}

func (o *compareOptions) define(f *flag.FlagSet) {
	o.common.define(f, defaultBound, "`N` cases at most in each search")
	f.BoolVar(&o.plain, "plain", false, "measure the search that generates every case from scratch")
	f.BoolVar(&o.guided, "guided", false, "measure the guided search")
	f.IntVar(&o.starts, "starts", 3, "`N` independent searches of each kind")
	f.StringVar(&o.storm, "from", "", "`FILE`: the scenario to search (default: "+stormFile+")")
	f.BoolVar(&o.focused, "focused", false, "give the storm the focus that most resembles each mutant's own scenario")
	cmdline.TimeVar(f, &o.limit, "cpu", "`TIME`: processor time after which a search gives up (default: no limit)")
	o.guide.Define(f)
}

func (o compareOptions) check() error {
	switch {
	case o.starts < 1 || o.bound > startSpacing:
		return fmt.Errorf("%w: -starts must be at least 1, and -bound at most %d", cmdline.ErrInput, startSpacing)
	case !o.plain && !o.guided:
		return fmt.Errorf("%w: give -plain, -guided or both", cmdline.ErrInput)
	case o.guide.Shipped && !o.guided:
		return fmt.Errorf("%w: -shipped requires -guided", cmdline.ErrInput)
	}
	return o.common.check()
}

// comparison measures the processor time that searches need to find mutants. It runs one search at a time.
type comparison struct {
	*console
	options  compareOptions
	scenario spec.Scenario
	line     *progress.Line
	programs *programs
}

func (o *compareOptions) run(ctx context.Context, c *console, names []string) error {
	if err := o.check(); err != nil {
		return err
	}
	wanted, err := written(names)
	if err != nil {
		return err
	}
	all, err := cmdline.Load([]string{cmp.Or(o.storm, filepath.Join(o.dir, stormFile))}, 0)
	if err != nil {
		return err
	}
	if o.focused && (!all[0].Storm || all[0].Focus == "") {
		return fmt.Errorf("%w: -focused needs a storm with the key focus, unlike %s", cmdline.ErrInput, all[0].Name)
	}
	cmdline.EnsureRuntime()
	x := comparison{console: c, options: *o, scenario: *all[0], line: progress.New(c.err)}
	if len(wanted) > 1 { // one build then serves for all
		if x.programs, err = newPrograms(ctx, x.line); err != nil {
			return err
		}
	}
	for _, m := range wanted {
		name := x.scenario.Name
		if o.focused {
			if x.scenario.Focus, err = closestFocus(o.dir, m, *all[0]); err != nil {
				return err
			}
			name += " with the focus " + x.scenario.Focus
		}
		c.printf("%s: processor time until found, in at most %s of %s\n", m.Name, text.Count(o.bound, "case"), name)
		if err := x.measureMutant(ctx, m); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	return nil
}

// measureMutant runs the searches for one mutant, and prints the cost of each and then their summaries.
func (x comparison) measureMutant(ctx context.Context, m mutants.Mutant) error {
	var plain, guided explore.Costs
	for start := range uint64(x.options.starts) {
		for _, kind := range []struct {
			name    string
			enabled bool
			costs   *explore.Costs
		}{{"plain", x.options.plain, &plain}, {"guided", x.options.guided, &guided}} {
			if !kind.enabled {
				continue
			}
			label := fmt.Sprintf("  start %d, %-7s", start+1, kind.name+":")
			cost, err := x.search(ctx, m, start*startSpacing+1, kind.costs == &guided, label)
			x.line.Clear()
			if err != nil {
				return err
			}
			x.printf("%s %v\n", label, cost)
			*kind.costs = append(*kind.costs, cost)
		}
	}
	x.print(summarizeCosts(plain, guided))
	return nil
}

// summarizeCosts summarizes the costs of both kinds of search; one may be empty.
func summarizeCosts(plain, guided explore.Costs) string {
	var b strings.Builder
	if len(plain) > 0 {
		fmt.Fprintf(&b, "  plain:  %v\n", plain)
	}
	if len(guided) > 0 {
		fmt.Fprintf(&b, "  guided: %v\n", guided)
	}
	if len(plain) > 0 && len(guided) > 0 && plain.Median().Found && guided.Median().Found {
		fmt.Fprintf(&b, "  the guided search takes %.2f times as long (median)\n",
			guided.Median().Time.Seconds()/plain.Median().Time.Seconds())
	}
	return b.String()
}

// search runs one search, with an empty corpus, and returns its cost, which excludes the time for building.
func (x comparison) search(ctx context.Context, m mutants.Mutant, first uint64, guided bool,
	label string) (explore.Cost, error) {
	var guide cmdline.Guide
	if guided {
		guide = x.options.guide
	}
	subject, err := guide.Subject(x.scenario, first)
	if err == nil {
		ctx, subject.Binary, err = x.programs.program(ctx, m, x.scenario)
	}
	if err != nil {
		return explore.Cost{}, err
	}
	// The scenario that is expected to catch the mutant would do so without any search.
	subject.Related = slices.DeleteFunc(subject.Related,
		func(s spec.Scenario) bool { return s.Name+".yaml" == m.Scenario })
	bound, begin := x.options.bound, time.Now()
	return explore.Measure(func() (cases int, found bool, err error) {
		options := explore.Options{First: first, Last: first + uint64(bound) - 1, Parallel: x.options.parallel,
			Unguided: !guided}
		e := explore.New(newStormSubject(subject, func(time.Duration) {}), options, func(r explore.Run[stormCase]) {
			cases++
			found = r.Outcome.Failure != ""
			x.line.Show(func() string {
				return fmt.Sprintf("%s %s, at most %s", label, text.Count(cases, "case"),
					progress.Left(time.Since(begin), cases, bound))
			})
		})
		for i, s := range subject.Related {
			e.Seed(stormCase{first + 2*uint64(i) + 1, s}) // the explorer runs these as every second case
		}
		limited, stop := explore.WithinProcessorTime(ctx, cmp.Or(x.options.limit, math.MaxInt64/2))
		defer stop()
		err = errors.Join(e.Explore(limited), ctx.Err())
		return cases, found, err
	})
}
