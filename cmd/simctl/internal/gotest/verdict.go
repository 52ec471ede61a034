package gotest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// status is the result of a run or of a test. A test has the highest status of its runs.
type status int

const (
	skipped status = iota
	passed
	notSimulated
	failed
)

// tally counts tests by their status.
type tally [failed + 1]int

// verdict collects the outcomes of a test under all seeds.
type verdict struct {
	pkg  *pkg
	test test
	done chan struct{} // closed after the last outcome

	mu      sync.Mutex
	pending int
	passed  bool // under some seed
	// The outcomes to show: the first of those with the highest status, and the first doubtful one.
	shown, doubtful *outcome
	failures        []uint64 // seeds
	doubts          []uint64
}

func newVerdict(p *pkg, t test, seeds int) *verdict {
	return &verdict{pkg: p, test: t, done: make(chan struct{}), pending: seeds}
}

func (v *verdict) add(o *outcome) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.passed = v.passed || o.status == passed
	switch {
	case o.status == failed && o.result.Lacked != "":
		v.doubts = append(v.doubts, o.seed)
		v.doubtful = worse(v.doubtful, o)
	case o.status == failed:
		v.failures = append(v.failures, o.seed)
		fallthrough
	default:
		v.shown = worse(v.shown, o)
	}
	if v.pending--; v.pending == 0 {
		close(v.done)
	}
}

// worse returns the outcome with the higher status, or else with the lower seed. Only a may be nil.
func worse(a, b *outcome) *outcome {
	if a == nil || b.status > a.status || b.status == a.status && b.seed < a.seed {
		return b
	}
	return a
}

// settle decides about the doubtful runs of a test: those that failed and lacked something, such as an outside host.
// If the test can pass without that, they are failures. Otherwise the test cannot be simulated.
func (s *Suite) settle(ctx context.Context, v *verdict) {
	const enoughSeeds = 10 // the command that repeats one seed must reach the same verdict as the default
	if o := v.doubtful; o != nil {
		for seed := uint64(1); seed <= enoughSeeds && !v.passed; seed++ {
			v.passed = !slices.Contains(s.o.Seeds, seed) && s.run(ctx, v.pkg, v.test, seed).status == passed
		}
		if v.passed {
			v.failures = append(v.failures, v.doubts...)
		} else {
			o.status, o.message = notSimulated, o.result.Lacked+"; "+o.message
		}
		v.shown, v.doubtful = worse(v.shown, o), nil
	}
	slices.Sort(v.failures)
}

// completeEvents returns the events of a verdict's run as those of a test that has ended with the verdict's status.
func completeEvents(v *verdict) []event {
	o, name := v.shown, v.test.name
	events := slices.Clone(o.events)
	if finalAction(events, name) == "" {
		events = slices.Insert(events, 0, event{test: name, text: "=== RUN   " + name, action: "run"})
	}
	elapsed := o.result.Virtual.Seconds()
	ends := func(e event) bool { return e.action == "pass" || e.action == "fail" || e.action == "skip" }
	open := map[string]bool{}
	for _, e := range events {
		open[e.test] = e.action == "run" || open[e.test] && !ends(e)
		if e.test == name && ends(e) {
			elapsed = e.elapsed
		}
	}
	events = slices.DeleteFunc(events, func(e event) bool { return e.test == name && ends(e) })
	action := [...]string{skipped: "skip", passed: "pass", notSimulated: "skip", failed: "fail"}[o.status]
	end := func(test string, elapsed float64) event {
		text := fmt.Sprintf("--- %s: %s (%.2fs)", strings.ToUpper(action), test, elapsed)
		return event{test, text, action, elapsed}
	}
	for i, e := range events {
		if o.status == notSimulated && e.action == "fail" {
			events[i] = end(e.test, e.elapsed)
		}
	}
	for _, e := range slices.Backward(events) { // subtests before their parents
		if e.action == "run" && e.test != name && open[e.test] {
			events = append(events, end(e.test, 0))
		}
	}
	return append(events, end(name, elapsed))
}

// annotatedEvents is completeEvents, with what the summary says about the test.
func (s *Suite) annotatedEvents(v *verdict) []event {
	events := completeEvents(v)
	note := func(text string) { events = slices.Insert(events, len(events)-1, event{test: v.test.name, text: text}) }
	switch o := v.shown; o.status {
	case failed:
		note("    fails under " + s.describeSeeds(v))
		note("    " + s.command(v.pkg, v.test, o.seed))
	case notSimulated:
		note("    not simulated: " + o.message)
	}
	return events
}
