package server_test

import (
	"fmt"
	"testing"
	"time"
)

func TestStaleWatcherLearnsOfCommitAtOnce(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		follower := w.follower()
		o := stale()
		o.MinQueryIndex = w.mustPut(leader, "key", "")
		time.Sleep(time.Second)
		late := 0
		for i := range 20 {
			r := w.startRead(follower, "key", o)
			time.Sleep(200 * time.Millisecond)
			o.MinQueryIndex = w.mustPut(leader, "key", fmt.Sprint(i))
			written := time.Now()
			<-r.done
			if r.err != nil || r.value != fmt.Sprint(i) {
				w.Fatalf("blocking read = %q, %v; want %d", r.value, r.err, i)
			}
			if time.Since(written) > 5*time.Millisecond {
				late++
			}
		}
		if late > 5 { // the follower's disk may be slower than the majority's
			w.Errorf("%d of 20 stale queries returned more than 5ms after the write, want at most 5", late)
		}
	})
}

func TestRestartedFollowerCatchesUpAtOnce(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		follower := w.follower()
		w.close(follower)
		index := w.mustPut(leader, "key", "v")
		time.Sleep(24 * time.Second) // raft's backoff would have reached 10 s
		node := w.start(follower).Raft()
		w.waitFor(time.Second, "the missed entry", func() bool { return node.LastApplied().Index >= index })
	})
}
