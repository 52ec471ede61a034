package explore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"tribune/internal/quantile"
	"tribune/internal/text"
)

// Cost is what one search needed to find a failure, or to reach its limit.
type Cost struct {
	Cases int
	Time  time.Duration // processor time
	Found bool
}

// Measure returns the cost of a search. It counts the processor time of this process and of the children that it has
// waited for, so nothing else may run in them meanwhile.
func Measure(search func() (cases int, found bool, err error)) (Cost, error) {
	begin := processorTime()
	cases, found, err := search()
	return Cost{cases, processorTime() - begin, found}, err
}

// WithinProcessorTime returns a context that ends once the processor time that Measure counts has grown by limit.
// The caller must call stop.
func WithinProcessorTime(ctx context.Context, limit time.Duration) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	end := processorTime() + limit
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer cancel()
		for tick := time.Tick(100 * time.Millisecond); processorTime() < end; {
			select {
			case <-tick:
			case <-ctx.Done():
				return
			}
		}
	})
	return ctx, func() { cancel(); watcher.Wait() }
}

func processorTime() (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		_ = syscall.Getrusage(who, &usage) // fails only for invalid arguments
		total += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return total
}

// String describes the cost: "3.1 s, 40 cases", or "more than 3.1 s, 40 cases" if nothing was found.
func (c Cost) String() string {
	cost := fmt.Sprintf("%.1f s, %s", c.Time.Seconds(), text.Count(c.Cases, "case"))
	if !c.Found {
		return "more than " + cost
	}
	return cost
}

// Costs are the costs of one kind of search, repeated with different first cases.
type Costs []Cost

// Median returns the cost with the median time, or the mean of the two middle costs if the count is even. A search that
// found nothing counts as longer than all that found a failure. Costs must not be empty.
func (all Costs) Median() Cost {
	sorted := slices.SortedFunc(slices.Values(all), func(a, b Cost) int {
		switch {
		case a.Found == b.Found:
			return cmp.Compare(a.Time, b.Time)
		case a.Found:
			return -1
		}
		return 1
	})
	i, j := quantile.Middle(len(sorted))
	low, high := sorted[i], sorted[j]
	return Cost{Cases: (low.Cases + high.Cases) / 2, Time: (low.Time + high.Time) / 2, Found: high.Found}
}

// String summarizes the costs, of which there must be at least one.
func (all Costs) String() string {
	var total time.Duration
	found := 0
	for _, c := range all {
		total += c.Time
		if c.Found {
			found++
		}
	}
	return fmt.Sprintf("found in %d of %d searches, %.1f s in total; median: %v", found, len(all), total.Seconds(),
		all.Median())
}
