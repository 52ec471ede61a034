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
)

// Anchoring replaces the times of a failing run's faults by triggers, as long as the run still fails in the same
// way. Such a case is more likely to survive changes of the program that shift all events by some milliseconds.
type Anchoring struct {
	// Passages returns the trigger hits of a run with these faults, and reports whether the run had a result.
	Passages func(context.Context, []Fault) ([]Hit, bool)
	// Fails reports whether the run still fails with these faults. It must report false for invalid faults.
	Fails func(context.Context, []Fault) (bool, error)
	// Tried is called for each variant of a fault that was tried; it may be nil.
	Tried func(what string, fails bool)
}

// Anchor returns the faults, with triggers in place of times where it finds one; repeating faults stay as they are.
// It stops early if the context ends, or if Passages reports false.
func (a Anchoring) Anchor(ctx context.Context, faults []Fault) ([]Fault, error) {
	for i := range faults {
		if faults[i].On != "" || faults[i].Every.Duration > 0 {
			continue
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
			fails, err := a.Fails(ctx, candidate)
			if err != nil {
				return faults, err
			}
			if a.Tried != nil {
				a.Tried(fmt.Sprintf("%s %v after %s of %s", f.Kind, f.After, f.On, f.Of), fails)
			}
			if fails {
				faults = candidate
				break
			}
		}
	}
	return faults, nil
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
