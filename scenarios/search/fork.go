package search

import (
	"context"
	"slices"
	"time"

	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/explore"
	"tribune/sim/nemesis"
)

var _ explore.Forker[spec.Scenario] = Subject{}

// futures are the short futures of a run from one moment on.
type futures struct {
	subject Subject
	parent  spec.Scenario
	moment  explore.Moment
	*runner.Futures
}

// Fork implements explore.Forker.
func (s Subject) Fork(parent spec.Scenario, m explore.Moment) explore.Futures[spec.Scenario] {
	order := runner.Order{Scenario: parent, Seed: parent.Seed, Passages: maxHits}
	return &futures{s, parent, m, runner.NewFutures(s.Binary, order)}
}

// Case implements explore.Futures.
func (f *futures) Case(number uint64) spec.Scenario {
	at := f.moment.At
	c, valid := f.subject.branch(f.parent, at, func(m nemesis.Mix, limit int) spec.Branch {
		return nemesis.ShortFuture(sim.Stream(number, "branch"), at, f.parent.Duration.Duration, f.moment.Node, m, limit)
	})
	if !valid {
		c = f.parent
		c.Branches = nemesis.Reseeded(c.Branches, at, number)
	}
	return c
}

const (
	recoverOneIn = 4                // the share of futures that run to their end
	maxFuture    = 10 * time.Second // length of the fault phase of the others
)

// Run implements explore.Futures. A future that seems to fail is repeated from its start, and to its end.
func (f *futures) Run(ctx context.Context, number uint64, c spec.Scenario) (explore.Outcome, error) {
	if f.subject.Counters {
		return f.subject.Run(ctx, c)
	}
	var cut time.Duration
	if number%recoverOneIn != 0 {
		cut = f.moment.At + maxFuture
	}
	r, err := f.RunUntil(ctx, c, f.moment.At, cut, runner.Listener{})
	if cut > 0 {
		r.Verdicts = slices.DeleteFunc(r.Verdicts, func(v verdict.Verdict) bool { return !refutesSafety(v) })
	}
	if err != nil || len(Signature(r)) > 0 {
		return f.subject.Run(ctx, c)
	}
	return f.subject.outcome(ctx, c, r, nil)
}

// refutesSafety reports whether a verdict is a violation that no continuation of its run could undo.
func refutesSafety(v verdict.Verdict) bool {
	safety := []string{"linearizable", "sequential", "staleness", "transactions", "invariants", "exclusive", "locks"}
	return v.Got == spec.Violated && slices.Contains(safety, v.Check)
}
