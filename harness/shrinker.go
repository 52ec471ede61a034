package harness

import (
	"context"
	"sync"

	"tribune/sim/nemesis"
	"tribune/sim/runs"
)

// shrinker runs the candidates while a case is shrunk, and records the smallest one that fails.
type shrinker struct {
	all           Systems
	search        Search
	finding       *Finding
	wantSignature string // the signature of the problem

	mu      sync.Mutex        // guards failing, which parallel runs add to
	failing map[string]Result // by oneLine(case)
}

// fails reports whether a case fails in the same way. A run that ends with an error does not count.
func (s *shrinker) fails(ctx context.Context, c Case) (bool, error) {
	r, _, err := s.all.run(ctx, c, runs.Options{Passages: maxHits})
	fails := err == nil && signature(r.Problem) == s.wantSignature
	if fails {
		s.mu.Lock()
		s.failing[oneLine(c)] = r
		s.mu.Unlock()
	}
	return fails, nil
}

// recordAttempt counts an attempt. A failing case becomes the smallest one, and is saved if Search.Folder is set.
func (s *shrinker) recordAttempt(c Case, what string, fails bool) {
	s.finding.Tries++
	if !fails {
		return
	}
	s.mu.Lock()
	s.finding.Smallest = s.failing[oneLine(c)]
	clear(s.failing)
	s.mu.Unlock()
	if s.search.Folder != "" {
		_ = s.finding.write() // shrinkAndSave writes it again, and returns the error
	}
	s.search.Logf("%s: still fails with %s", c.System, what)
}

// replaceTimesWithTriggers replaces the times of the smallest case's faults by triggers, where it finds triggers
// with which the case still fails. Repeating faults stay as they are.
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
		Tried: func(what string, fails bool) { s.recordAttempt(last, what, fails) },
	}.Anchor(ctx, smallest.Faults)
	return err
}
