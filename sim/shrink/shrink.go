package shrink

import (
	"context"
	"sync"
)

// Candidate is a smaller case to try.
type Candidate[C any] struct {
	Case C
	// What describes the reduction: "clients reduced to 2".
	What string
}

// Options configure the search.
type Options[C any] struct {
	// Candidates lists smaller cases, the largest reduction first.
	Candidates func(C) []Candidate[C]
	// Fails reports whether a case fails in the expected way. It is called from several goroutines
	// at once. An error ends the search, unless an earlier candidate that runs in parallel fails.
	Fails func(context.Context, C) (bool, error)
	// Key returns the same string for equal cases, so that a rejected case is not tried again.
	Key func(C) string
	// Parallel is the number of candidates to try in parallel; 0: one.
	Parallel int
	// Tried is called for each candidate whose result the search uses, in order; it may be nil.
	Tried func(c Candidate[C], fails bool)
}

// Smallest reduces start, which is assumed to fail. If the context ends, it returns the smallest case found so far
// and no error. Given enough time, the result does not depend on Parallel.
func Smallest[C any](ctx context.Context, start C, o Options[C]) (C, error) {
	best := start
	tried := map[string]bool{o.Key(start): true}
	// After a reduction the search continues at the same position in the new list, because the candidates
	// before it would probably be rejected again. At the end of the list it wraps around.
	pos, rejected := 0, 0
	for ctx.Err() == nil {
		all := o.Candidates(best)
		if len(all) == 0 || rejected >= len(all) {
			return best, nil
		}
		pos %= len(all)
		batch, examined := nextBatch(all, pos, len(all)-rejected, max(o.Parallel, 1), tried, o.Key)
		failing, err := firstThatFails(ctx, batch, o)
		if err != nil || ctx.Err() != nil {
			if ctx.Err() != nil {
				err = nil
			}
			return best, err
		}
		last := len(batch) - 1
		if failing >= 0 {
			last = failing
		}
		for _, p := range batch[:last+1] {
			tried[o.Key(p.Case)] = true
			if o.Tried != nil {
				o.Tried(p.Candidate, failing >= 0 && p.pos == batch[failing].pos)
			}
		}
		if failing >= 0 {
			best = batch[failing].Case
			pos = batch[failing].pos
			rejected = 0
			continue
		}
		pos, rejected = pos+examined, rejected+examined
	}
	return best, nil
}

type indexed[C any] struct {
	Candidate[C]
	pos int
}

// nextBatch examines at most limit candidates, starting at index from and wrapping around. It returns up to batchSize
// of them that have not been tried, and the number that it examined.
func nextBatch[C any](all []Candidate[C], from, limit, batchSize int, tried map[string]bool,
	key func(C) string) (batch []indexed[C], examined int) {
	for examined < limit && len(batch) < batchSize {
		pos := (from + examined) % len(all)
		examined++
		if !tried[key(all[pos].Case)] {
			batch = append(batch, indexed[C]{all[pos], pos})
		}
	}
	return batch, examined
}

// firstThatFails tries candidates in parallel and returns the lowest index in batch of one that fails,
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
	var wg sync.WaitGroup
	for i, c := range batch {
		wg.Go(func() {
			if fails[i], errs[i] = o.Fails(contexts[i], c.Case); fails[i] {
				for _, stop := range cancels[i+1:] {
					stop()
				}
			}
		})
	}
	wg.Wait()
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

// Without returns copies of list, each with one chunk removed. The chunk size starts at len(list) and is halved down
// to 1, much as in Zeller and Hildebrandt's ddmin.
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
