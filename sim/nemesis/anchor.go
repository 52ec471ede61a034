package nemesis

import (
	"context"
	"fmt"
	"slices"
	"time"
)

const (
	// maxAnchorDelay limits how long a hit may precede a fault and still be tried as its trigger.
	maxAnchorDelay = 3 * time.Second
	// maxAnchors is the maximum number of hits that are tried for a fault.
	maxAnchors = 6
	// otherSeeds is the number of seeds with which a trigger is compared with the time that it would replace.
	otherSeeds = 8
)

// Anchoring replaces the times of a failing run's faults by triggers, as long as the run still fails in the same
// way. Such a case is more likely to survive changes of the program that shift all events by some milliseconds.
type Anchoring struct {
	// Passages returns the trigger hits of a run with these faults, and reports whether the run had a result.
	Passages func(context.Context, []Fault) ([]Hit, bool)
	// Fails reports whether the run still fails with these faults. It must report false for invalid faults.
	Fails func(context.Context, []Fault) (bool, error)
	// FailsWithOtherSeed is like Fails, with the nth of the seeds other than the run's own, counting from 1. If it is not
	// nil, a trigger must fail with more of these seeds than the time does: a trigger such as the 23rd connection of
	// one node may mean nothing in another run.
	FailsWithOtherSeed func(ctx context.Context, faults []Fault, nth int) (bool, error)
	// Tried is called for each variant of a fault that was tried, with whether it is kept; it may be nil.
	Tried func(what string, fails bool)
}

// Anchor returns the faults, with triggers in place of times where it finds one; repeating faults stay as they are.
// It stops early if the context ends, or if Passages reports false.
func (a Anchoring) Anchor(ctx context.Context, faults []Fault) ([]Fault, error) {
	const unknown = -1
	passes := unknown // the other seeds with which faults does not fail
	for i := range faults {
		if faults[i].On != "" || faults[i].Every.Duration > 0 {
			continue
		}
		if passes == unknown && a.FailsWithOtherSeed != nil {
			var err error
			if passes, err = a.countPasses(ctx, faults, otherSeeds); err != nil {
				return faults, err
			}
		}
		if passes == 0 { // no trigger can do better
			return faults, nil
		}
		hits, ok := a.Passages(ctx, faults)
		if !ok {
			return faults, nil
		}
		for _, f := range triggeredVariants(faults[i], hits) {
			if ctx.Err() != nil {
				return faults, nil
			}
			candidate := slices.Clone(faults)
			candidate[i] = f
			better, candidatePasses, err := a.improves(ctx, candidate, passes)
			if err != nil {
				return faults, err
			}
			if a.Tried != nil {
				a.Tried(fmt.Sprintf("%s %v after %s of %s", f.Kind, f.After, f.On, f.Of), better)
			}
			if better {
				faults = candidate
				passes = candidatePasses
				break
			}
		}
	}
	return faults, nil
}

// improves reports whether a candidate fails with the run's own seed, and passes with fewer than toBeat of the others. If
// so, passes is the number that the next candidate must beat.
func (a Anchoring) improves(ctx context.Context, candidate []Fault, toBeat int) (better bool, passes int, err error) {
	fails, err := a.Fails(ctx, candidate)
	if err != nil || !fails {
		return false, 0, err
	}
	if a.FailsWithOtherSeed == nil {
		return true, toBeat, nil
	}
	passes, err = a.countPasses(ctx, candidate, toBeat)
	return passes < toBeat, passes, err
}

// countPasses counts the other seeds with which the run does not fail, up to limit. If it cannot finish, it returns limit.
func (a Anchoring) countPasses(ctx context.Context, faults []Fault, limit int) (int, error) {
	passes := 0
	for nth := 1; nth <= otherSeeds && passes < limit; nth++ {
		fails, err := a.FailsWithOtherSeed(ctx, faults, nth)
		if err != nil || ctx.Err() != nil {
			return limit, err
		}
		if !fails {
			passes++
		}
	}
	return passes, nil
}

// triggeredVariants returns up to maxAnchors variants of a fault that fires once, each triggered by an earlier hit.
func triggeredVariants(f Fault, hits []Hit) []Fault {
	all := Anchors(f, f.At.Duration, f.Target, hits, maxAnchorDelay)
	for i := range all {
		all[i].After.Duration = all[i].After.Round(time.Millisecond)
	}
	return all[:min(len(all), maxAnchors)]
}

// WithoutAnchoring returns a context for shrinking, with three quarters of the time that ctx has left. The
// rest is reserved for Anchoring, since a case with faults at fixed times, however small, may stop failing
// with the next change of the program.
func WithoutAnchoring(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/4))
}
