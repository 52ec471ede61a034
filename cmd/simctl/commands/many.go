package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/text"
	"tribune/page"
	"tribune/scenarios/draw"
	"tribune/scenarios/mutants"
	"tribune/scenarios/report"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
	"tribune/sim/progress"
)

// job is one run to make.
type job struct {
	scenario spec.Scenario
	file     string
	seed     uint64
}

// many makes many runs side by side, and prints only the failed ones.
type many struct {
	options runOptions
	jobs    []job
	begun   time.Time

	printing sync.Mutex // held while a run is made again for its report, before mu
	line     *progress.Line

	mu      sync.Mutex       // guards the fields below
	judged  []*report.Judged // of each job; nil: not run
	done    int
	failed  int
	virtual time.Duration
}

// run makes the runs and returns their summaries in the order of the jobs, without the ones that the end of
// the context prevented.
func (m *many) run(ctx context.Context, jobs []job) ([]report.Judged, error) {
	m.jobs = jobs
	m.begun = time.Now()
	m.judged = make([]*report.Judged, len(jobs))
	m.line = progress.New(m.options.Err)
	m.options.printf("%s, %d side by side\n", text.Count(len(m.jobs), "run"), m.options.parallel)
	var wait sync.WaitGroup
	var next atomic.Int64
	for range min(m.options.parallel, len(m.jobs)) {
		wait.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(m.jobs)) && ctx.Err() == nil; i = next.Add(1) - 1 {
				m.one(ctx, int(i))
			}
		})
	}
	wait.Wait()
	m.summary()
	var all []report.Judged
	for _, j := range m.judged {
		if j != nil {
			all = append(all, *j)
		}
	}
	return all, ctx.Err()
}

// one makes a run without a trace. A failed run is made again with one.
func (m *many) one(ctx context.Context, i int) {
	j := m.jobs[i]
	order := runner.Order{Scenario: j.scenario, Seed: j.seed, Verbose: m.options.verbose}
	begin := time.Now()
	r, err := runner.Run(ctx, m.options.binary, order, launch.Perturb{}, runner.Listener{})
	if ctx.Err() != nil {
		return
	}
	judged := report.Judge(report.Run{
		Made: report.Made{Order: order, Mutant: m.options.mutant}, Plan: draw.Plan(j.scenario,
			j.seed), File: j.file, Result: r, Took: time.Since(begin), Flags: m.options.flags(),
	}, "", err)
	failed := err != nil || !judged.OK
	if failed {
		judged = m.again(ctx, j, judged)
	}
	m.mu.Lock()
	m.done++
	m.virtual += r.Virtual
	if failed {
		m.failed++
	}
	m.judged[i] = &judged
	m.mu.Unlock()
	if m.printing.TryLock() { // unless a report is printed
		defer m.printing.Unlock()
		m.line.Show(m.progress)
	}
}

// again makes a failed run again for its report, while other runs continue.
func (m *many) again(ctx context.Context, j job, judged report.Judged) report.Judged {
	m.printing.Lock()
	defer m.printing.Unlock()
	m.line.Clear()
	again, err := m.options.one(ctx, j)
	judged, more := repeated(judged, again, cmp.Or(ctx.Err(), err))
	m.options.print(more)
	return judged
}

// repeated chooses the summary to keep of a failed run and of its repetition, which has printed its output,
// and returns further lines to print. The error is the one of the repetition.
func repeated(first, again report.Judged, err error) (keep report.Judged, more string) {
	if died := (*runner.Death)(nil); err != nil && !errors.As(err, &died) && again.Unreported == "" {
		return first, fmt.Sprintf("  FAILED %s\n  it was not made again for its report: %v\n", complaint(first), err)
	}
	again.OK = false
	if again.Unreported != "" {
		more = fmt.Sprintf("  FAILED the report: %s\n", again.Unreported)
	}
	if again.Fingerprint != first.Fingerprint || (again.Error == "") != (first.Error == "") {
		text := fmt.Sprintf("fingerprint %s, which failed with %s, became %s; a bug of the harness: simctl prove "+
			"-seeds %d..%d %s names the first event that differs",
			first.Fingerprint, complaint(first), again.Fingerprint, first.Seed, first.Seed, first.File)
		again.Verdicts = append(again.Verdicts,
			page.Verdict{Check: "repeated", Means: "The same seed is the same run.", Expected: "the same run",
				Got: "another", Text: text})
		more += fmt.Sprintf("  FAILED repeated: %s\n", text)
	}
	return again, more
}

// complaint describes the first failure of a run.
func complaint(j report.Judged) string {
	i := slices.IndexFunc(j.Verdicts, func(v page.Verdict) bool { return !v.OK })
	if i < 0 {
		return j.Error
	}
	return j.Verdicts[i].Check + ": " + j.Verdicts[i].Text
}

func (m *many) progress() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	took := time.Since(m.begun)
	return fmt.Sprintf("  %d of %d runs, %d failed; %.2f runs and %.0f virtual seconds a second, %s",
		m.done, len(m.jobs), m.failed, float64(m.done)/took.Seconds(), m.virtual.Seconds()/took.Seconds(),
		progress.Left(took, m.done, len(m.jobs)))
}

// summary prints the numbers of runs and failures, and a confidence interval of the failure rate.
func (m *many) summary() {
	m.line.Clear()
	if m.done == 0 {
		return
	}
	if left := len(m.jobs) - m.done; left > 0 {
		m.options.printf("Not made: %s.\n", text.Count(left, "run"))
	}
	low, high := mutants.Wilson(m.failed, m.done)
	m.options.printf("%d of %d runs as expected: %v of virtual time in %v. The chance that a run fails is between "+
		"%.2g and %.2g (95 %%).\n",
		m.done-m.failed, m.done, m.virtual.Round(time.Second), time.Since(m.begun).Round(time.Second), low, high)
}
