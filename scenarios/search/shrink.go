package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
	"tribune/sim/shrink"
)

// ErrPasses is returned by Shrink and Likelihood for a run that does not fail.
var ErrPasses = errors.New("nothing fails in this run")

// ErrStopped means that shrinking stopped early, so a smaller failing scenario may exist.
var ErrStopped = errors.New("the scenario may not be minimal")

// Shrinking configures the search for a smaller scenario.
type Shrinking struct {
	Binary   string // the executable for the runs, or "" for the current one
	Parallel int    // maximum number of concurrent runs; 0: one
	// Tried is called with the outcome of each candidate that influenced the search; it may be nil.
	Tried func(what string, fails bool)
	// Track is called when a run begins, and its result when that run ends. It may be nil, or called concurrently.
	Track func(context.Context, spec.Scenario) (end func())
}

// Shrink makes a scenario smaller as long as its run with its seed still fails in the same way: with a [Signature]
// that overlaps that of the first run. It returns the smallest scenario with the result of its run.
//
// After the first run, it stops early with ErrStopped and the smallest scenario so far if the context ends, if three
// quarters of the time until its deadline have passed, or if a candidate cannot be run. If the context is cancelled
// after the first run, the result may have only the failure's signature.
func (o Shrinking) Shrink(ctx context.Context, s spec.Scenario) (spec.Scenario, verdict.Result, error) {
	s = draw.Plan(s, s.Seed).Scenario
	s.Storm = false
	s.About, s.Topics = "", nil // these, and the focus, may not fit the smaller scenario
	if len(s.Zones()) == 0 {
		s.Focus = "" // with zones, this would turn a storm into a site, which has further clients
	}
	firstCtx, cancelFirst := withoutDeadline(ctx)
	defer cancelFirst()
	r, err := o.run(firstCtx, s, 0)
	if firstCtx.Err() != nil { // the run was stopped, so its result means nothing
		return s, r, firstCtx.Err()
	}
	wanted, err := signatureOf(r, err)
	if err != nil {
		return s, r, err
	}
	if len(wanted) == 0 {
		return s, r, ErrPasses
	}
	shrinkCtx, stop := nemesis.WithoutAnchoring(ctx)
	defer stop()
	smallest, err := o.truncate(shrinkCtx, s, r, wanted)
	if err != nil {
		return s, r, fmt.Errorf("%w: %w", ErrStopped, err)
	}
	keepsSteps := failsWrittenStep(s, r, wanted)
	smallest, err = shrink.Smallest(shrinkCtx, smallest, shrink.Options[spec.Scenario]{
		Candidates: func(s spec.Scenario) []shrink.Candidate[spec.Scenario] { return smaller(s, keepsSteps) },
		Fails:      func(ctx context.Context, s spec.Scenario) (bool, error) { return o.fails(ctx, s, wanted) },
		Key:        func(s spec.Scenario) string { return string(format.Write(s, "")) },
		Parallel:   o.Parallel,
		Tried: func(c shrink.Candidate[spec.Scenario], fails bool) {
			if o.Tried != nil {
				o.Tried(c.What, fails)
			}
		},
	})
	var stopErr error
	if shrinkCtx.Err() != nil {
		stopErr = ErrStopped
	}
	if err == nil {
		smallest, err = o.anchor(ctx, smallest, wanted)
	}
	switch {
	case ctx.Err() != nil:
		stopErr = ErrStopped
	case err != nil:
		stopErr = fmt.Errorf("%w: %w", ErrStopped, err)
	}
	lastCtx, cancelLast := withoutDeadline(ctx)
	defer cancelLast()
	if r, err = o.run(lastCtx, smallest, 0); lastCtx.Err() != nil {
		r.Verdicts = []verdict.Verdict{{Check: verdict.Run, Text: "It fails with: " + formatSignature(wanted)}}
	} else if err != nil {
		r.Verdicts = append(r.Verdicts, verdict.Verdict{Check: verdict.Run, Expected: "a result", Got: "no result",
			Text: formatSignature(wanted)})
	}
	return smallest, r, stopErr
}

// withoutDeadline returns a context that ends if ctx is cancelled before its deadline, but not at the deadline.
// Shrink uses it for its first and last run, without which there would be no result.
func withoutDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	detached, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			cancel()
		}
	})
	return detached, func() { stop(); cancel() }
}

// anchor replaces the times of non-repeating faults by triggers, where the run then still fails in the same way, and
// does so with more other seeds.
func (o Shrinking) anchor(ctx context.Context, s spec.Scenario, wanted []string) (spec.Scenario, error) {
	withFaults := func(faults []spec.Fault) spec.Scenario {
		reduced := s
		reduced.Faults = faults
		return reduced
	}
	faults, err := nemesis.Anchoring{
		Passages: func(ctx context.Context, faults []spec.Fault) ([]nemesis.Hit, bool) {
			r, err := o.run(ctx, withFaults(faults), maxHits)
			return r.Passages, err == nil
		},
		Fails: func(ctx context.Context, faults []spec.Fault) (bool, error) {
			if format.Check(withFaults(faults)) != nil {
				return false, nil
			}
			return o.fails(ctx, withFaults(faults), wanted)
		},
		FailsWithOtherSeed: func(ctx context.Context, faults []spec.Fault, nth int) (bool, error) {
			other := withFaults(faults)
			other.Seed += uint64(nth)
			return o.fails(ctx, other, wanted)
		},
		Tried: o.Tried,
	}.Anchor(ctx, s.Faults)
	return withFaults(faults), err
}

