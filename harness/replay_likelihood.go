package harness

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"time"

	status "tribune/internal/progress"
	"tribune/sim/likelihood"
	"tribune/sim/nemesis"
	"tribune/sim/runs"
)

// likelihood estimates, for several moments of a run, the probability that a future from that moment fails in the
// same way. It shows its progress on standard error.
func (all Systems) likelihood(ctx context.Context, r Result, futures int) (likelihood.Curve, error) {
	end := r.Virtual
	for _, f := range r.pageVerdict().Findings {
		if f.At > 0 {
			end = min(end, time.Duration(f.At)+time.Second)
		}
	}
	copies, err := all.copies(r.Case, runs.Options{})
	if err != nil {
		return nil, err
	}
	defer copies.Close()
	line, begin, done := status.New(os.Stderr), time.Now(), 0
	defer line.Clear()
	return likelihood.Estimate(ctx, likelihood.Options{
		End: end, Futures: futures, Parallel: runtime.GOMAXPROCS(0),
		Fails: func(ctx context.Context, at time.Duration, seed uint64) (bool, error) {
			copies.Keep(ctx, at)
			c := r.Case
			c.copies, c.shared = copies, at
			c.Branches = nemesis.Reseeded(c.Branches, at, seed)
			future, _, err := all.run(ctx, c, runs.Options{})
			return future.reported.Kind == r.reported.Kind, err
		},
		Tried: func(time.Duration) {
			done++
			line.Show(func() string {
				limit := futures * likelihood.MaxMoments
				return fmt.Sprintf("%d of at most %d futures; %s", done, limit, status.Left(time.Since(begin), done, limit))
			})
		},
	})
}
