package harness

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"tribune/sim/nemesis"
	"tribune/sim/runs"
	"tribune/sim/shrink"
)

// shrinker runs the candidates while a case is shrunk, and records the smallest one that fails.
type shrinker struct {
	all      Systems
	system   System
	search   Search
	finding  *Finding
	wantKind string          // see Problem.Kind
	passing  map[string]bool // the candidates that did not fail, by oneLine(case)

	mu      sync.Mutex        // guards failing, which parallel runs add to
	failing map[string]Result // by oneLine(case)
}

// A stage of shrinking tries its own reductions and those of the earlier stages, until none is left. The later
// stages multiply the faults and the candidates, so they should begin with as few faults as possible.
type stage int

const (
	removeFaults  stage = iota
	simplifyRun         // a shorter run with fewer clients, and one fault for each injection of a periodic one
	simplifyFault       // narrower, shorter and earlier faults
)

// shrink looks for smaller cases that fail in the same way, and then replaces the faults' fixed times with
// triggers where it can.
func (all Systems) shrink(ctx context.Context, s System, o Search, f *Finding) error {
	if o.Shrink < 0 {
		return nil
	}
	timeoutCtx, cancel := context.WithTimeout(ctx, o.Shrink)
	defer cancel()
	shrinkCtx, stop := nemesis.WithoutAnchoring(timeoutCtx)
	defer stop()
	// shrinker avoids sync.Map: this package is compiled without the race detector (see sim/launch), and the
	// linker would use its uninstrumented instances of generic code throughout the program.
	sh := &shrinker{all: all, system: s, search: o, finding: f, wantKind: f.Kind, failing: map[string]Result{},
		passing: map[string]bool{}}
	c := sh.withoutBursts(shrinkCtx, f.Found)
	smallest, err := sh.reduce(shrinkCtx, sh.prepare(shrinkCtx, c))
	stopped := shrinkCtx.Err() != nil // checked now, since its deadline does not apply to the next step
	if err == nil {
		err = sh.replaceTimesWithTriggers(timeoutCtx, smallest)
	}
	f.Stopped = stopped || timeoutCtx.Err() != nil
	return err
}

// withoutBursts returns c without its bursts if it then still fails, and otherwise c. That changes all the timing, so it tries
// a run of the usual length with several seeds, and does so before the faults are narrowed to the moments of one run.
func (s *shrinker) withoutBursts(ctx context.Context, c Case) Case {
	const seeds = 4
	if !c.hasBursts() {
		return c
	}
	for _, seed := range shrink.Seeds(c.Seed, seeds) {
		plain := c
		plain.Seed, plain.Bursts = seed, 0
		plain.Duration.Duration = s.system.Duration
		fails, _ := s.fails(ctx, plain) // it returns no error
		s.recordAttempt(plain, fmt.Sprint("no bursts, with seed ", seed), fails)
		if fails {
			return plain
		}
	}
	return c
}

// reduce returns the smallest case that it finds, starting from c.
func (s *shrinker) reduce(ctx context.Context, c Case) (_ Case, err error) {
	for stage := removeFaults; stage <= simplifyFault && err == nil; stage++ {
		passing := maps.Clone(s.passing) // the list of a case must not change during a search
		c, err = shrink.Smallest(ctx, c, shrink.Options[Case]{
			Candidates: func(c Case) []shrink.Candidate[Case] {
				return slices.DeleteFunc(smallerCases(s.system, c, stage), func(x shrink.Candidate[Case]) bool {
					return passing[oneLine(x.Case)]
				})
			},
			Fails:    s.fails,
			Key:      oneLine,
			Parallel: s.search.Parallel,
			Tried:    func(c shrink.Candidate[Case], fails bool) { s.recordAttempt(c.Case, c.What, fails) },
		})
	}
	return c, err
}

