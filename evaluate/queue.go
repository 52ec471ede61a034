package evaluate

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

// Progress is the state of an evaluation.
type Progress struct {
	Done, All int           // finished and total runs, without those found in the journal
	Left      time.Duration // estimated remaining time; 0 until a run has finished
}

// job is a pending run, and where to store its measurements.
type job struct {
	runRequest
	large    bool          // Case.Memory is set
	expected time.Duration // see Case.Usual
	result   *Series

	started time.Time     // zero: not started
	took    time.Duration // 0: not finished
}

// queue executes runs in parallel, the longest first, except that one worker first executes all large jobs.
type queue struct {
	parallel int
	journal  *Journal // may be nil
	execute  func(context.Context, runRequest) (outcome, error)

	mu       sync.Mutex // guards the fields below and the times of jobs
	jobs     []*job
	firstErr error
}

// run executes all runs and calls report, unless it is nil, every second. It cancels all runs at the first error, and
// returns that error.
func (q *queue) run(ctx context.Context, report func(Progress)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if report != nil {
		var reporter sync.WaitGroup
		defer reporter.Wait()
		done := make(chan struct{})
		defer close(done)
		reporter.Go(func() {
			tick := time.NewTicker(time.Second)
			defer tick.Stop()
			for {
				select {
				case <-tick.C:
					report(q.progress(time.Now()))
				case <-done:
					return
				}
			}
		})
	}
	slices.SortStableFunc(q.jobs, func(a, b *job) int { return cmp.Compare(b.expected, a.expected) })
	var large []*job
	small := make(chan *job, len(q.jobs))
	for _, j := range q.jobs {
		if j.large {
			large = append(large, j)
		} else {
			small <- j
		}
	}
	close(small)
	var workers sync.WaitGroup
	for i := range q.parallel {
		workers.Go(func() {
			if i == 0 { // only this worker takes large jobs, so they run one at a time
				for _, j := range large {
					q.do(ctx, cancel, j)
				}
			}
			for j := range small {
				q.do(ctx, cancel, j)
			}
		})
	}
	workers.Wait()
	return q.firstErr
}

func (q *queue) do(ctx context.Context, cancel func(), j *job) {
	if ctx.Err() != nil {
		q.fail(context.Cause(ctx))
		return
	}
	q.mu.Lock()
	j.started = time.Now()
	q.mu.Unlock()
	out, err := q.execute(ctx, j.runRequest)
	took := time.Since(j.started)
	if err == nil && q.journal != nil {
		err = q.journal.add(entry{j.Study, j.Case, j.Seed, out})
	}
	if err != nil {
		if ctx.Err() != nil { // canceled by an interrupt or another run's failure
			err = context.Cause(ctx)
		}
		q.fail(err)
		cancel()
		return
	}
	*j.result = out.Series
	q.mu.Lock()
	defer q.mu.Unlock()
	j.took = took
}

func (q *queue) fail(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.firstErr = cmp.Or(q.firstErr, err)
}

// progress estimates the remaining time. It scales each run's expected time by the ratio of actual to expected time
// of the finished runs.
func (q *queue) progress(now time.Time) Progress {
	q.mu.Lock()
	defer q.mu.Unlock()
	p := Progress{All: len(q.jobs)}
	var took, expected time.Duration
	for _, j := range q.jobs {
		if j.took > 0 {
			p.Done++
			took += j.took
			expected += j.expected
		}
	}
	if p.Done == 0 || expected == 0 {
		return p
	}
	factor := took.Seconds() / expected.Seconds()
	var sum, longest time.Duration
	for _, j := range q.jobs {
		if j.took > 0 {
			continue
		}
		remaining := time.Duration(factor * float64(j.expected))
		if !j.started.IsZero() {
			remaining = max(remaining-now.Sub(j.started), 0)
		}
		sum += remaining
		longest = max(longest, remaining)
	}
	p.Left = max(sum/time.Duration(q.parallel), longest)
	return p
}
