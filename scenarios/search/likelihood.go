package search

import (
	"context"
	"time"

	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
	"tribune/sim/likelihood"
	"tribune/sim/nemesis"
)

// Likelihood estimates, for several moments of a failing run, the probability that a future from that moment fails
// in the same way. It overwrites o.End and o.Fails. binary is the executable for the runs, or "" for the current one.
// If the run does not fail, the error is ErrPasses.
func Likelihood(ctx context.Context, binary string, s spec.Scenario, seed uint64,
	o likelihood.Options) (likelihood.Curve, error) {
	s.Seed = seed
	var lastProgress time.Duration // known even if the run crashes
	r, err := runner.Run(ctx, binary, runner.Order{Scenario: s, Seed: seed}, launch.Perturb{}, runner.Listener{
		Progress: func(p runner.Progress) { lastProgress = p.At },
	})
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	signature, err := signatureOf(r, err)
	if err != nil {
		return nil, err
	}
	if len(signature) == 0 {
		return nil, ErrPasses
	}
	o.End = firstFinding(r, lastProgress) + time.Second
	futures := runner.NewFutures(binary, runner.Order{Scenario: s, Seed: seed})
	defer futures.Close()
	o.Fails = func(ctx context.Context, at time.Duration, seed uint64) (bool, error) {
		future := s
		future.Branches = nemesis.Reseeded(s.Branches, at, seed)
		return failsWith(ctx, signature, func(ctx context.Context, l runner.Listener) (verdict.Result, error) {
			return futures.Run(ctx, future, at, l)
		})
	}
	return likelihood.Estimate(ctx, o)
}

// firstFinding returns the time of the first anomaly or violation of a failed check, or limit if that is earlier.
func firstFinding(r verdict.Result, limit time.Duration) time.Duration {
	for _, v := range r.Verdicts {
		if v.OK {
			continue
		}
		for _, a := range v.Anomalies {
			limit = min(limit, a.At)
		}
		if v.Check == "invariants" {
			for _, violation := range r.Violations {
				limit = min(limit, violation.At)
			}
		}
	}
	return limit
}
