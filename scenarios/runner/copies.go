package runner

import (
	"context"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/runs"
)

// Futures runs scenarios that are the same as one run up to some moment. It continues them from copies of that run's
// process; see runs.Copies. Its methods may be called concurrently.
type Futures struct {
	binary string
	order  Order
	copies *runs.Copies
}

// NewFutures returns the futures of the run of an order. binary is the executable, or "" for the current one. The
// caller must close the result.
func NewFutures(binary string, o Order) *Futures {
	return &Futures{binary, o, runs.NewCopies(o.runSpec(binary))}
}

// Run is like func Run, for the order with the scenario s. That may differ from the order's own only in its branches,
// from the time at on.
func (f *Futures) Run(ctx context.Context, s spec.Scenario, at time.Duration, l Listener) (verdict.Result, error) {
	f.copies.Keep(ctx, at)
	o := f.order
	o.Scenario = s
	runSpec := o.runSpec(f.binary)
	runSpec.Copies, runSpec.Shared = f.copies, at
	return o.run(ctx, runSpec, l)
}

// Close ends the copies.
func (f *Futures) Close() { f.copies.Close() }

// NewViewer returns a viewer of the run of an order. binary is the executable, or "" for the current one. The caller
// must close the result.
func NewViewer(binary string, o Order) *runs.Viewer { return runs.NewViewer(o.lookSpec(binary)) }
