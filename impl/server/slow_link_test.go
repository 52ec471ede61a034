package server_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/request/cutoff"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

// congest gives all links of a server a round trip.
func (w *world) congest(i int, roundTrip time.Duration) (heal func()) {
	name := w.machine(i).Name()
	itsLinks := func(p *simnet.Packet) bool { return p.From == name || p.To == name }
	return w.lab.Net().Add(simnet.Slow("congestion", itsLinks, netmodel.Constant(roundTrip/2)))
}

// The round trips are longer than the election timeout, so the follower keeps forgetting its leader.
func TestFollowerBehindACongestedLink(t *testing.T) {
	for _, roundTrip := range []time.Duration{1500 * time.Millisecond, 2 * time.Second, 3 * time.Second} {
		t.Run(roundTrip.String(), func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				w.startCluster(3)
				leader := w.leader()
				follower := w.follower()
				index := w.mustPut(follower, "k", "old")
				var watching sync.WaitGroup
				watching.Go(func() { w.wantGet(follower, "k", api.QueryOptions{MinQueryIndex: index}, "new") })
				time.Sleep(time.Second)
				defer w.congest(follower, roundTrip)()
				for range 5 {
					w.wantGet(follower, "k", api.QueryOptions{}, "old")
				}
				w.mustPut(leader, "k", "new")
				changed := time.Now()
				watching.Wait()
				if took := time.Since(changed); took > roundTrip {
					w.Errorf("the blocking query returned %v after the change, want at most %v", took, roundTrip)
				}
			})
		})
	}
}

// A firewall lets the leader connect to a follower, but not the reverse. So heartbeats confirm the follower.
func TestQueryThatCannotReachTheLeaderFailsInTime(t *testing.T) {
	for _, resets := range []bool{false, true} {
		for _, waited := range []time.Duration{time.Second, 4900 * time.Millisecond, 12500 * time.Millisecond} {
			t.Run(fmt.Sprintf("after %v, reset %t", waited, resets), func(t *testing.T) {
				inWorld(t, 3, func(w *world) { w.testFirewall(waited, resets) })
			})
		}
	}
}

func (w *world) testFirewall(waited time.Duration, resets bool) {
	leader, followers := w.startDefaultCluster(3)
	name := w.machine(followers[0]).Name()
	index := w.mustPut(leader, "k", "old")
	errs := make(chan error, 1)
	go func() {
		_, _, err := w.get(followers[0], "k", api.QueryOptions{MinQueryIndex: index})
		errs <- err
	}()
	time.Sleep(waited)
	itsRequests := func(p *simnet.Packet) bool { return p.From == name && p.ToPort == 8300 }
	defer w.lab.Net().Add(simnet.Block("firewall", itsRequests))()
	if resets {
		w.lab.Net().ResetConns(name)
	}
	start := time.Now()
	err := <-errs
	if took := time.Since(start); err == nil || took > cutoff.Bound {
		w.Errorf("KVGet() = %v after %v, want an error within %v", err, took, cutoff.Bound)
	}
}

func TestQueryOutlastsACutOfItsFollower(t *testing.T) {
	for waited := 10 * time.Second; waited < 15*time.Second; waited += 1600 * time.Millisecond {
		inWorld(t, 3, func(w *world) {
			leader, followers := w.startDefaultCluster(3)
			index := w.mustPut(leader, "k", "old")
			var watching sync.WaitGroup
			defer watching.Wait()
			watching.Go(func() { w.wantGet(followers[0], "k", api.QueryOptions{MinQueryIndex: index}, "new") })
			time.Sleep(waited)
			w.machine(followers[0]).Cut()
			time.Sleep(9 * time.Second)
			w.machine(followers[0]).Heal()
			time.Sleep(cutoff.Bound)
			w.mustPut(leader, "k", "new")
		})
	}
}
