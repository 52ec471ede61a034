package gotest

import (
	"fmt"
	"path"
	"slices"
	"sync"
	"time"
)

// slowRun is the real time after which the progress line names a run.
const slowRun = 3 * time.Second

// An activeRun is a run that has begun and not ended.
type activeRun struct {
	pkg   *pkg
	name  string
	start time.Time
}

// activeRuns is a set of runs. It is safe for concurrent use.
type activeRuns struct {
	mu   sync.Mutex
	runs []*activeRun // the oldest first
}

func (a *activeRuns) add(r *activeRun) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.runs = append(a.runs, r)
}

func (a *activeRuns) remove(r *activeRun) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.runs = slices.DeleteFunc(a.runs, func(other *activeRun) bool { return other == r })
}

// slowest returns the oldest run if that is slow, or else nil.
func (a *activeRuns) slowest() *activeRun {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.runs) == 0 || time.Since(a.runs[0].start) < slowRun {
		return nil
	}
	return a.runs[0]
}

// track calls run, and accounts for it in the progress line.
func (s *Suite) track(p *pkg, name string, run func()) {
	r := &activeRun{pkg: p, name: name, start: time.Now()}
	s.active.add(r)
	run()
	s.active.remove(r)
	s.finished.Add(1)
	s.showProgress(p)
}

// showProgress updates the progress line. It names a slow run if there is one, or else the package p.
func (s *Suite) showProgress(p *pkg) {
	s.line.Show(func() string {
		count := fmt.Sprintf("%d of %d runs", s.finished.Load(), s.runs.Load())
		slow := s.active.slowest()
		if slow == nil {
			return fmt.Sprintf("%s, in %s", count, p.path)
		}
		elapsed := time.Since(slow.start).Round(time.Second)
		shortPath := path.Base(slow.pkg.path) // a line that wraps cannot be updated in place
		return fmt.Sprintf("%s, in %s: running %s for %v", count, shortPath, slow.name, elapsed)
	})
}

// watchSlowRuns keeps the progress line up to date while no run ends, until stop is called.
func (s *Suite) watchSlowRuns() (stop func()) {
	stopped := make(chan struct{})
	go func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(time.Second):
			}
			if slow := s.active.slowest(); slow != nil {
				s.showProgress(slow.pkg)
			}
		}
	}()
	return func() { stopped <- struct{}{} } // unlike close, this waits for an update in progress
}
