package commands

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/runner"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

// perturbation is a change to the environment of a run's process that must not affect the run.
type perturbation struct {
	name    string
	perturb launch.Perturb
	hogs    int // number of goroutines that spin in this process during the run, to load the CPUs
}

func perturbations() []perturbation {
	return []perturbation{
		{name: "plain"},
		{name: "CPU load from four goroutines", hogs: 4},
		{name: "64 KiB more environment", perturb: launch.Perturb{EnvBytes: 64 << 10}},
		{name: "a real-time ticker", perturb: launch.Perturb{Ticker: time.Millisecond}},
		{name: "heap ballast", perturb: launch.Perturb{Ballast: 8 << 20}},
		{name: "twice as many GC cycles", perturb: launch.Perturb{ExtraGC: 1}},
		{name: "a CPU without AES", perturb: launch.Perturb{Hash: true}},
	}
}

func (c *Console) prove(ctx context.Context, args []string) error {
	f := cmdline.Flags("prove", "[options] FILE", `Runs the same seeds undisturbed, under CPU load, with a larger environment,
with a real-time ticker, with heap ballast, with more garbage collections, and
as on a CPU without AES instructions. It also runs a branch of each seed from the
start, and from a copy of the process. The fingerprints must be equal; if not,
the first event that differs is named.`)
	o := runOptions{Console: c}
	f.StringVar(&o.seeds, "seeds", "1..50", "`A..B`: the seeds")
	durationVar(f, &o.duration)
	cmdline.SetVar(f, &o.settings, cmdline.SetUsage)
	focusVar(f, &o.focus)
	cmdline.FromVar(f, &o.from)
	scheduleVar(f, &o)
	cmdline.MutantVar(f, &o.mutant)
	files, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	seeds, err := seedRange(o.seeds)
	if err != nil {
		return err
	}
	all, err := o.load(files)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return fmt.Errorf("%w: give a scenario file, such as scenarios/storm.yaml", cmdline.ErrInput)
	}
	cmdline.EnsureRuntime()
	c.warn(files, all)
	if o.binary, err = cmdline.Build(o.mutant, all...); err != nil {
		return err
	}
	diverged := 0
	seen := map[string]bool{}
	p := proof{Console: c, binary: o.binary, perturbations: perturbations(), line: progress.New(c.Err),
		started: time.Now()}
	p.runs = len(all) * len(seeds) * (len(p.perturbations) + 2)
	for _, s := range all {
		for _, seed := range seeds {
			equal, fingerprint, err := p.checkSeed(ctx, *s, seed)
			if err != nil {
				return err
			}
			seen[fingerprint] = true
			copyEqual, err := p.checkCopy(ctx, *s, seed)
			if err != nil {
				return err
			}
			if !equal || !copyEqual {
				diverged++
			}
		}
	}
	n := len(all) * len(seeds)
	p.line.Clear()
	c.printf("%d of %d seeds gave the same run in all %d environments, and from a copy; %s in total\n", n-diverged, n,
		len(perturbations()), text.Count(len(seen), "distinct run"))
	if diverged > 0 {
		return cmdline.ErrFailed
	}
	return nil
}

// proof compares runs of the same seeds under perturbations.
type proof struct {
	*Console
	binary        string // "": this program
	perturbations []perturbation

	line       *progress.Line
	started    time.Time
	runs, done int
}

// showProgress shows how many runs are done.
func (p *proof) showProgress() {
	p.line.Show(func() string {
		return fmt.Sprintf("  %d of %d runs, %s", p.done, p.runs, progress.Left(time.Since(p.started), p.done, p.runs))
	})
}

// checkSeed runs a seed under each perturbation. It reports whether all runs are equal, and returns the first
// fingerprint.
func (p *proof) checkSeed(ctx context.Context, s spec.Scenario, seed uint64) (bool, string, error) {
	var first *os.File
	var want string
	equal := true
	for i, pert := range p.perturbations {
		file, err := unlinkedTempFile()
		if err != nil {
			return false, "", err
		}
		defer func() { _ = file.Close() }() // already unlinked
		got, err := p.runPerturbed(ctx, s, seed, pert, file)
		if err != nil {
			return false, "", err
		}
		p.done++
		if i == 0 {
			first = file
			want = got
			continue
		}
		if got != want {
			equal = false
			p.line.Clear()
			p.printf("%s, seed %d, %s: the run diverged\n", s.Name, seed, pert.name)
			if err := p.printDifference(first, file); err != nil {
				return false, "", err
			}
		}
	}
	if equal {
		p.line.Clear()
		p.printf("%s, seed %d: %s\n", s.Name, seed, want)
	}
	return equal, want, nil
}

// checkCopy reports whether a branch of a seed's run is the same from the start and from a copy of that run's process.
func (p *proof) checkCopy(ctx context.Context, s spec.Scenario, seed uint64) (bool, error) {
	subject := search.Subject{From: s}
	parent := draw.Plan(s, seed).Scenario
	parent.Storm, parent.Seed = false, seed
	at := (time.Millisecond + time.Duration(sim.Stream(seed, "prove").Int64N(int64(parent.End())))).Truncate(time.Millisecond)
	future := subject.Branch(seed, parent, at)
	if n := len(future.Branches); n == 0 || future.Branches[n-1].At.Duration != at { // no valid branch with faults
		future = parent
		future.Branches = nemesis.Reseeded(parent.Branches, at, seed+1)
	}
	order := runner.Order{Scenario: parent, Seed: seed, Trace: true, Unchecked: true, Passages: 1}
	futures := runner.NewFutures(p.binary, order)
	defer futures.Close()
	order.Scenario = future
	var traces [2]*os.File
	var fingerprints [2]string
	for i, run := range []func(runner.Listener) (verdict.Result, error){
		func(l runner.Listener) (verdict.Result, error) {
			return runner.Run(ctx, p.binary, order, launch.Perturb{}, l)
		},
		func(l runner.Listener) (verdict.Result, error) { return futures.Run(ctx, future, at, l) },
	} {
		file, err := unlinkedTempFile()
		if err != nil {
			return false, err
		}
		defer func() { _ = file.Close() }() // already unlinked
		r, err := run(runner.Listener{Trace: file, Progress: func(runner.Progress) { p.showProgress() }})
		if err != nil {
			return false, cmp.Or(ctx.Err(), err)
		}
		traces[i], fingerprints[i] = file, r.Fingerprint
		p.done++
	}
	if fingerprints[0] == fingerprints[1] {
		return true, nil
	}
	p.line.Clear()
	p.printf("%s, seed %d, a branch at %v from a copy: the run diverged\n", s.Name, seed, at)
	return false, p.printDifference(traces[0], traces[1])
}

func (p *proof) runPerturbed(ctx context.Context, s spec.Scenario, seed uint64, pert perturbation,
	file *os.File) (string, error) {
	stop := make(chan struct{})
	var hogs sync.WaitGroup
	for range pert.hogs {
		hogs.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-stop:
					return
				default:
				}
			}
		})
	}
	defer hogs.Wait()
	defer close(stop)
	r, err := runner.Run(ctx, p.binary, runner.Order{Scenario: s, Seed: seed, Trace: true, Unchecked: true},
		pert.perturb, runner.Listener{Trace: file, Progress: func(runner.Progress) { p.showProgress() }})
	return r.Fingerprint, cmp.Or(ctx.Err(), err)
}
