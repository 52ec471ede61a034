package likelihood

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/linearizability/spread"
)

// MaxMoments is the maximum number of moments in a Curve.
const MaxMoments = 16

// DefaultFutures is a default for Options.Futures that is large enough to show a clear rise.
const DefaultFutures = 12

const (
	evenMoments = 6                // number of evenly spaced moments; each further one bisects an interval
	resolution  = time.Millisecond // the first moment, and the shortest interval
)

// Options configure an estimate.
type Options struct {
	// End is a time by which the run has failed. The last moment is End in whole milliseconds, but at least 12 ms.
	End time.Duration
	// Futures is the number of runs from each moment.
	Futures int
	// Parallel is the number of parallel runs; 0 means 1.
	Parallel int
	// Fails repeats the run and switches at time at to random numbers derived from seed, which is nonzero. It
	// reports whether that run fails in the same way. It is called from several goroutines at once.
	Fails func(ctx context.Context, at time.Duration, seed uint64) (bool, error)
	// Tried is called after each future, by one goroutine at a time. It may be nil.
	Tried func(at time.Duration)
}

// A Point has the results of the futures from one moment.
type Point struct {
	At           time.Duration
	Failed, Runs int
}

// FailureRate returns the fraction of the futures that failed.
func (p Point) FailureRate() float64 { return float64(p.Failed) / float64(p.Runs) }

// Interval returns the 95 % confidence interval for the probability of the failure.
func (p Point) Interval() (low, high float64) { return spread.Wilson(p.Failed, p.Runs) }

// A Curve is a list of points, sorted by time.
type Curve []Point

// Estimate measures a curve at evenly spaced moments and, if it rises significantly, adds points where it rises. The
// result does not depend on Parallel. On an error, such as a canceled context, it also returns the points that are
// complete.
func Estimate(ctx context.Context, o Options) (Curve, error) {
	if o.Futures < 1 {
		return nil, fmt.Errorf("estimate a likelihood: %d futures per moment, want at least 1", o.Futures)
	}
	var c Curve
	for len(c) < MaxMoments {
		i, at, ok := c.next(max(o.End, 2*evenMoments*resolution))
		if !ok {
			break
		}
		p, err := measure(ctx, o, at)
		if err != nil {
			return c, err
		}
		c = slices.Insert(c, i, p)
	}
	return c, nil
}

// next returns the next moment to measure and its index in the curve, if there is one.
func (c Curve) next(end time.Duration) (i int, at time.Duration, ok bool) {
	if n := len(c); n < evenMoments {
		return n, max((end * time.Duration(n) / (evenMoments - 1)).Truncate(resolution), resolution), true
	}
	if _, _, rises := c.Rise(); !rises { // further points would follow noise
		return 0, 0, false
	}
	// Bisect the time interval with the largest rise, weighted by the logarithm of its width so that other rises
	// get points too.
	best := 0.0
	for j := 1; j < len(c); j++ {
		width := c[j].At - c[j-1].At
		score := (c[j].FailureRate() - c[j-1].FailureRate()) * math.Log2(float64(width/resolution))
		if score > best {
			best, i, at = score, j, (c[j-1].At + width/2).Truncate(resolution)
		}
	}
	return i, at, best > 0
}

func measure(ctx context.Context, o Options, at time.Duration) (Point, error) {
	var mu sync.Mutex // guards p, and the calls of Tried
	p := Point{At: at, Runs: o.Futures}
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(max(o.Parallel, 1))
	for i := 0; i < o.Futures && groupCtx.Err() == nil; i++ {
		group.Go(func() error {
			fails, err := o.Fails(groupCtx, at, uint64(i+1))
			mu.Lock()
			defer mu.Unlock()
			if fails {
				p.Failed++
			}
			if o.Tried != nil {
				o.Tried(at)
			}
			return err
		})
	}
	err := group.Wait()
	if ctx.Err() != nil { // the results of interrupted runs mean nothing
		return Point{}, ctx.Err()
	}
	if err != nil {
		return Point{}, fmt.Errorf("branch at %v: %w", at, err)
	}
	return p, nil
}

// Rise returns the two points between which the run went wrong. It considers the pairs of points between which the
// failure rate rises significantly, meaning that their confidence intervals do not overlap. Of those with at
// least half of the largest such rise, it returns the pair that is closest in time. ok is false if no rise is
// significant.
func (c Curve) Rise() (from, to Point, ok bool) {
	rise := func(a, b Point) float64 {
		_, high := a.Interval()
		if low, _ := b.Interval(); low <= high {
			return 0
		}
		return b.FailureRate() - a.FailureRate()
	}
	largest := 0.0
	for i, a := range c {
		for _, b := range c[i+1:] {
			largest = max(largest, rise(a, b))
		}
	}
	for i, a := range c {
		for _, b := range c[i+1:] {
			if r := rise(a, b); r > 0 && r >= largest/2 && (!ok || b.At-a.At < to.At-from.At) {
				from, to, ok = a, b, true
			}
		}
	}
	return from, to, ok
}

// likelyThreshold is the probability from which a failure counts as likely. Summary compares it with the lower
// confidence bound of the first point.
const likelyThreshold = 0.25

// Summary describes the curve in one sentence.
func (c Curve) Summary() string {
	if from, to, ok := c.Rise(); ok {
		return fmt.Sprintf("The run went wrong between %.3f s and %.3f s: %d of %d futures fail before, %d of %d after.",
			from.At.Seconds(), to.At.Seconds(), from.Failed, from.Runs, to.Failed, to.Runs)
	}
	if len(c) > 0 {
		if low, _ := c[0].Interval(); low >= likelyThreshold {
			return fmt.Sprintf("The failure was likely from the start: %d of %d futures fail.", c[0].Failed, c[0].Runs)
		}
	}
	return "No rise is significant; more futures per moment narrow the confidence intervals."
}

// Table returns a line for each point, with a bar for its failure rate.
func (c Curve) Table() string {
	const width = 20
	var b strings.Builder
	for _, p := range c {
		low, high := p.Interval()
		bar := strings.Repeat("#", int(math.Round(width*p.FailureRate())))
		fmt.Fprintf(&b, "  %9.3fs  |%-*s|  %3d of %d fail  (%.0f to %.0f %%)\n", p.At.Seconds(), width, bar, p.Failed, p.Runs,
			100*low, 100*high)
	}
	return b.String()
}
