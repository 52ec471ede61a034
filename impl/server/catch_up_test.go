package server_test

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// A restarted follower has not applied the writes that it does not know to be committed, so it forwards
// stale reads to the leader at first. The values read must never decrease.
func TestStaleReadsNeverGoBackAfterRestart(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		follower := w.follower()
		leader := w.leader()
		w.mustPut(leader, "n", "0000000")
		w.close(follower)
		w.start(follower)
		w.join(follower, leader)
		ctx, stop := context.WithCancel(w.Context())
		writeErr := make(chan error)
		go func() {
			defer close(writeErr)
			for i := 1; ctx.Err() == nil; i++ {
				if _, err := w.put(context.Background(), leader, "n", fmt.Sprintf("%07d", i)); err != nil {
					writeErr <- err
					return
				}
				time.Sleep(3 * time.Millisecond)
			}
		}()
		last := ""
		for range 1500 {
			value, _, err := w.get(follower, "n", stale())
			if err != nil {
				w.Errorf("stale get(%d, \"n\") = %v, want success", follower, err)
				break
			}
			if value < last {
				w.Errorf("stale get(%d, \"n\") = %s, want at least the previous value %s", follower, value, last)
				break
			}
			last = value
			time.Sleep(time.Millisecond)
		}
		stop()
		if err := <-writeErr; err != nil {
			w.Error(err)
		}
		if last < "0000100" {
			w.Errorf("the last read returned %q, want at least 0000100", last)
		}
	})
}
