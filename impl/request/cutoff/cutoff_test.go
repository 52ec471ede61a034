package cutoff_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/base/fault"
	"tribune/impl/request"
	"tribune/impl/request/cutoff"
)

// withTracker runs f in virtual time, with a running tracker.
func withTracker(t *testing.T, ask cutoff.AskFunc, f func(*testing.T, *cutoff.Tracker)) {
	synctest.Test(t, func(t *testing.T) {
		tracker := cutoff.NewTracker(ask)
		ctx, cancel := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		wg.Go(func() { tracker.Run(ctx) })
		f(t, tracker)
		cancel()
		wg.Wait()
	})
}

// silence is the response of a server that is out of reach.
func silence(ctx context.Context, _ int) time.Time {
	<-ctx.Done()
	return time.Time{}
}

func TestGuardEndsAtTheBound(t *testing.T) {
	for cutAfter := 20 * time.Second; cutAfter < 26*time.Second; cutAfter += 700 * time.Millisecond {
		var cut atomic.Bool
		var last atomic.Pointer[time.Time]
		ask := func(ctx context.Context, attempt int) time.Time {
			if cut.Load() {
				return silence(ctx, attempt)
			}
			last.Store(new(time.Now()))
			return time.Now()
		}
		withTracker(t, ask, func(t *testing.T, tracker *cutoff.Tracker) {
			ctx, guard := tracker.Guard(t.Context())
			defer guard.Release()
			time.Sleep(cutAfter)
			if err := cutoff.Err(ctx); err != nil {
				t.Fatalf("Err() = %v while confirmations arrive, want nil", err)
			}
			cut.Store(true)
			<-ctx.Done()
			if got, err := time.Since(*last.Load()), cutoff.Err(ctx); got != cutoff.Bound || fault.Of(err) != fault.NoLeader {
				t.Errorf("Err() = %v, %v after the last confirmation; want NoLeader after %v", err, got, cutoff.Bound)
			}
		})
	}
}

func TestSilentServersDoNotHoldUpTheOthers(t *testing.T) {
	ask := func(ctx context.Context, attempt int) time.Time {
		if attempt < 4 {
			return silence(ctx, attempt)
		}
		return time.Now()
	}
	withTracker(t, ask, func(t *testing.T, tracker *cutoff.Tracker) {
		ctx, guard := tracker.Guard(t.Context())
		defer guard.Release()
		time.Sleep(time.Hour)
		if err := cutoff.Err(ctx); err != nil {
			t.Errorf("Err() = %v although the fifth server responds, want nil", err)
		}
	})
}

func TestNewRequestGetsTheUsualTime(t *testing.T) {
	withTracker(t, silence, func(t *testing.T, tracker *cutoff.Tracker) {
		start := time.Now()
		ctx, guard := tracker.Guard(t.Context())
		defer guard.Release()
		<-ctx.Done()
		if got := time.Since(start); got != request.HoldTimeout {
			t.Errorf("the context of an agent that was never confirmed ended after %v, want %v", got, request.HoldTimeout)
		}
	})
}

func TestIdleAgentAsksNobody(t *testing.T) {
	var asked atomic.Int64
	ask := func(context.Context, int) time.Time {
		asked.Add(1)
		return time.Now().Add(-time.Second)
	}
	withTracker(t, ask, func(t *testing.T, tracker *cutoff.Tracker) {
		time.Sleep(time.Hour)
		age := tracker.Age(t.Context())
		time.Sleep(time.Hour)
		if age != time.Second || asked.Load() != 1 {
			t.Errorf("Age() = %v, with %d requests in two hours; want 1s and one request", age, asked.Load())
		}
	})
}

// The agent is confirmed all the time, by a leader that is a round trip away.
func TestQueryThatKeepsFailing(t *testing.T) {
	const (
		roundTrip = 2 * time.Second
		observed  = time.Minute
	)
	ask := func(context.Context, int) time.Time { return time.Now().Add(-roundTrip) }
	for _, c := range []struct {
		name       string
		attempt    time.Duration // how long each lasts
		trouble    time.Duration // after this time, an attempt no longer fails
		kind       fault.Kind
		isElection bool
		want       time.Duration
	}{
		{"at once", 100 * time.Millisecond, observed, fault.Unknown, false, cutoff.Bound},
		{"within a round trip", 1900 * time.Millisecond, observed, fault.Unknown, false, cutoff.Bound},
		{"after it has got through", 4 * time.Second, observed, fault.Unknown, false, observed},
		{"for less than the bound", 100 * time.Millisecond, 12500 * time.Millisecond, fault.Unknown, false, observed},
		{"during an election", 100 * time.Millisecond, observed, fault.NoLeader, true, observed},
	} {
		withTracker(t, ask, func(t *testing.T, tracker *cutoff.Tracker) {
			start := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), observed)
			defer cancel()
			ctx, guard := tracker.Guard(ctx)
			defer guard.Release()
			send := func() error {
				failure := time.After(c.attempt)
				if time.Since(start) > c.trouble {
					failure = nil
				}
				select {
				case <-failure:
				case <-ctx.Done():
				}
				if c.isElection {
					tracker.ConfirmElection(time.Now())
				}
				return fault.New(c.kind, "interrupted")
			}
			for ctx.Err() == nil {
				_ = guard.Attempt(send)
			}
			if got := time.Since(start); got != c.want {
				t.Errorf("%s: the query ended after %v with %v, want after %v", c.name, got, cutoff.Err(ctx), c.want)
			}
		})
	}
}

// A firewall opens for a moment between two attempts. The next attempt hangs.
func TestConfirmationThatBypassesAQuery(t *testing.T) {
	withTracker(t, silence, func(t *testing.T, tracker *cutoff.Tracker) {
		start := time.Now()
		tracker.Confirm(start)
		ctx, guard := tracker.Guard(t.Context())
		defer guard.Release()
		_ = guard.Attempt(func() error { return fault.New(fault.Unknown, "interrupted") })
		time.Sleep(10 * time.Second)
		tracker.Confirm(time.Now())

		if got := tracker.Age(ctx); got != time.Since(start) {
			t.Errorf("Age() = %v, want %v, the age of the confirmation before the interruption", got, time.Since(start))
		}
		_ = guard.Attempt(func() error {
			<-ctx.Done()
			return ctx.Err()
		})
		if got := time.Since(start); got != cutoff.Bound {
			t.Errorf("the query ended after %v, want after %v", got, cutoff.Bound)
		}
	})
}
