// Package interleaving explains why a test fails under a seed.
//
//   - shrink.go: the fewest decisions of the scheduler with which it still fails.
//   - choices.go: the random choices that the failure also depends on.
//   - turns.go, source.go: what the goroutines then do, in the words of the program.
//   - text.go, page.go: the Explanation, for a terminal and for a browser.
package interleaving

import (
	"context"
	"slices"

	"tribune/sim/detrt"
)

// Shrink returns a small script with which a run fails, given one with which it does. It calls fails for candidates,
// and returns its best result if ctx ends.
func Shrink(ctx context.Context, script []detrt.Decision, fails func([]detrt.Decision) bool) []detrt.Decision {
	s := shrinker{best: script, fails: fails}
	delays := slices.DeleteFunc(slices.Clone(script), func(d detrt.Decision) bool { return d.Delay == 0 })
	stops := slices.DeleteFunc(slices.Clone(script), func(d detrt.Decision) bool { return !d.Preempts() })
	for _, fewer := range [][]detrt.Decision{nil, delays, stops} {
		if len(fewer) < len(s.best) {
			s.try(ctx, fewer)
		}
	}
	s.removeChunks(ctx, 16)
	// Alone, a preemption lasts until all other goroutines wait. So one may do the work of several that need each other.
	s.trySingles(ctx, s.best)
	s.removeChunks(ctx, len(s.best))
	s.trySingles(ctx, stops)
	s.dropDelays(ctx)
	return s.best
}

type shrinker struct {
	best  []detrt.Decision
	fails func([]detrt.Decision) bool
}

// try keeps a candidate if it fails.
func (s *shrinker) try(ctx context.Context, candidate []detrt.Decision) bool {
	if ctx.Err() != nil || !s.fails(candidate) {
		return false
	}
	s.best = candidate
	return true
}

// removeChunks is delta debugging (Zeller and Hildebrandt, 2002), until there are more than maxChunks chunks.
func (s *shrinker) removeChunks(ctx context.Context, maxChunks int) {
	for size := (len(s.best) + 1) / 2; size > 0 && len(s.best) <= size*maxChunks; {
		before := len(s.best)
		for end := before; end > 0 && ctx.Err() == nil; end -= size {
			s.try(ctx, slices.Concat(s.best[:max(end-size, 0)], s.best[end:]))
		}
		if size > 1 || len(s.best) == before {
			size /= 2
		}
	}
}

// trySingles tries the last preemptions of a script, each alone.
func (s *shrinker) trySingles(ctx context.Context, script []detrt.Decision) {
	const last = 200
	for _, d := range slices.Backward(script[max(len(script)-last, 0):]) {
		if len(s.best) > 1 && d.Preempts() {
			s.try(ctx, []detrt.Decision{d})
		}
	}
}

// dropDelays turns delays into preemptions.
func (s *shrinker) dropDelays(ctx context.Context) {
	for i, d := range s.best {
		if d.Delay > 0 {
			candidate := slices.Clone(s.best)
			candidate[i].Delay = 0
			s.try(ctx, candidate)
		}
	}
}

// Preemptions counts the preemptions and delays of a script.
func Preemptions(script []detrt.Decision) (n int) {
	for _, d := range script {
		if d.Preempts() {
			n++
		}
	}
	return n
}
