// Package watchdog tells which case holds up a search.
package watchdog

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

// A SlowRun is a run of a case that has not finished.
type SlowRun[C any] struct {
	Case C
	Took time.Duration // real time, rounded for messages
	// Outlier reports whether the run has taken much longer than those that have finished.
	Outlier bool
	// Overdue reports whether the run goes on after the deadline of its search, like one whose checker never returns.
	Overdue bool
}

// A Watchdog tells which case holds up a search. It is safe for concurrent use.
type Watchdog[C any] struct {
	stop func()

	mu          sync.Mutex       // guards the fields below
	running     []*trackedRun[C] // oldest first
	finished    int
	total       time.Duration // of the finished runs
	interrupted *SlowRun[C]   // the longest run whose context has ended it
}

type trackedRun[C any] struct {
	c       C
	started time.Time
}

const (
	// firstWarning is the age at which a Watchdog first reports a run. The limit doubles with each report, so that a
	// system whose cases are all heavy gets few of them.
	firstWarning = time.Minute
	// grace is the time that runs have for ending after the deadline.
	grace = time.Second
	// An outlier takes at least outlierFactor times the mean time of a run, and at least minOutlier.
	outlierFactor = 5
	minOutlier    = time.Second
)

// New returns a watchdog for a search that ends with ctx. Until Stop it calls warn, on a goroutine of its own,
// with the oldest run if that takes long or is overdue.
func New[C any](ctx context.Context, warn func(SlowRun[C])) *Watchdog[C] {
	stopped := make(chan struct{})
	var watching sync.WaitGroup
	w := &Watchdog[C]{stop: func() {
		close(stopped)
		watching.Wait()
	}}
	watching.Go(func() { w.watch(ctx, stopped, warn) })
	return w
}

// Stop ends the warnings, and waits for one that is in progress.
func (w *Watchdog[C]) Stop() { w.stop() }

func (w *Watchdog[C]) watch(ctx context.Context, stopped <-chan struct{}, warn func(SlowRun[C])) {
	limit := firstWarning
	ticks := time.Tick(time.Second)
	ended := ctx.Done()
	var overdue <-chan time.Time
	for {
		select {
		case <-stopped:
			return
		case <-ticks:
			if r, ok := w.oldest(); ok && r.Took >= limit {
				limit *= 2
				warn(r)
			}
		case <-ended:
			ended = nil
			if ctx.Err() == context.DeadlineExceeded {
				overdue = time.After(grace)
			}
		case <-overdue:
			// A younger run has begun after the deadline, to complete the result of the search.
			if r, ok := w.oldest(); ok && r.Took > grace {
				r.Overdue = true
				warn(r)
			}
		}
	}
}

// Track records that a run of a case begins, until end is called. If ctx is done by then, the run counts as interrupted.
func (w *Watchdog[C]) Track(ctx context.Context, c C) (end func()) {
	r := &trackedRun[C]{c, time.Now()}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running = append(w.running, r)
	return func() { w.end(r, ctx.Err() != nil) }
}

func (w *Watchdog[C]) end(r *trackedRun[C], interrupted bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running = slices.DeleteFunc(w.running, func(x *trackedRun[C]) bool { return x == r })
	switch slow := w.describe(r); {
	case !interrupted:
		w.finished++
		w.total += time.Since(r.started)
	case w.interrupted == nil || slow.Took > w.interrupted.Took:
		w.interrupted = &slow
	}
}

// TakeInterrupted returns the longest run that was interrupted since its last call, if there is one.
func (w *Watchdog[C]) TakeInterrupted() (SlowRun[C], bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.interrupted
	w.interrupted = nil
	if r == nil {
		return SlowRun[C]{}, false
	}
	return *r, true
}

func (w *Watchdog[C]) oldest() (SlowRun[C], bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.running) == 0 {
		return SlowRun[C]{}, false
	}
	return w.describe(w.running[0]), true
}

// describe returns the present state of a run. The caller holds w.mu.
func (w *Watchdog[C]) describe(r *trackedRun[C]) SlowRun[C] {
	took := time.Since(r.started)
	mean := w.total / time.Duration(cmp.Or(w.finished, 1))
	return SlowRun[C]{Case: r.c, Took: took.Round(time.Millisecond), Outlier: took >= max(outlierFactor*mean, minOutlier)}
}
