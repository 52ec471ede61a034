package gossip_test

import (
	"reflect"
	"sync"
	"testing"
	"time"

	"tribune/impl/gossip"
)

// erasure is a little more than the time after which serf erases a live member that was pruned.
const erasure = 9 * time.Second

func (w *world) pruneAnyway(at, member int) {
	if err := w.pool(at).PruneAnyway(name(member)); err != nil {
		w.Errorf("PruneAnyway(%s) = %v, want nil", name(member), err)
	}
}

func TestPrunedLiveMemberStays(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(3)
		time.Sleep(5 * time.Second)
		before := w.pool(3).Members()
		w.pruneAnyway(1, 2)
		time.Sleep(time.Minute)
		for i := 1; i <= 3; i++ {
			if got := w.pool(i).Members(); !reflect.DeepEqual(got, before) {
				w.Errorf("after a prune of the live %s, Members() at %s = %v, want %v", name(2), name(i), got, before)
			}
		}

		w.close(2)
		time.Sleep(time.Minute)
		w.wantView(3, "node01:alive node02:failed node03:alive")
	})
}

// The leader would deregister a member that is missing from a single list.
func TestPrunedLiveMembersAreNeverMissing(t *testing.T) {
	const size, rounds = 6, 10
	inWorld(t, func(w *world) {
		w.startJoined(size)
		time.Sleep(5 * time.Second)
		observer := w.pool(1)
		lists := 0
		for range rounds {
			var prunes sync.WaitGroup
			for member := 3; member <= size; member++ {
				prunes.Go(func() { w.pruneAnyway(2, member) })
			}
			for end, ended := time.After(2*erasure), false; !ended; {
				select {
				case <-end:
					ended = true
				case <-observer.Changed():
					lists++
					if got := observer.Members(); len(got) != size {
						w.Errorf("Members() lists %d members, want %d", len(got), size)
					}
				}
			}
			prunes.Wait()
		}
		if lists < rounds {
			w.Errorf("Changed() received %d times in %d rounds of prunes, want at least once a round", lists, rounds)
		}
	})
}

// Each server sends a message of its own, so one may arrive before the member's return, and another after it.
func TestMemberThatIsPrunedTwiceStaysAlive(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(4)
		time.Sleep(5 * time.Second)
		w.close(2)
		time.Sleep(40 * time.Second)
		w.pruneAnyway(1, 2)
		time.Sleep(2 * time.Second)
		w.start(2)
		w.join(2, 1)
		time.Sleep(time.Second)
		w.pruneAnyway(1, 2)
		time.Sleep(erasure)
		for i := 1; i <= 4; i++ {
			w.wantView(i, alive(1, 2, 3, 4))
		}
	})
}

// An agent that was cut off may get the message before it knows of the failure.
func TestPrunedMemberGoesOnceItHasFailed(t *testing.T) {
	inWorld(t, func(w *world) {
		slowDetection := gossip.Settings{Timing: gossip.Timing{ProbeInterval: erasure}}
		for i := 1; i <= 3; i++ {
			w.startWith(i, slowDetection)
		}
		w.join(2, 1)
		w.join(3, 1)
		time.Sleep(5 * time.Second)
		w.close(2)
		w.pruneAnyway(1, 2)
		time.Sleep(3 * time.Minute)
		w.wantView(1, alive(1, 3))
		w.wantView(3, alive(1, 3))
	})
}
