package explore_test

import (
	"testing"
	"time"

	"tribune/sim/explore"
)

func TestWithinProcessorTime(t *testing.T) {
	const limit = 150 * time.Millisecond
	cost, _ := explore.Measure(func() (int, bool, error) {
		ctx, stop := explore.WithinProcessorTime(t.Context(), limit)
		defer stop()
		for ctx.Err() == nil { // uses processor time
		}
		return 0, false, nil
	})
	if cost.Time < limit {
		t.Errorf("WithinProcessorTime(%v) ended after %v of processor time, want at least the limit", limit, cost.Time)
	}

	ctx, stop := explore.WithinProcessorTime(t.Context(), time.Hour)
	before := ctx.Err()
	if stop(); before != nil || ctx.Err() == nil {
		t.Errorf("WithinProcessorTime(1h): Err() = %v before stop and %v after it, want an error only after it",
			before, ctx.Err())
	}
}
