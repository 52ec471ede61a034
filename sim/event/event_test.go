package event_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"tribune/sim/detrt"
	"tribune/sim/event"
)

func TestEventsRunInOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		delays := rapid.SliceOfN(rapid.IntRange(-5, 50), 1, 60).Draw(rt, "delays")
		canceled := rapid.SliceOfN(rapid.Bool(), len(delays), len(delays)).Draw(rt, "canceled")
		type execution struct {
			at    time.Duration
			index int
		}
		var got, want []execution
		synctest.Test(t, func(t *testing.T) {
			loop := event.New(detrt.Nanos)
			ctx, cancel := context.WithCancel(t.Context())
			for i, d := range delays {
				e := loop.After(time.Duration(d), func() { got = append(got, execution{loop.Now(), i}) })
				if canceled[i] && !e.Cancel() {
					t.Error("Cancel() of a pending event = false, want true")
				}
			}
			ended := make(chan struct{})
			go func() { loop.Run(ctx, nil); close(ended) }()
			time.Sleep(time.Second)
			if loop.Ran() != uint64(len(got)) {
				t.Errorf("Ran() = %d, want %d", loop.Ran(), len(got))
			}
			cancel()
			<-ended
		})
		for i, d := range delays {
			if !canceled[i] {
				want = append(want, execution{time.Duration(max(d, 0)), i})
			}
		}
		slices.SortStableFunc(want, func(a, b execution) int { return int(a.at - b.at) })
		if !slices.Equal(got, want) {
			rt.Fatalf("Run() ran the events %v, want %v", got, want)
		}
	})
}

func TestAfterWakesSleepingLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := event.New(detrt.Nanos)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { loop.Run(ctx, nil); close(ended) }()
		loop.After(time.Hour, func() {})
		synctest.Wait()
		done := make(chan time.Duration, 1)
		loop.After(time.Second, func() { done <- loop.Now() })
		if at := <-done; at != time.Second {
			t.Errorf("After(1s) ran its function at %v, want 1s", at)
		}
		cancel()
		<-ended
	})
}
