package harness

import (
	"context"
	"sync"

	"tribune/sim/nemesis"
	"tribune/sim/runs"
)

// attempts tracks the runs of a search for a smaller case.
type attempts struct {
	all     Systems
	search  Search
	finding *Finding
	failure string // the signature of the problem

	mu      sync.Mutex        // guards failing, which parallel runs add to
	failing map[string]Result // by oneLine(case)
}

// fails reports whether a case fails in the same way. A run that ends with an error does not count.
func (a *attempts) fails(ctx context.Context, c Case) (bool, error) {
	r, _, err := a.all.run(ctx, c, runs.Options{Passages: maxHits})
	fails := err == nil && signature(r.Problem) == a.failure
	if fails {
		a.mu.Lock()
		a.failing[oneLine(c)] = r
		a.mu.Unlock()
	}
	return fails, nil
}

// tried counts an attempt. A case that fails becomes the smallest one, and is saved at once.
func (a *attempts) tried(c Case, what string, fails bool) {
	a.finding.Tries++
	if !fails {
		return
	}
	a.mu.Lock()
	a.finding.Smallest = a.failing[oneLine(c)]
	clear(a.failing)
	a.mu.Unlock()
	if a.search.Folder != "" {
		_ = a.finding.write() // shrinkAndSave writes it again, and returns the error
	}
	a.search.Logf("%s: still fails with %s", c.System, what)
}

// anchor replaces the times of the smallest case's faults by triggers, as long as the case still fails.
func (a *attempts) anchor(ctx context.Context, smallest Case) error {
	with := func(faults []nemesis.Fault) Case {
		c := smallest
		c.Faults = faults
		return c
	}
	var last Case
	_, err := nemesis.Anchoring{
		Passages: func(ctx context.Context, faults []nemesis.Fault) ([]nemesis.Hit, bool) {
			if r := a.finding.Smallest; r.Fingerprint != "" { // reuse the result of the last failing case
				return r.hits, true
			}
			r, _, err := a.all.run(ctx, with(faults), runs.Options{Passages: maxHits})
			return r.hits, err == nil
		},
		Fails: func(ctx context.Context, faults []nemesis.Fault) (bool, error) {
			last = with(faults)
			return a.fails(ctx, last)
		},
		Tried: func(what string, fails bool) { a.tried(last, what, fails) },
	}.Anchor(ctx, smallest.Faults)
	return err
}
