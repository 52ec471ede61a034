package gotest

import (
	"cmp"
	"fmt"
	"maps"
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

// fails reports whether the tests fail the command. One that has not run has not passed.
func (t tally) fails() bool { return t[failed] > 0 || t[notSimulated] > 0 }

// verdict collects the outcomes of a test under all seeds.
type verdict struct {
	pkg  *pkg
	test test
	done chan struct{} // closed when the test has run under all seeds

	diagnosis sync.Once // at the first failure; it sets needs
	needs     []test    // the tests without which it fails
	doubt     sync.Once // at the first failure with an excuse; it sets excused
	excused   bool      // it cannot pass without something that the machine lacks

	mu         sync.Mutex
	seeds, ran int      // the numbers of all seeds, and of those with an outcome
	passed     bool     // under some seed
	shown      *outcome // the first of those with the highest status
	failures   []uint64 // seeds, in order
	sightings  []sighting
	hanging    uint64 // the lowest seed under which it hangs slowly; 0: none
	disturbing uint64 // the lowest seed whose outcome disturbs; 0: none
}

func newVerdict(p *pkg, t test, seeds int) *verdict {
	return &verdict{pkg: p, test: t, done: make(chan struct{}), seeds: seeds}
}

// add records an outcome, and reports whether it is the first failure.
func (v *verdict) add(o *outcome) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.passed = v.passed || o.status == passed
	v.shown = worse(v.shown, o)
	v.sight(o)
	if o.disturbs && o.status == passed {
		v.disturbing = min(cmp.Or(v.disturbing, o.seed), o.seed)
	}
	if o.status != failed {
		return false
	}
	if o.hangsSlowly() {
		v.hanging = min(cmp.Or(v.hanging, o.seed), o.seed)
	}
	i, _ := slices.BinarySearch(v.failures, o.seed)
	v.failures = slices.Insert(v.failures, i, o.seed)
	return len(v.failures) == 1
}

// countSeed notes that the test has run under another seed.
func (v *verdict) countSeed() {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.ran++; v.ran == v.seeds {
		close(v.done)
	}
}

// dropsSeed reports whether a seed need not run, because an earlier one has taken long to hang.
func (v *verdict) dropsSeed(seed uint64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.hanging == 0 || seed < v.hanging {
		return false
	}
	v.seeds--
	if v.ran == v.seeds {
		close(v.done)
	}
	return true
}

func (v *verdict) hasPassed() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.passed
}

// worse returns the outcome with the higher status, or else with the lower seed. Only a may be nil.
func worse(a, b *outcome) *outcome {
	if a == nil || b.status > a.status || b.status == a.status && b.seed < a.seed {
		return b
	}
	return a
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
	for i, e := range events {
		if o.status == notSimulated && e.action == "fail" {
			events[i] = resultEvent(e.test, action, e.elapsed)
		}
	}
	for _, e := range slices.Backward(events) { // subtests before their parents
		if e.action == "run" && e.test != name && open[e.test] {
			events = append(events, resultEvent(e.test, action, 0))
		}
	}
	return append(events, resultEvent(name, action, elapsed))
}

func resultEvent(test, action string, elapsed float64) event {
	text := fmt.Sprintf("--- %s: %s (%.2fs)", strings.ToUpper(action), test, elapsed)
	return event{test, text, action, elapsed}
}

// annotatedEvents is completeEvents, with what the summary says about the test.
func (s *Suite) annotatedEvents(v *verdict) []event {
	events := completeEvents(v)
	note := func(text string) { events = slices.Insert(events, len(events)-1, event{test: v.test.name, text: text}) }
	switch o := v.shown; {
	case o.whyReal != "":
		note("    ran with go test on the real machine; not simulated: " + o.whyReal)
	case o.status == failed:
		note("    fails under " + s.describeSeeds(v))
		note("    " + s.command(v.pkg, o.test, o.seed))
	case o.status == notSimulated:
		note("    not simulated: " + o.message)
	}
	for _, found := range v.sightings {
		for line := range strings.SplitSeq(fmt.Sprintf("seed %d, %s%v", found.seed, afterTheTest, found.Finding), "\n") {
			note("    " + line)
		}
	}
	for _, text := range v.notes() {
		note("    " + text)
	}
	return events
}

// notes returns the circumstances of a verdict that its message does not tell.
func (v *verdict) notes() (notes []string) {
	o := v.shown
	if len(v.needs) > 0 {
		var names []string
		for _, t := range v.needs {
			names = append(names, t.name)
		}
		notes = append(notes, "fails alone, so it ran with "+listNames(names))
	} else if o.test.with != v.test.with {
		notes = append(notes, "passed alone, and failed in one process with the other tests")
	}
	if v.hanging != 0 {
		notes = append(notes, "no further seeds began, since this failure takes long")
	}
	if o.lacked != nil {
		notes = append(notes, "perhaps it "+o.lacked.String()+", which is not simulated; then leave it out with -skip")
	}
	if omitted := slices.Sorted(maps.Keys(o.spec.Omitted)); len(omitted) > 0 {
		notes = append(notes, "ran without "+listNames(omitted)+", which cannot be simulated")
	}
	return notes
}
