package gotest

import (
	"context"
	"slices"

	"tribune/cmd/simctl/internal/testbed"
)

// This file tells the failures of a test from those that only its isolation causes.

// enoughSeeds is the number of seeds under which a test must fail to count as unable to pass. They are the default
// ones, so that the command that repeats one seed reaches the same verdict.
const enoughSeeds = 10

// confirm returns the outcome that counts in place of the failure o. It returns nil if an interruption leaves that
// in doubt.
func (s *Suite) confirm(ctx context.Context, b *batch, v *verdict, o *outcome) *outcome {
	if o.failedAfterwards() {
		return o
	}
	if o.excuse == nil {
		v.diagnosis.Do(func() { v.needs = s.findNeeds(ctx, b, v, o) })
		if v.needs != nil {
			if again := s.run(ctx, v.pkg, s.after(v.needs, v.test), o.seed); ctx.Err() == nil {
				return again
			}
			return nil
		}
		return o
	}
	v.doubt.Do(func() { v.excused = !s.canPass(ctx, v, o, enoughSeeds) })
	if ctx.Err() != nil {
		return nil
	}
	if v.excused {
		o.status, o.message = notSimulated, o.excuse.String()+"; "+o.message
	}
	return o
}

// canPass reports whether a test with a failure has passed, or does so under one of the seeds 1 to n.
func (s *Suite) canPass(ctx context.Context, v *verdict, failure *outcome, n uint64) bool {
	for seed := uint64(1); seed <= n && !v.hasPassed(); seed++ {
		if seed == failure.seed {
			continue
		}
		if o, _ := execute(ctx, v.pkg, v.test, s.spec(v.pkg, v.test, seed)); o.status == passed {
			return true
		}
	}
	return v.hasPassed()
}

// checkExcuse grants or withdraws the excuse of a failure by experiment, unless its message settles the matter.
// A library may swallow the error for a missing file, and zeros in statistics cause no error at all.
func checkExcuse(ctx context.Context, p *pkg, o *outcome) {
	settles := func(l lack) bool { return l.Kind == testbed.OutsideHost || l.namedIn(o.message) }
	if o.revealable == nil || slices.ContainsFunc(o.excuse, settles) {
		return
	}
	o.excuse, o.hindered = nil, nil
	if revealingHelps(ctx, p, o) {
		o.excuse, o.hindered, o.lacked = o.revealable, []string{o.failedIn}, nil
	}
}

// revealingHelps reports whether a failure goes away with testbed.Spec.Reveal, and not just with another seed: reading
// more files also changes the order of goroutines.
func revealingHelps(ctx context.Context, p *pkg, o *outcome) bool {
	try := func(seed uint64, reveal bool) (fails, excused bool) {
		spec := o.spec
		spec.Seed, spec.Reveal, spec.RunOn, spec.Strict = seed, reveal, false, false
		spec.RevealDirs = o.lackedDirs
		again, _ := execute(ctx, p, o.test, spec)
		// The failure of another subtest is left to lookFurther.
		elsewhere := o.failedIn != topLevel(o.failedIn) && finalAction(again.events, o.failedIn) == "pass"
		return again.status == failed && !elsewhere, again.excuse != nil
	}
	helps := func(seed uint64) bool {
		fails, excused := try(seed, true)
		return !fails || excused
	}
	// The real statistics include the allocations of whatever runs while the test is preempted. The plain seed
	// preempts nothing.
	const plainSeed = 1
	if !helps(o.seed) && (o.seed == plainSeed || !helps(plainSeed)) {
		return false
	}
	for _, seed := range []uint64{o.seed + 1, o.seed + 2} {
		if fails, _ := try(seed, false); !fails {
			return false
		}
	}
	return true
}

// findNeeds returns some tests with which a test passes that never passes alone; nil if there are none.
func (s *Suite) findNeeds(ctx context.Context, b *batch, v *verdict, failure *outcome) []test {
	if v.test.with != "" || v.hasPassed() {
		return nil
	}
	passes := func(others []test, seed uint64) bool {
		return s.run(ctx, v.pkg, s.after(others, v.test), seed).status == passed
	}
	// The cheap trials come first: most failures are flakes, or have nothing to do with other tests.
	needs := predecessors(ctx, b, v, failure)
	if len(needs) == 0 || !failure.hangsSlowly() && s.canPass(ctx, v, failure, 2) {
		return nil
	}
	if !passes(needs, 1) || s.canPass(ctx, v, failure, enoughSeeds) {
		return nil
	}
	for size := len(needs) / 2; size > 0; size /= 2 {
		for i := 0; i < len(needs) && size < len(needs); {
			if fewer := slices.Concat(needs[:i], needs[min(i+size, len(needs)):]); passes(fewer, 1) {
				needs = fewer
			} else {
				i += size
			}
		}
	}
	if !passes(needs, 2) && !passes(needs, 3) { // it was luck
		return nil
	}
	return needs
}

// predecessors returns the selected tests that go test would begin before a test continues, except those that are known
// not to pass.
func predecessors(ctx context.Context, b *batch, v *verdict, o *outcome) (tests []test) {
	i := slices.Index(b.verdicts, v)
	for _, earlier := range b.verdicts[:i] {
		select {
		case <-earlier.done: // all its runs have begun, so this cannot deadlock
		case <-ctx.Done():
			return nil
		}
		if earlier.hasPassed() {
			tests = append(tests, earlier.test)
		}
	}
	if slices.ContainsFunc(o.events, func(e event) bool { return e.test == v.test.name && e.action == "pause" }) {
		tests = append(tests, v.pkg.tests[i+1:]...)
	}
	return tests
}

// after returns t in a process with other tests, in the order of the source.
func (s *Suite) after(others []test, t test) test {
	with := ""
	for _, other := range others {
		with = either(with, other.run)
	}
	return t.joined(with, s.o.Skip, "")
}
