package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/explore"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
	"tribune/sim/runs"
	"tribune/sim/runs/coverage"
)

var _ explore.Brancher[Case] = subject{}

// Branch implements explore.Brancher. If the branched case is invalid, it returns a Fresh case.
func (s subject) Branch(number uint64, parent Case, at time.Duration) Case {
	if s.mustBeFresh(number, parent) {
		return s.Fresh(number)
	}
	c := parent
	c.Branches = nemesis.Before(c.Branches, at)
	limit := hazard.MaxFaults
	if s.bounds.Faults[1] > 0 {
		limit = s.bounds.Faults[1] - len(nemesis.AllFaults(c.Faults, c.Branches))
	}
	b := nemesis.Future(sim.Stream(number, "branch"), at, c.Duration.Duration, s.system.Faults, limit)
	b.Faults = s.system.applicableFaults(s.faults(c).Effective(b.Faults))
	if c.Once > 0 {
		b.Faults = slices.DeleteFunc(b.Faults, hazard.IsClockJump)
	}
	c.Branches = append(c.Branches, b)
	if s.system.validateCase(c) != nil {
		return s.Fresh(number)
	}
	return c
}

// buildWithCoverage rebuilds the test binary with coverage counters in the packages that match the patterns.
// Without patterns it returns "".
func (all Systems) buildWithCoverage(patterns []string) (binary string, err error) {
	if len(patterns) == 0 {
		return "", nil
	}
	binary, err = launch.Build(launch.Options{Package: launch.TestPackage(), Test: true, Programs: all.programs(),
		Cover: patterns})
	if err != nil {
		return "", fmt.Errorf("build with coverage counters for Search.Cover: %w", err)
	}
	return binary, nil
}

// run runs a case of the search, using the binary with coverage counters if one was built.
func (s subject) run(ctx context.Context, c Case) (r Result, err error) {
	c.binary = s.coverBinary
	run := func(ctx context.Context) {
		r, err = s.all.runWithRetry(ctx, c, runs.Options{Passages: maxHits, Blocks: s.coverBinary != ""})
	}
	if s.coverBinary == "" {
		run(ctx)
		return r, err
	}
	cleanupErr := coverage.Discard(ctx, run)
	return r, errors.Join(err, cleanupErr)
}
