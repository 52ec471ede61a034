package commands

import (
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
)

// loadFocused is like cmdline.Load, and applies the options -focus and -from, unless they are empty.
func loadFocused(files []string, duration time.Duration, focus, from string, settings ...casefile.Setting) (
	[]*spec.Scenario, error) {
	all, err := cmdline.Load(files, duration, settings...)
	if err != nil {
		return nil, err
	}
	for i, s := range all {
		if err := cmdline.ResolveRelease(s, from); err != nil {
			return nil, err
		}
		if focus == "" {
			continue
		}
		if !s.Storm {
			return nil, fmt.Errorf("%w: -focus is for storms, such as the scenario storm; %s is none", cmdline.ErrInput, files[i])
		}
		s.Focus = focus
		if err := format.Check(*s); err != nil {
			return nil, fmt.Errorf("%w: -focus: %w", cmdline.ErrInput, err)
		}
		if duration > 0 && focus != spec.FocusBroad {
			return nil, fmt.Errorf("%w: %w", cmdline.ErrInput, cmdline.OwnDuration(focus))
		}
	}
	return all, nil
}

// focusVar defines the option -focus of the commands that take storms.
func focusVar(f *flag.FlagSet, focus *string) {
	f.StringVar(focus, "focus", "", "`NAME`: the focus of a storm, such as locks, broad or each (default: the file's)")
}

// warnLateFaults warns about the cmdline.LateFaults of each scenario.
func (c *Console) warnLateFaults(files []string, all []*spec.Scenario) {
	for i, s := range all {
		if late := cmdline.LateFaults(*s); len(late) > 0 {
			fmt.Fprintf(c.Err, "WARNING %s: within %v these faults never fire: %s; a longer -duration includes them\n",
				files[i], s.Duration, cmdline.DescribeFaults(late))
		}
	}
}

// durationVar defines the option -duration of run, compare, explain, prove and debug.
func durationVar(f *flag.FlagSet, d *time.Duration) {
	cmdline.TimeVar(f, d, "duration", "`TIME`, such as 30s: virtual duration of the fault phase (default: the file's); "+
		"storms are then broad")
}

// seedRange parses an inclusive range "A..B" of at most a million positive seeds, and returns the seeds.
func seedRange(text string) ([]uint64, error) {
	first, last, ok := strings.Cut(text, "..")
	a, err := strconv.ParseUint(first, 10, 64)
	b, err2 := strconv.ParseUint(last, 10, 64)
	if !ok || err != nil || err2 != nil || a == 0 || b < a {
		return nil, fmt.Errorf("%w: -seeds %q: give a range of positive numbers, such as 1..50", cmdline.ErrInput, text)
	}
	const limit = 1_000_000
	if b-a >= limit {
		return nil, fmt.Errorf("%w: -seeds %q: give a range of at most a million seeds", cmdline.ErrInput, text)
	}
	seeds := make([]uint64, b-a+1)
	for i := range seeds {
		seeds[i] = a + uint64(i)
	}
	return seeds, nil
}
