package server_test

import (
	"fmt"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/server"
)

// timeGet returns how long a read of "key" takes, which must have the value "v".
func (w *world) timeGet(i int, o api.QueryOptions) time.Duration {
	w.Helper()
	start := time.Now()
	w.wantGet(i, "key", o, "v")
	return time.Since(start)
}

// A leader that has just been cut off still holds its lease, as one does whose machine was paused with its clocks.
func TestWhichReadsTrustTheLease(t *testing.T) {
	blocking := api.QueryOptions{MinQueryIndex: 1}
	for _, c := range []struct {
		name       string
		leaseReads bool
		options    api.QueryOptions
		wantServed bool
	}{
		{"default", false, api.QueryOptions{}, false},
		{"blocking", false, blocking, true},
		{"default with lease_reads", true, api.QueryOptions{}, true},
		{"consistent with lease_reads", true, consistent(), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				w.startMeasured(3, func(_ int, config *server.Config) { config.Raft.LeaseReads = c.leaseReads })
				leader := w.leader()
				w.mustPut(leader, "key", "v")
				w.machine(leader).Cut()
				if _, _, err := w.get(leader, "key", c.options); (err == nil) != c.wantServed {
					w.Errorf("KVGet(%+v) on a leader that was just cut off = %v, want success: %t", c.options, err, c.wantServed)
				}
			})
		})
	}
}

// Two of five servers are no majority, so the follower's read depends on the leader's lease or on a confirmation.
func TestLeadersSettingDecidesForReadsAtFollowers(t *testing.T) {
	for _, atLeader := range []bool{false, true} {
		inWorld(t, 5, func(w *world) {
			const special = 1
			w.startMeasured(5, func(i int, c *server.Config) { c.Raft.LeaseReads = (i == special) == atLeader })
			if leader := w.leader(); leader != special {
				if err := w.transfer(leader, id(special)); err != nil {
					w.Fatal(err)
				}
				w.leader(2, 3, 4, 5)
			}
			w.mustPut(2, "key", "v")
			for _, i := range []int{3, 4, 5} {
				w.machine(i).Cut()
			}
			if _, _, err := w.get(2, "key", api.QueryOptions{}); (err == nil) != atLeader {
				w.Errorf("default read in a minority whose leader has LeaseReads %t, unlike its follower = %v, want success: %t",
					atLeader, err, atLeader)
			}
		})
	}
}

func TestFastestFollowerConfirms(t *testing.T) {
	const slow = 30 * time.Millisecond // too little for a round to ask another server
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		w.mustPut(leader, "key", "v")
		for _, follower := range followers {
			heal := w.congest(follower, slow)
			time.Sleep(time.Second)
			for range 5 {
				if took := w.timeGet(leader, api.QueryOptions{}); took >= slow {
					w.Errorf("a read at the leader takes %v while only server %d is %v away, want less", took, follower, slow)
				}
			}
			heal()
		}
	})
}

func TestReadAtDistantFollowerTakesOneRoundTrip(t *testing.T) {
	for _, roundTrip := range []time.Duration{180 * time.Millisecond, 220 * time.Millisecond, 350 * time.Millisecond} {
		t.Run(fmt.Sprint(roundTrip), func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				w.mustPut(leader, "key", "v")
				w.timeGet(followers[0], api.QueryOptions{}) // connects
				defer w.congest(followers[0], roundTrip)()
				for _, o := range []api.QueryOptions{{}, consistent()} {
					time.Sleep(time.Second)
					if took, limit := w.timeGet(followers[0], o), roundTrip*5/4; took > limit {
						w.Errorf("KVGet(%+v) on a distant follower takes %v, want at most %v", o, took, limit)
					}
				}
			})
		})
	}
}