// truncate ends the fault phase soon after the first violation or anomaly, if the
// scenario still fails then.
func (o Shrinking) truncate(ctx context.Context, s spec.Scenario, r verdict.Result,
	wanted []string) (spec.Scenario, error) {
	if s.IsStepwise() {
		return o.writeOut(ctx, s, r, wanted)
	}
	first := s.Duration.Duration
	for _, v := range r.Violations {
		first = min(first, v.At)
	}
	for _, v := range r.Verdicts {
		for _, a := range v.Anomalies {
			first = min(first, a.At)
		}
	}
	reduced := s
	reduced.Duration.Duration = max((first + 2*time.Second).Truncate(time.Second), minDuration)
	reduced.Faults = format.ValidFaults(reduced, s.Faults)
	if reduced.Duration.Duration >= s.Duration.Duration || format.Check(reduced) != nil {
		return s, nil
	}
	fails, err := o.fails(ctx, reduced, wanted)
	if err != nil {
		return s, err
	}
	if o.Tried != nil {
		o.Tried(fmt.Sprintf("faults for %v", reduced.Duration), fails)
	}
	if !fails {
		return s, nil
	}
	return reduced, nil
}

// fails reports whether a scenario fails with a signature that overlaps wanted; see failsWith.
func (o Shrinking) fails(ctx context.Context, s spec.Scenario, wanted []string) (bool, error) {
	defer o.track(ctx, s)()
	return failsWith(ctx, wanted, func(ctx context.Context, l runner.Listener) (verdict.Result, error) {
		return runner.Run(ctx, o.Binary, runner.Order{Scenario: s, Seed: s.Seed}, launch.Perturb{}, l)
	})
}

// failsWith reports whether a run fails with a signature that overlaps wanted. The run ends early if its progress
// already shows that. It reports false if ctx ends. An error means that the run could not be executed.
func failsWith(ctx context.Context, wanted []string,
	run func(context.Context, runner.Listener) (verdict.Result, error)) (bool, error) {
	runCtx, stop := context.WithCancel(ctx)
	defer stop()
	failedEarly := false
	r, err := run(runCtx, runner.Listener{
		Progress: func(p runner.Progress) {
			if !failedEarly && (overlap(p.Violated, wanted) || overlap(recoveryParts(p.Missing), wanted)) {
				failedEarly = true
				stop()
			}
		},
	})
	signature, err := signatureOf(r, err)
	switch {
	case ctx.Err() != nil:
		return false, nil
	case failedEarly:
		return true, nil
	}
	return err == nil && overlap(signature, wanted), err
}

func (o Shrinking) run(ctx context.Context, s spec.Scenario, hitLimit int) (verdict.Result, error) {
	defer o.track(ctx, s)()
	return runner.RunWithRetry(ctx, o.Binary, runner.Order{Scenario: s, Seed: s.Seed, Passages: hitLimit})
}

func (o Shrinking) track(ctx context.Context, s spec.Scenario) (end func()) {
	if o.Track == nil {
		return func() {}
	}
	return o.Track(ctx, s)
}

// maxAnomalies limits the anomalies that Describe lists for a check.
const maxAnomalies = 3

// Describe describes a failing run in a few lines: the failed checks, the faults, the tour, and the leaders.
func Describe(r verdict.Result) string {
	var b strings.Builder
	for _, v := range r.Verdicts {
		switch {
		case v.OK:
		case v.Got == "": // Shrink's last run was cancelled, and Text holds the signature
			fmt.Fprintln(&b, v.Text)
		default:
			fmt.Fprintf(&b, "%s: %s (expected: %s): %s\n", v.Check, v.Got, v.Expected, v.Text)
			for _, a := range v.Anomalies[:min(len(v.Anomalies), maxAnomalies)] {
				fmt.Fprintf(&b, "  %s: %s\n", a.Kind, a.Text)
			}
		}
	}
	b.WriteString("\n")
	for _, m := range moments(r) {
		fmt.Fprintf(&b, "%9.3fs  %s\n", m.at.Seconds(), m.text)
	}
	return b.String()
}

// A moment is a line of a run's timeline.
type moment struct {
	at   time.Duration
	text string
}

// moments returns the phases of the tour, the faults and the elections of a run, in the order of time.
func moments(r verdict.Result) (all []moment) {
	for _, p := range r.Toured.Phases {
		all = append(all, moment{p.At, p.String() + " begins"})
	}
	for _, f := range slices.Concat(r.Faults, r.Toured.Faults) {
		all = append(all, moment{f.At, fmt.Sprintf("%s, until %.3fs", f.Text, f.Until.Seconds())})
	}
	for _, l := range r.Leaders {
		all = append(all, moment{l.At, fmt.Sprintf("%s leads in term %d", l.Server, l.Term)})
	}
	if at := r.Toured.FailedAt; at > 0 {
		all = append(all, moment{at, "the tour fails"})
	}
	slices.SortStableFunc(all, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	return all
}
