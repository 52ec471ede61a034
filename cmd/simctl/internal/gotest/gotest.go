// Package gotest implements simctl test: it runs the unmodified tests of any Go package on simulated machines.
//
//   - packages.go, pattern.go: the packages and their tests; build.go: a test binary that contains the simulator.
//   - run.go: one test under one seed, in a process of its own (package testbed); output.go: parsing what it prints.
//   - gotest.go: all tests under all seeds; together.go: in one process.
//   - judge.go: the result of a run; confirm.go: whether a failure counts; verdict.go: the result of a test.
//   - text.go, json.go: the reports; inspect.go: the debugger and the report page.
//   - findings.go: what goes wrong after a test; explain.go, switches.go: the smallest interleaving that fails.
package gotest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/cmd/simctl/internal/testbed"
	"tribune/sim/progress"
)

// Options select tests, and say how to run them.
type Options struct {
	Packages []string // patterns of the go command
	Run      string   // as for go test
	Skip     string
	Shuffle  string
	With     string // a pattern of tests that run in the process of each selected test

	Tags       string
	Race       bool
	BuildFlags []string // other flags of the go command

	Seeds    []uint64 // consecutive
	Date     time.Time
	Stress   bool
	Strict   bool          // findings after a test fail it
	Timeout  time.Duration // of each run, in virtual time; 0: the longest possible
	Overtime bool          // see testbed.Spec
	Args     []string      // for the test binary

	Workers  int
	FailFast bool
	Verbose  bool
	JSON     bool
	// A command that repeats a run begins with Program, has Flags apart from -seeds, -date and -run, and ends with the
	// package and Trailer.
	Program        string
	Flags, Trailer []string
}

// ErrFailed reports that a test failed or did not build. The report has the details.
var ErrFailed = errors.New("a test failed")

// A reporter prints results in the order of the packages and of their tests.
type reporter interface {
	beginPackage(p *pkg)
	firstFailure(p *pkg, o *outcome) // of a test, while its other seeds still run
	test(v *verdict)
	endPackage(p *pkg, t tally, elapsed time.Duration)
	summary(all []*verdict)
}

// A Suite is a set of tests.
type Suite struct {
	o        Options
	packages []*pkg
	machine  machine
	line     *progress.Line

	finished, runs atomic.Int64
}

// Load finds the tests. It builds nothing.
func Load(ctx context.Context, o Options, line *progress.Line) (*Suite, error) {
	if o.Timeout == 0 || o.Timeout > testbed.MaxTimeout {
		o.Timeout = testbed.MaxTimeout
	}
	s := &Suite{o: o, line: line}
	var err error
	if s.packages, err = listPackages(ctx, o); err != nil {
		return nil, err
	}
	s.machine, err = describeMachine(ctx)
	return s, err
}

// batch is the work on one package.
type batch struct {
	pkg        *pkg
	built      chan struct{} // closed when pkg.binary or pkg.err is set
	start      time.Time
	verdicts   []*verdict
	failures   chan *outcome // the first of each test; it has room for all
	shared     []uint64      // see sharedSeeds
	sharedDone chan struct{} // closed after their runs
}

func (s *Suite) newBatch(p *pkg) *batch {
	b := &batch{
		pkg: p, built: make(chan struct{}), failures: make(chan *outcome, len(p.tests)),
		shared: s.sharedSeeds(p), sharedDone: make(chan struct{}),
	}
	for _, t := range p.tests {
		b.verdicts = append(b.verdicts, newVerdict(p, t, len(s.o.Seeds)))
	}
	return b
}

func (s *Suite) runsOf(b *batch) int64 { return int64(len(b.verdicts)*len(s.o.Seeds) + len(b.shared)) }

func (b *batch) record(v *verdict, o *outcome) {
	if v.add(o) {
		b.failures <- o
	}
}

// final returns a channel that is closed when a verdict can no longer change.
func (b *batch) final(v *verdict) <-chan struct{} {
	if len(b.shared) > 0 {
		return b.sharedDone
	}
	return v.done
}

// Run runs all tests under all seeds, and writes the report to out.
func (s *Suite) Run(ctx context.Context, out io.Writer) error {
	if s.o.JSON {
		return s.reportTo(ctx, newJSONReporter(out, s))
	}
	return s.reportTo(ctx, &textReporter{out: out, suite: s})
}

