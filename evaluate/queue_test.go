package evaluate

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestFailedRunCancelsOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		errRun := errors.New("no member responds")
		var canceled atomic.Int32
		q := &queue{parallel: 3, execute: func(ctx context.Context, req runRequest) (outcome, error) {
			if req.Seed == 2 {
				time.Sleep(time.Minute)
				return outcome{}, errRun
			}
			<-ctx.Done()
			canceled.Add(1)
			return outcome{}, ctx.Err()
		}}
		for seed := range uint64(9) {
			q.jobs = append(q.jobs, &job{runRequest: runRequest{Seed: seed + 1}, large: seed == 0, result: new(Series)})
		}
		if err := q.run(t.Context(), nil); !errors.Is(err, errRun) || errors.Is(err, context.Canceled) {
			t.Errorf("run() = %v, want %v", err, errRun)
		}
		if n := canceled.Load(); n != 2 {
			t.Errorf("run() canceled %d other runs, want 2", n)
		}
	})
}

func TestInterruptCancelsRuns(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	interrupted := errors.New("interrupted")
	q := &queue{parallel: 2, execute: func(ctx context.Context, req runRequest) (outcome, error) {
		cancel(interrupted)
		<-ctx.Done()
		return outcome{}, errors.New("run evaluate: signal: killed")
	}}
	for range 5 {
		q.jobs = append(q.jobs, &job{result: new(Series)})
	}
	if err := q.run(ctx, nil); err != interrupted {
		t.Errorf("run() = %v, want %v", err, interrupted)
	}
}

// TestLargeRunsAreSerialized also checks that the longest runs come first, and that the estimate of the remaining
// time is accurate.
func TestLargeRunsAreSerialized(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var large atomic.Int32
		var mu sync.Mutex // guards started
		var started []time.Duration
		q := &queue{parallel: 2}
		q.execute = func(_ context.Context, req runRequest) (outcome, error) {
			if req.Case == "large" {
				if large.Add(1) > 1 {
					t.Error("run() executed two large runs concurrently, want one at a time")
				}
				defer large.Add(-1)
			}
			mu.Lock()
			started = append(started, time.Duration(req.Seed)*time.Second)
			mu.Unlock()
			time.Sleep(2 * time.Duration(req.Seed) * time.Second) // each run takes twice its expected time
			return outcome{Series: Series{"seed": {float64(req.Seed)}}}, nil
		}
		results := make([]Series, 6)
		for i, seconds := range []uint64{5, 10, 20, 30, 30, 45} {
			j := &job{runRequest: runRequest{Case: "small", Seed: seconds},
				expected: time.Duration(seconds) * time.Second, result: &results[i]}
			if i == 3 || i == 4 {
				j.large, j.Case = true, "large"
			}
			q.jobs = append(q.jobs, j)
		}
		startTime := time.Now()
		var estimates []time.Duration // estimates of the total time
		if err := q.run(t.Context(), func(p Progress) {
			if p.Done > 0 {
				estimates = append(estimates, time.Since(startTime)+p.Left)
			}
		}); err != nil {
			t.Fatal(err)
		}
		if first := slices.Sorted(slices.Values(started[:2])); first[0] != 30*time.Second || first[1] != 45*time.Second {
			t.Errorf("runs started in the order %v, want those of 30s and 45s first", started)
		}
		total := time.Since(startTime)
		for _, e := range estimates {
			if e < total*8/10 || e > total*12/10 {
				t.Errorf("estimated total time = %v, want within 20 %% of %v", e, total)
			}
		}
		if len(estimates) == 0 || results[2]["seed"][0] != 20 {
			t.Errorf("got %d estimates and the results %v, want some estimates and seed 20 as the third result",
				len(estimates), results)
		}
	})
}
