package consensus

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestCommandsWaitForTheRunningCommit(t *testing.T) {
	const ms = time.Millisecond
	arrivals := []time.Duration{0, 1 * ms, 2 * ms, time.Minute}
	heldUntil := func(d time.Duration) []time.Duration { return []time.Duration{0, d, d, time.Minute} }
	for _, c := range []struct {
		sync, commit time.Duration
		want         []time.Duration
	}{
		{0, ms / 2, arrivals},
		{0, 3 * ms, heldUntil(3 * ms)},
		{0, time.Second, heldUntil(ms + maxHold)},
		{10 * ms, 12 * ms, heldUntil(12 * ms)},
		{10 * ms, time.Second, heldUntil(ms + maxHold + 10*ms)},
		{time.Second, time.Second, heldUntil(ms + maxHold + maxSyncHold)},
	} {
		synctest.Test(t, func(t *testing.T) {
			var w waves
			w.recordSync(c.sync)
			var wg sync.WaitGroup
			var got []time.Duration
			submitted, start := make(chan time.Duration, 2*len(arrivals)), time.Now()
			for _, arrival := range arrivals {
				wg.Go(func() {
					time.Sleep(arrival)
					w.enter(func() { submitted <- time.Since(start) })
					time.Sleep(c.commit)
					w.leave()
				})
			}
			wg.Wait()
			for len(submitted) > 0 {
				got = append(got, <-submitted)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("syncs of %v, commits of %v: commands were submitted at %v, want %v", c.sync, c.commit, got, c.want)
			}
		})
	}
}

func TestCommandDoesNotQueueBehindAStalledWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g guard
		time.AfterFunc(time.Minute, g.beginWrite())
		if err := g.awaitStalledWrite(time.Second); err != nil {
			t.Errorf("awaitStalledWrite() at the start of a write = %v, want nil", err)
		}
		time.Sleep(time.Second)
		if err := g.awaitStalledWrite(time.Second); !errors.Is(err, raft.ErrEnqueueTimeout) {
			t.Errorf("awaitStalledWrite() during a stall = %v, want raft.ErrEnqueueTimeout", err)
		}
		if err := g.awaitStalledWrite(time.Hour); err != nil {
			t.Errorf("awaitStalledWrite() beyond the stall's end = %v, want nil", err)
		}
	})
}
