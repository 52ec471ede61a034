package commands

import (
	"context"
	"fmt"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/progress"
	"tribune/scenarios/report"
	"tribune/scenarios/search"
	"tribune/sim/likelihood"
)

// maxFutures limits -likelihood.
const maxFutures = 10_000

// checkLikelihood checks the option -likelihood.
func (o runOptions) checkLikelihood() error {
	switch {
	case o.futures < 0 || o.futures > maxFutures:
		return fmt.Errorf("%w: -likelihood %d: give a number of futures from 1 to %d, such as %d", cmdline.ErrInput, o.futures,
			maxFutures, likelihood.DefaultFutures)
	case o.futures > 0 && (o.verbose || o.cover != ""):
		return fmt.Errorf("%w: -likelihood cannot be combined with -v or -cover", cmdline.ErrInput)
	}
	return nil
}

// likelihood estimates and prints how likely the failure of a run was over time. After an interruption or an error
// it returns the points so far, for the report.
func (o runOptions) likelihood(ctx context.Context, run report.Run) likelihood.Curve {
	o.printRow("  likelihood   ",
		fmt.Sprintf("%d futures from each of up to %d moments", o.futures, likelihood.MaxMoments))
	line, begin, done := progress.New(o.Err), time.Now(), 0
	curve, err := search.Likelihood(ctx, o.binary, run.Scenario, run.Seed, likelihood.Options{
		Futures: o.futures, Parallel: o.parallel,
		Tried: func(at time.Duration) {
			done++
			line.Show(func() string {
				total := o.futures * likelihood.MaxMoments
				return fmt.Sprintf("  %d of at most %d futures, now from %v; %s", done, total, at,
					progress.Left(time.Since(begin), done, total))
			})
		},
	})
	line.Clear()
	o.print(curve.Table())
	if err != nil {
		o.printf("  the estimate ended early: %v\n", err)
	}
	if len(curve) > 0 {
		o.printf("  %s\n", curve.Summary())
	}
	return curve
}

// suggestLikelihood prints a hint about -likelihood, which estimates when a failed run went wrong.
func (o runOptions) suggestLikelihood() {
	const futures = likelihood.DefaultFutures
	o.printf("  likelihood   -likelihood %d shows when the run went wrong, using up to %d futures\n", futures,
		futures*likelihood.MaxMoments)
}
