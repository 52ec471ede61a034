package gotest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/cmd/simctl/internal/interleaving"
	"tribune/cmd/simctl/internal/testbed"
	"tribune/sim/detrt"
	"tribune/sim/detrt/deadlock"
)

// Explain replaces a run that has failed by the smallest interleaving with the same failure that it finds within a time.
// String, WritePage and Debugger then show that one.
func (r *Recording) Explain(ctx context.Context, limit time.Duration) error {
	defer r.suite.line.Clear()
	shrinking, cancel := context.WithTimeout(ctx, limit*3/4)
	defer cancel()
	varying, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	s := &search{Recording: r, spec: r.outcome.spec}
	if err := s.recordScript(ctx); err != nil {
		return err
	}
	e := &interleaving.Explanation{
		Test: r.test.name, Seed: r.outcome.seed, Preemptions: interleaving.Preemptions(s.spec.Steer.Script),
		Command: r.suite.command(r.pkg, r.test, r.outcome.seed, "-explain", "-debug"),
	}
	e.Script = interleaving.Shrink(shrinking, s.spec.Steer.Script, func(script []detrt.Decision) bool {
		return s.keep(shrinking, func(spec *testbed.Spec) { spec.Steer.Script = script })
	})
	e.Unfinished = shrinking.Err() != nil
	if s.spec.Stress && !s.keep(ctx, func(spec *testbed.Spec) { spec.Steer.NoPauses = true }) {
		e.Causes = append(e.Causes, "a pause of the whole process, which -stress adds")
	}

	final := s.spec
	final.Trace, final.Steer.Steps = true, true
	o, trace := execute(ctx, r.pkg, r.test, final)
	if !sameFailure(r.outcome, o) {
		return errors.Join(ctx.Err(), errNoReplay)
	}
	if len(e.Script) <= fewDecisions {
		e.Causes = append(e.Causes, s.otherCauses(varying, o.result.Steps)...)
	}
	e.Unfinished = e.Unfinished || varying.Err() != nil
	e.Turns, e.Failure = interleaving.Turns(o.result.Steps), append([]string{o.message}, o.details()...)
	o.spec = s.spec
	r.outcome, r.trace, r.explanation = o, trace, e
	return ctx.Err()
}

// fewDecisions is the length of a script beyond which any variation derails it, and so tells nothing.
const fewDecisions = 10

var errNoReplay = errors.New("-explain cannot repeat the failure; use -v or -debug instead")

// search varies a run that has failed.
type search struct {
	*Recording
	spec testbed.Spec // the simplest run with that failure so far
	runs int
}

// recordScript makes s.spec follow a script with the decisions of its seed.
func (s *search) recordScript(ctx context.Context) error {
	s.spec.Overtime = s.spec.Overtime && s.outcome.result.Virtual > s.spec.Timeout
	s.spec.RunOn, s.spec.ListIdle = s.outcome.failedAfterwards(), false
	o := s.try(ctx, func(spec *testbed.Spec) { spec.Steer.Decisions = true })
	script := o.result.Decisions
	switch {
	case s.keep(ctx, func(spec *testbed.Spec) { spec.Steer.Scripted, spec.Steer.Script = true, script }):
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case len(script) == testbed.MaxDecisions:
		return fmt.Errorf("the seed switches goroutines more than %d times, too often for -explain; try an odd seed", len(script))
	}
	return fmt.Errorf("%s: %w", s.outcome.message, errNoReplay)
}

// try runs s.spec with a change.
func (s *search) try(ctx context.Context, change func(*testbed.Spec)) *outcome {
	s.runs++
	status := fmt.Sprintf("explaining: run %d; preemptions left: %d", s.runs, interleaving.Preemptions(s.spec.Steer.Script))
	s.suite.line.Show(func() string { return status })
	spec := s.spec
	change(&spec)
	o, _ := execute(ctx, s.pkg, s.test, spec)
	return o
}

// keep applies a change to s.spec if the failure remains.
func (s *search) keep(ctx context.Context, change func(*testbed.Spec)) bool {
	o := s.try(ctx, change)
	if !sameFailure(s.outcome, o) {
		return false
	}
	s.spec = o.spec
	return true
}

// otherCauses describes what the failure depends on, apart from the order of goroutines.
func (s *search) otherCauses(ctx context.Context, steps []detrt.Step) []string {
	avoids := func(change func(*testbed.Spec)) bool {
		return !sameFailure(s.outcome, s.try(ctx, change)) && ctx.Err() == nil
	}
	causes := interleaving.Choices(steps, func(v detrt.Variation) bool {
		return avoids(func(spec *testbed.Spec) { spec.Steer.Variation = v })
	})
	if avoids(func(spec *testbed.Spec) { spec.Steer.SortDirectories = true }) {
		causes = append(causes, "the order of a directory's entries")
	}
	const shifts, shift = 6, 31*time.Hour + 17*time.Minute + 23*time.Second + 371_293_717 // changes each field of a time
	for i := range time.Duration(shifts) {
		if avoids(func(spec *testbed.Spec) { spec.Date = spec.Date.Add((i + 1) * shift) }) {
			return append(causes, "the clock, which starts at "+s.spec.Start().Format("2006-01-02 15:04:05.000 MST"))
		}
	}
	return causes
}

// sameFailure reports whether a run fails as an earlier one did.
func sameFailure(earlier, o *outcome) bool {
	if earlier.failedAfterwards() {
		place := earlier.defects()[0].Place
		return o.failedAfterwards() && slices.ContainsFunc(o.defects(), func(f deadlock.Finding) bool { return f.Place == place })
	}
	return o.status == failed && signature(o.message) == signature(earlier.message)
}

var (
	sourceLocation = regexp.MustCompile(`[^/ ]+\.go:\d+`)
	wordWithDigit  = regexp.MustCompile(`\S*\d\S*`)
)

// signature reduces the message of a failure to what stays the same when the values in it change.
func signature(message string) string {
	places := sourceLocation.FindAllString(message, -1)
	switch {
	case places == nil:
		return wordWithDigit.ReplaceAllString(message, "#")
	case strings.HasPrefix(message, places[0]):
		return places[0]
	}
	slices.Sort(places)
	kind, _, _ := strings.Cut(message, " ")
	return kind + " " + strings.Join(places, " ")
}
