package server_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/base/metrics"
	"tribune/impl/server"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

// closePort makes a firewall refuse the connections of some servers to the server port of another.
func (w *world) closePort(i int, from ...int) (open func()) {
	name := w.machine(i).Name()
	between := w.links(i, from...)
	return w.lab.Net().Add(simnet.Reject("firewall", func(p *simnet.Packet) bool {
		return between(p) && p.To == name && p.ToPort == 8300
	}))
}

// keepWriting writes at a server five times a second, until stop is called.
func (w *world) keepWriting(i int) (stop func()) { return w.keepWritingPadded(i, "") }

// keepWritingPadded is keepWriting with values that end in padding.
func (w *world) keepWritingPadded(i int, padding string) (stop func()) {
	ctx, cancel := context.WithCancel(w.Context())
	var writes sync.WaitGroup
	writes.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			writes.Go(func() { _, _ = w.put(ctx, i, "load", strconv.Itoa(n)+padding) }) // the fault fails some
			time.Sleep(200 * time.Millisecond)
		}
	})
	return func() {
		cancel()
		writes.Wait()
	}
}

func TestSickLeaderIsReplaced(t *testing.T) {
	for name, sicken := range map[string]func(w *world, leader int, followers []int) (cure func()){
		"closed port":  func(w *world, leader int, followers []int) func() { return w.closePort(leader, followers...) },
		"stalled disk": func(w *world, leader int, _ []int) func() { return w.machine(leader).Disk().Stall() },
		"wrong MTU": func(w *world, leader int, followers []int) func() {
			return w.lab.Net().Add(simnet.Gray("mtu", w.links(leader, followers...), 400))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				defer w.keepWriting(followers[0])()
				time.Sleep(time.Second)
				defer sicken(w, leader, followers)()
				w.wantElection(followers, defaultTimeout, defaultTimeout+2500*time.Millisecond)
				w.mustPut(followers[1], "k", "v")
			})
		})
	}
}

func TestLeaderStaysThatOnlyOneFollowerCannotReach(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		term := w.server(leader).Raft().Status().Term
		defer w.closePort(leader, followers[0])()
		time.Sleep(3 * defaultTimeout)
		if got := w.server(leader).Raft().Status(); !got.Leader || got.Term != term {
			w.Errorf("Status() = %+v, want the leader of term %d", got, term)
		}
	})
}

// startMeasuredDefaultCluster starts three servers with the default timing. value returns a metric of one.
func (w *world) startMeasuredDefaultCluster() (leader int, followers []int, value func(i int, name string) float64) {
	registries := map[int]*metrics.Registry{}
	w.startMeasured(3, func(i int, c *server.Config) {
		defaultTiming(c)
		registries[i] = metrics.New()
		c.Metrics = registries[i]
	})
	leader = w.leader()
	followers = []int{leader%3 + 1, (leader+1)%3 + 1}
	return leader, followers, func(i int, name string) (v float64) {
		var text strings.Builder
		w.must(registries[i].WriteText(&text))
		_, rest, _ := strings.Cut(text.String(), "\n"+name+" ")
		_, err := fmt.Sscan(rest, &v)
		w.must(err)
		return v
	}
}

func TestMetricsShowASickLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers, value := w.startMeasuredDefaultCluster()
		depositions := func() float64 {
			return value(followers[0], "consul_raft_leader_deposed") + value(followers[1], "consul_raft_leader_deposed")
		}

		endDelay := w.lab.Net().Add(simnet.Slow("far", w.links(leader, followers...), netmodel.Constant(400*time.Millisecond)))
		time.Sleep(3 * defaultTimeout)
		if got := value(followers[0], "consul_raft_leader_delay"); got < 800 || got > 3000 || depositions() > 0 {
			w.Errorf("a slow leader has a delay of %v ms and %v depositions, want 800 to 3000 and none", got, depositions())
		}
		endDelay()
		_, open := w.deposeBehindClosedPort(leader, followers)
		defer open()
		if got := depositions(); got != 2 {
			w.Errorf("the followers count %v depositions of a sick leader, want one each", got)
		}
	})
}

// Followers of an earlier release do not depose a leader, so it must give way by itself.
func TestStalledLeaderGivesWayToOldFollowers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startMeasured(3, func(_ int, c *server.Config) { c.Release = "0.6.0" })
		leader := w.leader()
		defer w.keepWriting(leader)()
		defer w.stallSyncs(leader, "")()
		stalled := time.Now()
		w.leader(leader)
		if took := time.Since(stalled); took < 10*time.Second {
			w.Errorf("the successor leads after %v, want it after the stall timeout of 10s", took)
		}
	})
}
