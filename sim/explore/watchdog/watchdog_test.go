package watchdog_test

import (
	"context"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"tribune/sim/explore/watchdog"
)

type slowRun = watchdog.SlowRun[string]

// runFor tracks a run that takes a given time, even if ctx ends earlier.
func runFor(ctx context.Context, w *watchdog.Watchdog[string], name string, d time.Duration) {
	defer w.Track(ctx, name)()
	time.Sleep(d)
}

func TestWatchdogWarnsLessAndLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []slowRun
		w := watchdog.New(t.Context(), func(r slowRun) { got = append(got, r) })
		runFor(t.Context(), w, "quick", 59*time.Second)
		runFor(t.Context(), w, "first heavy", 90*time.Second)
		runFor(t.Context(), w, "second heavy", 90*time.Second)
		runFor(t.Context(), w, "stuck", 10*time.Minute)
		w.Stop()
		want := []slowRun{
			{Case: "first heavy", Took: time.Minute},
			{Case: "stuck", Took: 2 * time.Minute},
			{Case: "stuck", Took: 4 * time.Minute},
			{Case: "stuck", Took: 8 * time.Minute, Outlier: true},
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("warnings = %+v, want %+v", got, want)
		}
	})
}

func TestWatchdogNamesTheLongestInterruptedRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w := watchdog.New(ctx, func(r slowRun) { t.Errorf("warning about %+v, want none", r) })
		defer w.Stop()
		endStuck := w.Track(ctx, "stuck")
		for range 10 {
			runFor(ctx, w, "quick", time.Second)
		}
		endLast := w.Track(ctx, "last")
		cancel()
		endLast()
		endStuck()
		want := slowRun{Case: "stuck", Took: 10 * time.Second, Outlier: true}
		if got, ok := w.TakeInterrupted(); !ok || got != want {
			t.Errorf("TakeInterrupted() = %+v, %t; want %+v", got, ok, want)
		}
		if got, ok := w.TakeInterrupted(); ok {
			t.Errorf("second TakeInterrupted() = %+v, want none", got)
		}
	})
}

func TestWatchdogReportsARunThatIgnoresTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		var got []slowRun
		w := watchdog.New(ctx, func(r slowRun) { got = append(got, r) })
		runFor(ctx, w, "deaf", 20*time.Second)
		w.Stop()
		want := []slowRun{{Case: "deaf", Took: 6 * time.Second, Outlier: true, Overdue: true}}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("warnings = %+v, want %+v", got, want)
		}
	})
}
