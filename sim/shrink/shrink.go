// Package shrink reduces a failing case as long as it still fails.
//
// The content of a case is opaque to it. A function lists smaller cases, the largest reduction first. The
// first one that fails replaces the case, and the search continues from there until none of the
// list fails. The result is then minimal with respect to the list (Zeller, Hildebrandt: Simplifying
// and Isolating Failure-Inducing Input, TSE 2002; MacIver, Donaldson: Test-Case Reduction via
// Test-Case Generation, ECOOP 2020, which describes these passes over one list of reductions).
package shrink

import (
	"context"
	"sync"
)

// Candidate is a smaller case to try.
type Candidate[C any] struct {
	Case C
	// What describes the reduction: "without the partition at 12 s".
	What string
}

// Options configure the search.
type Options[C any] struct {
	// Candidates lists smaller cases, the largest reduction first.
	Candidates func(C) []Candidate[C]
	// Fails reports whether a case fails in the expected way. It is called from several goroutines
	// at once. An error ends the search.
	Fails func(context.Context, C) (bool, error)
	// Key is equal for equal cases, so that none is tried twice.
	Key func(C) string
	// Parallel is the number of candidates to try in parallel; 0: one.
	Parallel int
	// Tried is called for every candidate that influenced the search, in order; it may be nil.
	Tried func(c Candidate[C], fails bool)
}

// Smallest returns the smallest case found before the context ends, which is not an error. It
// assumes that start fails. Given enough time, the result does not depend on Parallel.
func Smallest[C any](ctx context.Context, start C, o Options[C]) (C, error) {
	best := start
	tried := map[string]bool{o.Key(start): true}
	// After a success the search continues at the same position in the list: earlier candidates have
	// mostly failed to help. At the end of the list it wraps around.
	at, rejected := 0, 0
	for ctx.Err() == nil {
		all := o.Candidates(best)
		if len(all) == 0 || rejected >= len(all) {
			return best, nil
		}
		at %= len(all)
		batch, examined := nextBatch(all, at, len(all)-rejected, max(o.Parallel, 1), tried, o.Key)
		taken, err := firstThatFails(ctx, batch, o)
		if err != nil || ctx.Err() != nil {
			if ctx.Err() != nil {
				err = nil
			}
			return best, err
		}
		last := len(batch) - 1
		if taken >= 0 {
			last = taken
		}
		for _, p := range batch[:last+1] {
			tried[o.Key(p.Case)] = true
			if o.Tried != nil {
				o.Tried(p.Candidate, taken >= 0 && p.at == batch[taken].at)
			}
		}
		if taken >= 0 {
			best = batch[taken].Case
			at = batch[taken].at
			rejected = 0
			continue
		}
		at, rejected = at+examined, rejected+examined
	}
	return best, nil
}

type indexed[C any] struct {
	Candidate[C]
	at int
}

// nextBatch examines at most limit candidates, starting at index from and wrapping around. It returns up to maximum
// of them that have not been tried, and the number that it examined.
func nextBatch[C any](all []Candidate[C], from, limit, maximum int, tried map[string]bool,
	key func(C) string) (batch []indexed[C], examined int) {
	for examined < limit && len(batch) < maximum {
		at := (from + examined) % len(all)
		examined++
		if !tried[key(all[at].Case)] {
			batch = append(batch, indexed[C]{all[at], at})
		}
	}
	return batch, examined
}

// firstThatFails tries candidates in parallel and returns the first one in their order that fails,
// or -1.
func firstThatFails[C any](ctx context.Context, batch []indexed[C], o Options[C]) (int, error) {
	// A failing candidate makes all later ones superfluous.
	cancels := make([]context.CancelFunc, len(batch))
	contexts := make([]context.Context, len(batch))
	for i := range batch {
		contexts[i], cancels[i] = context.WithCancel(ctx)
		defer cancels[i]()
	}
	fails := make([]bool, len(batch))
	errs := make([]error, len(batch))
	var wait sync.WaitGroup
	for i, c := range batch {
		wait.Go(func() {
			if fails[i], errs[i] = o.Fails(contexts[i], c.Case); fails[i] {
				for _, stop := range cancels[i+1:] {
					stop()
				}
			}
		})
	}
	wait.Wait()
	for i := range batch {
		if errs[i] != nil {
			return -1, errs[i]
		}
		if fails[i] {
			return i, nil
		}
	}
	return -1, nil
}

// Without returns the list without each of its parts: the whole list, halves, quarters, down to
// single elements, in the order of Zeller and Hildebrandt's ddmin.
func Without[E any](list []E) [][]E {
	var all [][]E
	for size := len(list); size > 0; size /= 2 {
		for from := 0; from < len(list); from += size {
			to := min(from+size, len(list))
			rest := make([]E, 0, len(list)-(to-from))
			rest = append(append(rest, list[:from]...), list[to:]...)
			all = append(all, rest)
		}
	}
	return all
}