func (s *Suite) reportTo(ctx context.Context, r reporter) error {
	batches := make([]*batch, len(s.packages))
	for i, p := range s.packages {
		batches[i] = s.newBatch(p)
		s.runs.Add(s.runsOf(batches[i]))
	}
	running, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.dispatch(running, batches)
	}()
	err := s.collect(r, batches, cancel, ended)
	cancel()
	<-ended
	return cmp.Or(ctx.Err(), err)
}

// dispatch builds each package, and makes its runs.
func (s *Suite) dispatch(ctx context.Context, batches []*batch) {
	var workers errgroup.Group
	workers.SetLimit(s.o.Workers)
	wait := func() { _ = workers.Wait() } // they return no errors
	defer wait()
	for _, b := range batches {
		p := b.pkg
		start := func(seeds []uint64, run func(seed uint64)) {
			for i := 0; i < len(seeds) && ctx.Err() == nil; i++ {
				workers.Go(func() error {
					run(seeds[i])
					s.showProgress(p)
					return nil
				})
			}
		}
		if p.err == nil && len(p.tests) > 0 && p.refused == "" && ctx.Err() == nil {
			p.binary, p.err = s.build(p)
		}
		if ctx.Err() != nil {
			return
		}
		b.start = time.Now()
		close(b.built)
		if p.err != nil {
			s.runs.Add(-s.runsOf(b))
			continue
		}
		for _, v := range b.verdicts {
			start(s.o.Seeds, func(seed uint64) { s.runAlone(ctx, b, v, seed) })
		}
		if len(b.shared) == 0 {
			continue
		}
		if wait(); ctx.Err() != nil {
			return
		}
		all, members := s.group(b)
		start(b.shared, func(seed uint64) { s.runTogether(ctx, b, all, members, seed) })
		wait()
		close(b.sharedDone)
	}
}

// runAlone runs a test under a seed, and records the outcome.
func (s *Suite) runAlone(ctx context.Context, b *batch, v *verdict, seed uint64) {
	o := s.run(ctx, b.pkg, v.test, seed)
	if ctx.Err() != nil {
		return
	}
	if o.status == failed {
		o = s.confirm(ctx, b, v, o)
	}
	if o != nil {
		b.record(v, o)
		v.countSeed()
	}
}

func (s *Suite) showProgress(p *pkg) {
	finished := s.finished.Add(1)
	s.line.Show(func() string { return fmt.Sprintf("%d of %d runs, in %s", finished, s.runs.Load(), p.path) })
}

// collect passes the results to r as they become known. stop interrupts the runs, and ended is closed after the last
// one. Of the tests that an interruption leaves unfinished, those that have failed are reported.
func (s *Suite) collect(r reporter, batches []*batch, stop func(), ended <-chan struct{}) (err error) {
	var all []*verdict
	for _, b := range batches {
		select {
		case <-b.built:
		case <-ended:
		}
		if b.start.IsZero() {
			break
		}
		r.beginPackage(b.pkg)
		var t tally
		complete := true
		for _, v := range b.verdicts {
			if b.pkg.err != nil {
				break
			}
			s.await(r, b, v, stop, ended)
			if v.ran < v.seeds && len(v.failures) == 0 {
				complete = false
				continue
			}
			r.test(v)
			t[v.shown.status]++
			v.shown.events = nil // only the summary is left to print
			all = append(all, v)
		}
		s.line.Clear()
		hasFailed := b.pkg.err != nil || t[failed] > 0
		if complete || hasFailed {
			r.endPackage(b.pkg, t, time.Since(b.start))
		}
		if hasFailed {
			if err = ErrFailed; s.o.FailFast {
				break
			}
		}
	}
	s.line.Clear()
	r.summary(all)
	return err
}

// await waits until a verdict is final, and meanwhile handles the first failures of the package's tests.
func (s *Suite) await(r reporter, b *batch, v *verdict, stop func(), ended <-chan struct{}) {
	for final := false; !final || len(b.failures) > 0; {
		select {
		case o := <-b.failures:
			if s.o.FailFast {
				stop()
			} else if len(s.o.Seeds) > 1 {
				r.firstFailure(b.pkg, o)
			}
		case <-b.final(v):
			final = true
		case <-ended:
			final = true
		}
	}
}
