package evaluate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"tribune/evaluate/paper"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/launch"
)

// Options control how studies are run.
type Options struct {
	Quick    bool     // see Study.Cases
	Seeds    []uint64 // empty: 1 to Case.Seeds
	Parallel int      // concurrent processes; 0: one
	// Journal, if set, receives the measurements of each finished run. Runs that it already contains are not repeated.
	Journal *Journal
	// Progress, if set, is called every second.
	Progress func(Progress)
}

// runRequest is one run of a case.
type runRequest struct {
	Study, Case string
	Quick       bool
	Seed        uint64
}

// outcome is the result of a run.
type outcome struct {
	Series  Series  `json:"found"`   // the measurements
	Seconds float64 `json:"seconds"` // processor time
	Memory  int64   `json:"memory"`  // peak, in MiB
}

const childName = "evaluate"

// Children returns the table for launch.ChildMain.
func Children() map[string]launch.Main {
	return map[string]launch.Main{childName: func(in []byte, out io.Writer) {
		if err := child(in, out); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}}
}

// child executes one run, in a process of its own.
func child(in []byte, out io.Writer) error {
	var req runRequest
	if err := json.Unmarshal(in, &req); err != nil {
		return err
	}
	c, err := findCase(req)
	if err != nil {
		return err
	}
	if c.Model == nil {
		c.Model = netmodel.LAN()
	}
	if c.Memory > 0 {
		if err := launch.LimitMemory(c.Memory); err != nil {
			return err
		}
	}
	var series Series
	var runErr error
	options := sim.Options{Seed: req.Seed, Model: c.Model, LogLevel: slog.LevelError + 1}
	if err := sim.Run(options, func(w *sim.World) { series, runErr = c.Run(w) }); err != nil {
		return err
	}
	if runErr != nil {
		return runErr
	}
	var usage unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &usage); err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(outcome{
		Series: series, Memory: usage.Maxrss >> 10,
		Seconds: time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds(),
	})
}

func findCase(req runRequest) (Case, error) {
	for _, s := range Studies() {
		if s.Name != req.Study {
			continue
		}
		for _, c := range s.Cases(req.Quick) {
			if c.Name == req.Case {
				return c, nil
			}
		}
	}
	return Case{}, fmt.Errorf("no case %q of study %q", req.Case, req.Study)
}

// watchdogTimeout is the longest real time for which virtual time may stand still. On a busy machine, garbage
// collection in a run with a large gossip pool takes more than the default of a minute.
const watchdogTimeout = 10 * time.Minute

// spawn executes one run in a child process.
func spawn(ctx context.Context, req runRequest) (result outcome, err error) {
	in, err := json.Marshal(req)
	if err != nil {
		return outcome{}, err
	}
	var stderr bytes.Buffer
	out, err := launch.Output(ctx, launch.Spec{Main: childName, Input: in, Stderr: &stderr, Watch: watchdogTimeout})
	if err != nil {
		text := strings.TrimSpace(stderr.String())
		return outcome{}, fmt.Errorf("%s, %s, seed %d: %w\n%s", req.Study, req.Case, req.Seed, err,
			text[:min(len(text), 4000)])
	}
	err = json.Unmarshal(out, &result)
	return result, err
}

// checkMemory returns an error if the machine has too little memory for a case.
func checkMemory(s Study, c Case) error {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return fmt.Errorf("evaluate: reading the machine's memory: %w", err)
	}
	if total := info.Totalram * uint64(info.Unit); total < c.Memory {
		return fmt.Errorf("study %s, %s: needs %d GiB of memory, and this machine has %d; choose -quick or other studies",
			s.Name, c.Name, c.Memory>>30, total>>30)
	}
	return nil
}

// Run runs studies and returns their sections in the same order. It needs a binary with the
// deterministic runtime (launch.Ensure) that calls launch.ChildMain with Children.
func Run(ctx context.Context, studies []Study, o Options) ([]paper.Section, error) {
	q := &queue{parallel: max(o.Parallel, 1), journal: o.Journal, execute: spawn}
	results := make([]*Results, len(studies))
	for i, s := range studies {
		results[i] = &Results{Quick: o.Quick, cases: map[string][]Series{}}
		for _, c := range s.Cases(o.Quick) {
			slots, jobs := makeJobs(s, c, o)
			results[i].cases[c.Name] = slots
			if len(jobs) == 0 {
				continue
			}
			if err := checkMemory(s, c); err != nil {
				return nil, err
			}
			q.jobs = append(q.jobs, jobs...)
		}
	}
	if missing := len(q.jobs); missing > 0 && o.Journal != nil && o.Journal.otherBuild != "" {
		return nil, fmt.Errorf("%s: another build of this program wrote this file, which lacks runs (%d missing): "+
			"continue with that build, or measure again without -continue", o.Journal.file.Name(), missing)
	}
	if err := q.run(ctx, o.Progress); err != nil {
		return nil, err
	}
	var sections []paper.Section
	for i, s := range studies {
		section := s.Report(results[i])
		section.Name, section.Title = s.Name, s.Title
		section.Findings = append(section.Findings, results[i].describeSeeds())
		sections = append(sections, section)
	}
	return sections, nil
}

// makeJobs returns the slots for the measurements of a case, one per seed, and the runs that are still needed.
func makeJobs(s Study, c Case, o Options) (slots []Series, jobs []*job) {
	seeds := o.Seeds
	if len(seeds) == 0 {
		for k := range c.Seeds {
			seeds = append(seeds, uint64(k)+1)
		}
	}
	slots = make([]Series, len(seeds))
	for k, seed := range seeds {
		run := runRequest{s.Name, c.Name, o.Quick, seed}
		if o.Journal != nil && o.Journal.finished[run] != nil {
			slots[k] = o.Journal.finished[run]
			continue
		}
		jobs = append(jobs, &job{
			runRequest: run, large: c.Memory > 0, expected: cmp.Or(c.Usual, time.Second), result: &slots[k],
		})
	}
	return slots, jobs
}

// Named returns the studies with the given names, in any letter case; "all", or no name, selects all.
func Named(names []string) ([]Study, error) {
	wanted := map[string]bool{}
	for _, name := range names {
		name = strings.ToLower(name)
		if name != "all" && !slices.ContainsFunc(Studies(), func(s Study) bool { return s.Name == name }) {
			return nil, fmt.Errorf("unknown study %q", name)
		}
		wanted[name] = true
	}
	return slices.DeleteFunc(Studies(), func(s Study) bool { return len(names) > 0 && !wanted["all"] && !wanted[s.Name] }),
		nil
}
