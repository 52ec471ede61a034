package likelihood_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/sim/likelihood"
)

// failsWith returns an Options.Fails whose futures fail with a probability that depends on when they branch.
func failsWith(probability func(time.Duration) float64) func(context.Context, time.Duration, uint64) (bool, error) {
	return func(_ context.Context, at time.Duration, seed uint64) (bool, error) {
		return rand.New(rand.NewPCG(uint64(at), seed)).Float64() < probability(at), nil
	}
}

func step(at time.Duration, before, after float64) func(time.Duration) float64 {
	return func(t time.Duration) float64 {
		if t < at {
			return before
		}
		return after
	}
}

func TestEstimateFindsAStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		end := time.Duration(rapid.Int64Range(10, 600_000).Draw(t, "end")) * time.Millisecond
		at := time.Duration(rapid.Int64Range(int64(2*time.Millisecond), int64(end)).Draw(t, "step"))
		c, err := likelihood.Estimate(t.Context(),
			likelihood.Options{End: end, Futures: 5, Fails: failsWith(step(at, 0, 1))})
		from, to, ok := c.Rise()
		if maxWidth := end/5/1024 + 2*time.Millisecond; err != nil || !ok ||
			from.At >= at || to.At < at || to.At-from.At > maxWidth {
			t.Fatalf("Rise() = %v, %v, %t (%v); want an interval of at most %v that contains %v",
				from, to, ok, err, maxWidth, at)
		}
		for i := 1; i < len(c); i++ {
			if c[i].At <= c[i-1].At {
				t.Fatalf("Estimate() = %v, want points sorted by time", c)
			}
		}
	})
}

func TestSummary(t *testing.T) {
	for _, c := range []struct {
		name        string
		probability func(time.Duration) float64
		futures     int
		want        string
	}{
		{"noisy step", step(7300*time.Millisecond, 0.1, 0.9), 40, "The run went wrong between 7.29"},
		{"always", step(0, 1, 1), 10, "The failure was likely from the start: 10 of 10"},
		{"too few futures", step(time.Second, 0, 1), 2, "No rise is significant"},
	} {
		o := likelihood.Options{End: 10 * time.Second, Futures: c.futures, Fails: failsWith(c.probability)}
		curve, err := likelihood.Estimate(t.Context(), o)
		if got := curve.Summary(); err != nil || !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: Summary() = %q (%v), want the prefix %q\n%s", c.name, got, err, c.want, curve.Table())
		}
		o.Parallel = 4
		if got, _ := likelihood.Estimate(t.Context(), o); !slices.Equal(got, curve) {
			t.Errorf("%s: Estimate() with Parallel 4 = %v, want %v", c.name, got, curve)
		}
	}
}

func TestCanceledEstimateReturnsCompletePoints(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c, err := likelihood.Estimate(ctx, likelihood.Options{End: 5 * time.Second, Futures: 3,
		Fails: func(_ context.Context, at time.Duration, seed uint64) (bool, error) {
			if at == 2*time.Second && seed == 3 {
				cancel()
			}
			return false, nil
		}})
	if want := (likelihood.Curve{{At: time.Millisecond, Runs: 3}, {At: time.Second, Runs: 3}}); !slices.Equal(c, want) ||
		!errors.Is(err, context.Canceled) {
		t.Errorf("Estimate() = %v, %v; want %v, %v", c, err, want, context.Canceled)
	}
}