// smallerCases lists the reductions of c to try next.
func smallerCases(s System, c Case, stage stage) []shrink.Candidate[Case] {
	l := shrink.List[Case]{From: c, Seed: func(c *Case) *uint64 { return &c.Seed }}
	addFaults := func(all []shrink.Candidate[[]nemesis.Fault]) {
		for _, f := range all {
			l.Add(f.What, func(c *Case) { c.Faults = f.Case })
		}
	}
	// Even a fault that does no harm changes the timing of all that follows it. If the failure depends on timing, its
	// seed may need that fault, while another seed does not.
	seeds := shrink.Seeds(c.Seed, 4)
	if len(c.Branches) > 0 {
		// Try several seeds without branches: a case with branches is hard to shrink, because most other
		// reductions change the run before the branches begin.
		l.Seeds = 5
		l.Add("no branches", func(reduced *Case) {
			reduced.Faults = nemesis.Unbranched(c.injections(s), c.end())
			reduced.Duration.Duration = c.end()
			reduced.Branches = nil
		})
		l.Seeds, seeds = 1, seeds[:1]
		l.Valid = func(c *Case) bool { return s.validateCase(*c) == nil }
	}
	for _, b := range nemesis.SmallerBranches(c.Branches, c.Duration.Duration) {
		l.Add(b.What, func(c *Case) { c.Branches = b.Case })
	}
	addSmallerLoads(&l, s, stage)
	if stage == simplifyFault || c.hasCostlyLoad() { // the attempts of a costly case are few, and its failure is seldom luck
		seeds = seeds[:1]
	}
	if stage >= simplifyRun {
		const minDuration = 2 * time.Second // shortest fault phase to try
		l.Shorter(minDuration, func(c *Case) *time.Duration { return &c.Duration.Duration })
	}
	for _, seed := range seeds {
		for _, rest := range shrink.Without(c.Faults) {
			what := fmt.Sprintf("%d of %d faults", len(rest), len(c.Faults))
			if seed != c.Seed {
				what += fmt.Sprint(", with seed ", seed)
			}
			l.Add(what, func(c *Case) { c.Faults, c.Seed = rest, seed })
		}
	}
	if stage >= simplifyRun {
		l.Defaults(Case{}, []shrink.Part[Case]{
			{What: "the default network", Of: func(c *Case) any { return &c.Network }},
			{What: "the default disks", Of: func(c *Case) any { return &c.Sync }},
			{What: "the default time of writes", Of: func(c *Case) any { return &c.Write }},
			{What: "no stalls", Of: func(c *Case) any { return &c.Stall }},
			{What: "no time for computation", Of: func(c *Case) any { return &c.Compute }},
			{What: "nodes that start at once", Of: func(c *Case) any { return &c.Stagger }},
			{What: "no clock skew", Of: func(c *Case) any { return &c.Skew }},
			{What: "the default schedule", Of: func(c *Case) any { return &c.Schedule }},
			{What: "whole segments", Of: func(c *Case) any { return &c.Split }},
			{What: "no slow consumers", Of: func(c *Case) any { return &c.SlowConsumers }},
			{What: "no bursts", Of: func(c *Case) any { return &c.Bursts }},
			{What: "the default operation rate", Of: func(c *Case) any { return &c.Every }},
		})
		l.Halves("clients", 1, func(c *Case) *int { return &c.Clients })
		addFaults(s.topology().Fewer(c.Faults, c.Seed, c.Duration.Duration))
	}
	if stage >= simplifyFault {
		addFaults(s.topology().Smaller(c.Faults, c.Seed, c.Duration.Duration))
	}
	return l.All
}

// fails reports whether a case fails in the same way. A run that ends with an error does not count. Nor does one that may
// only lack time: it would go on failing without the faults that the bug needs.
func (s *shrinker) fails(ctx context.Context, c Case) (bool, error) {
	r, _, err := s.all.run(ctx, c, runs.Options{Passages: maxHits})
	fails := err == nil && r.reported.Kind == s.wantKind && !r.mayLackTime(s.system)
	if fails {
		s.mu.Lock()
		s.failing[oneLine(c)] = r
		s.mu.Unlock()
	}
	return fails, nil
}

// recordAttempt counts an attempt. A failing case becomes the smallest one, and replaces a saved one.
func (s *shrinker) recordAttempt(c Case, what string, fails bool) {
	s.finding.Tries++
	if !fails {
		s.passing[oneLine(c)] = true
		return
	}
	s.mu.Lock()
	s.finding.Smallest = s.failing[oneLine(c)]
	clear(s.failing)
	s.mu.Unlock()
	if s.finding.isSaved {
		_ = s.finding.write() // shrinkAndSave writes it again, and returns the error
	}
	s.search.Logf("%s: still fails with %s", c.System, what)
}

// replaceTimesWithTriggers replaces the times of the smallest case's faults by triggers, where it finds triggers
// with which the case still fails, and does so with more other seeds. Repeating faults stay as they are.
func (s *shrinker) replaceTimesWithTriggers(ctx context.Context, smallest Case) error {
	withFaults := func(faults []nemesis.Fault) Case {
		c := smallest
		c.Faults = faults
		return c
	}
	var last Case
	_, err := nemesis.Anchoring{
		Passages: func(ctx context.Context, faults []nemesis.Fault) ([]nemesis.Hit, bool) {
			if r := s.finding.Smallest; r.Fingerprint != "" { // reuse the result of the last failing case
				return r.hits, true
			}
			r, _, err := s.all.run(ctx, withFaults(faults), runs.Options{Passages: maxHits})
			return r.hits, err == nil
		},
		Fails: func(ctx context.Context, faults []nemesis.Fault) (bool, error) {
			last = withFaults(faults)
			return s.fails(ctx, last)
		},
		FailsWithOtherSeed: func(ctx context.Context, faults []nemesis.Fault, nth int) (bool, error) {
			other := withFaults(faults)
			other.Seed += uint64(nth)
			r, _, err := s.all.run(ctx, other, runs.Options{})
			return err == nil && r.reported.Kind == s.wantKind, nil
		},
		Tried: func(what string, fails bool) { s.recordAttempt(last, what, fails) },
	}.Anchor(ctx, smallest.Faults)
	return err
}
