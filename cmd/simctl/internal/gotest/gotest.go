// Package gotest implements simctl test: it runs the unmodified tests of any Go package on simulated machines.
//
//   - packages.go, pattern.go: the packages and their tests; build.go: a test binary that contains the simulator.
//   - run.go: one test under one seed, in a process of its own (package testbed); output.go: parsing what it prints.
//   - gotest.go: all tests under all seeds; verdict.go: the result of a test.
//   - text.go, json.go: the reports; inspect.go: the debugger and the report page.
package gotest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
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

	Tags       string
	Race       bool
	BuildFlags []string // other flags of the go command

	Seeds    []uint64 // consecutive
	Date     time.Time
	Stress   bool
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
	built    chan struct{} // closed when pkg.binary or pkg.err is set
	start    time.Time
	verdicts []*verdict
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
		batches[i] = &batch{built: make(chan struct{})}
		for _, t := range p.tests {
			batches[i].verdicts = append(batches[i].verdicts, newVerdict(p, t, len(s.o.Seeds)))
		}
		s.runs.Add(int64(len(p.tests) * len(s.o.Seeds)))
	}
	ctx, cancel := context.WithCancel(ctx)
	var dispatcher sync.WaitGroup
	defer dispatcher.Wait()
	defer cancel()
	dispatcher.Go(func() { s.dispatch(ctx, batches) })
	return s.collect(ctx, r, batches)
}

// dispatch builds each package, and starts its runs.
func (s *Suite) dispatch(ctx context.Context, batches []*batch) {
	var workers errgroup.Group
	workers.SetLimit(s.o.Workers)
	defer func() { _ = workers.Wait() }() // they return no errors
	for i, b := range batches {
		p := s.packages[i]
		if p.err == nil && len(p.tests) > 0 && p.refused == "" {
			p.binary, p.err = s.build(p)
		}
		b.start = time.Now()
		close(b.built)
		for _, v := range b.verdicts {
			for _, seed := range s.o.Seeds {
				switch {
				case ctx.Err() != nil:
					return
				case p.err != nil:
					s.runs.Add(-1)
					continue
				}
				workers.Go(func() error {
					if o := s.run(ctx, p, v.test, seed); ctx.Err() == nil {
						v.add(o)
						s.showProgress(p)
					}
					return nil
				})
			}
		}
	}
}

func (s *Suite) showProgress(p *pkg) {
	finished := s.finished.Add(1)
	s.line.Show(func() string { return fmt.Sprintf("%d of %d runs, in %s", finished, s.runs.Load(), p.path) })
}

// collect passes the results to r as they become known.
func (s *Suite) collect(ctx context.Context, r reporter, batches []*batch) error {
	await := func(done <-chan struct{}) error {
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	var all []*verdict
	var result error
	defer func() { // also after an interruption
		s.line.Clear()
		r.summary(all)
	}()
	for i, b := range batches {
		p := s.packages[i]
		if err := await(b.built); err != nil {
			return err
		}
		r.beginPackage(p)
		var t tally
		for _, v := range b.verdicts {
			if p.err != nil || s.o.FailFast && t[failed] > 0 {
				break
			}
			if err := await(v.done); err != nil {
				return err
			}
			s.settle(ctx, v)
			r.test(v)
			t[v.shown.status]++
			v.shown.events = nil // only the summary is left to print
			all = append(all, v)
		}
		s.line.Clear()
		r.endPackage(p, t, time.Since(b.start))
		if p.err != nil || t[failed] > 0 {
			if result = ErrFailed; s.o.FailFast {
				break
			}
		}
	}
	return result
}
