package commands

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"tribune/scenarios/format"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// load reads scenarios, and replaces each name in files by the name of its file. A positive duration overrides the
// length of the fault phase. It is then an error if a file lists faults and all are lateFaults: the run would prove
// nothing.
func load(files []string, duration time.Duration) ([]*spec.Scenario, error) {
	var all []*spec.Scenario
	for i, name := range files {
		file, text, err := readScenario(name)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errInput, err)
		}
		files[i] = file
		s, err := format.Parse(file, text)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errInput, err)
		}
		if duration > 0 {
			s.Duration.Duration = duration
			if err := nemesis.CheckBranches(s.Branches, duration); err != nil {
				return nil, fmt.Errorf("%w: %s: with -duration %v: %w", errInput, file, duration, err)
			}
			if late := lateFaults(*s); len(late) > 0 && len(late) == len(nemesis.AllFaults(s.Faults, s.Branches)) {
				return nil, fmt.Errorf("%w: %s: within %v none of its faults fires: %s; give a longer -duration",
					errInput, file, duration, describeFaults(late))
			}
		}
		all = append(all, s)
	}
	return all, nil
}

// lateFaults lists the faults that cannot fire, because they are due at or after the end of the fault phase. It lists
// none for a storm, which generates faults to fit the phase. It ignores branches, which may add faults or shorten
// the phase.
func lateFaults(s spec.Scenario) []spec.Fault {
	if s.Storm {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Faults), func(f spec.Fault) bool {
		return f.At.Duration+f.After.Duration < s.Duration.Duration
	})
}

// warnLateFaults warns about the lateFaults of each scenario.
func (c *Console) warnLateFaults(files []string, all []*spec.Scenario) {
	for i, s := range all {
		if late := lateFaults(*s); len(late) > 0 {
			fmt.Fprintf(c.Err, "WARNING %s: within %v these faults never fire: %s; a longer -duration includes them\n",
				files[i], s.Duration, describeFaults(late))
		}
	}
}

// describeFaults lists faults with their kind and time.
func describeFaults(faults []spec.Fault) string {
	var all []string
	for _, f := range faults {
		all = append(all, fmt.Sprintf("%s at %v", f.Kind, f.At.Duration+f.After.Duration))
	}
	return strings.Join(all, ", ")
}

// timeVar defines a flag for a non-negative duration. Its error message points out that a unit is required.
func timeVar(f *flag.FlagSet, t *time.Duration, name, usage string) {
	f.Var((*timeValue)(t), name, usage)
}

type timeValue time.Duration

// String implements flag.Value.
func (t *timeValue) String() string { return time.Duration(*t).String() }

// Set implements flag.Value.
func (t *timeValue) Set(text string) error {
	d, err := time.ParseDuration(text)
	if err != nil {
		return errors.New("give a duration with a unit, such as 12.5s or 10m")
	}
	if d < 0 {
		return errors.New("the time must not be negative")
	}
	*t = timeValue(d)
	return nil
}

// durationVar defines the option -duration of run, explain, prove and debug.
func durationVar(f *flag.FlagSet, d *time.Duration) {
	timeVar(f, d, "duration", "`TIME`, such as 30s: virtual duration of the fault phase (default: the file's)")
}

// parallelVar defines the option -parallel of run, explore, shrink and evaluate.
func parallelVar(f *flag.FlagSet, n *int) {
	*n = runtime.NumCPU()
	f.Func("parallel", fmt.Sprintf("`N` parallel runs (default %d)", *n), func(text string) (err error) {
		if *n, err = strconv.Atoi(text); err != nil || *n < 1 {
			return errors.New("give a number, at least 1")
		}
		return nil
	})
}

// seedOf returns the seed from the command line, from the file, or 1, in this order.
func seedOf(s spec.Scenario, flagSeed uint64) uint64 {
	return cmp.Or(flagSeed, s.Seed, 1)
}

// seedRange parses an inclusive range "A..B" of at most a million positive seeds, and returns the seeds.
func seedRange(text string) ([]uint64, error) {
	first, last, ok := strings.Cut(text, "..")
	a, err := strconv.ParseUint(first, 10, 64)
	b, err2 := strconv.ParseUint(last, 10, 64)
	if !ok || err != nil || err2 != nil || a == 0 || b < a {
		return nil, fmt.Errorf("%w: -seeds %q: give a range of positive numbers, such as 1..50", errInput, text)
	}
	const limit = 1_000_000
	if b-a >= limit {
		return nil, fmt.Errorf("%w: -seeds %q: give a range of at most a million seeds", errInput, text)
	}
	seeds := make([]uint64, b-a+1)
	for i := range seeds {
		seeds[i] = a + uint64(i)
	}
	return seeds, nil
}

// checkOutputFile checks an output file up front, so that a long run does not fail at its end. It rejects YAML
// files, which are probably scenarios that the option consumed by mistake.
func checkOutputFile(option, name string) error {
	if ext := filepath.Ext(name); ext == ".yaml" || ext == ".yml" {
		return fmt.Errorf("%w: %s needs the name of a file to write, and %s looks like a scenario",
			errInput, option, name)
	}
	return checkCreatable(option, name)
}

// checkCreatable checks that a file can be written: it is an existing writable file, or its parent directory exists and
// is writable. An empty name, for an option that was not given, is accepted.
func checkCreatable(option, name string) error {
	if name == "" {
		return nil
	}
	if info, err := os.Stat(name); err == nil {
		if info.IsDir() {
			return fmt.Errorf("%w: %s %s: it is a directory", errInput, option, name)
		}
		const writeOK = 2 // W_OK of access(2)
		if err := syscall.Access(name, writeOK); err != nil {
			return fmt.Errorf("%w: %s %s: %w", errInput, option, name, err)
		}
		return nil
	}
	dir := filepath.Dir(name)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return fmt.Errorf("%w: %s %s: there is no such directory, or it is not accessible", errInput, option, name)
	}
	return checkWritableDir(option, dir)
}

// checkWritableDir checks that a directory exists or can be created, and is writable.
func checkWritableDir(option, dir string) error {
	existing := dir
	for {
		_, err := os.Stat(existing)
		if err == nil {
			break
		}
		if parent := filepath.Dir(existing); errors.Is(err, fs.ErrNotExist) && parent != existing {
			existing = parent
			continue
		}
		return fmt.Errorf("%w: %s %s: %w", errInput, option, dir, err)
	}
	probe, err := os.CreateTemp(existing, ".simctl-*")
	if err == nil {
		err = errors.Join(probe.Close(), os.Remove(probe.Name()))
	}
	if err != nil {
		return fmt.Errorf("%w: %s %s: %w", errInput, option, dir, err)
	}
	return nil
}
