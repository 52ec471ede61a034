package server_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/server"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

// defaultTimeout is raft's timeout in startDefaultCluster.
const defaultTimeout = 5 * time.Second

func defaultTiming(c *server.Config) { c.Raft.Multiplier = 5 }

// startDefaultCluster starts n servers with the default timing. It returns the leader, and the followers in the order
// of their turns.
func (w *world) startDefaultCluster(n int) (leader int, followers []int) {
	w.Helper()
	for i := 1; i <= n; i++ {
		w.start(i, defaultTiming)
	}
	for i := 2; i <= n; i++ {
		w.join(i, 1)
	}
	leader = w.leader()
	time.Sleep(time.Second)
	group, err := w.server(leader).Raft().Servers()
	if err != nil {
		w.Fatal(err)
	}
	place := slices.IndexFunc(group, func(m consensus.Server) bool { return m.ID == w.server(leader).Raft().ID() })
	for _, m := range slices.Concat(group[place:], group[:place]) {
		for i := 1; i <= n; i++ {
			if i != leader && m.Address == addr(i).String()+":8300" {
				followers = append(followers, i)
			}
		}
	}
	return leader, followers
}

// wantSuccessor cuts off the leader. A successor must be elected in the next term, in the time from earliest to latest.
func (w *world) wantSuccessor(leader int, followers []int, earliest, latest time.Duration) {
	w.Helper()
	w.machine(leader).Cut()
	defer w.machine(leader).Heal()
	w.wantElection(followers, earliest, latest)
}

// wantElection is like wantSuccessor, for a leader that has just been lost.
func (w *world) wantElection(followers []int, earliest, latest time.Duration) {
	w.Helper()
	term := w.server(followers[0]).Raft().Status().Term
	start := time.Now()
	successor := -1
	w.waitFor(time.Minute, "a successor", func() bool {
		successor = slices.IndexFunc(followers, func(i int) bool { return w.server(i).Raft().IsLeader() })
		return successor >= 0
	})
	took := time.Since(start)
	got := w.server(followers[successor]).Raft().Status().Term
	if got != term+1 || took < earliest || took > latest {
		w.Errorf("follower number %d leads term %d after %v, want term %d after %v to %v",
			successor+1, got, took, term+1, earliest, latest)
	}
}

// links matches the packets between one server and others.
func (w *world) links(i int, others ...int) simnet.Match {
	var names []string
	for _, other := range others {
		names = append(names, w.machine(other).Name())
	}
	return simnet.Between([]string{w.machine(i).Name()}, names)
}

func TestLeaderOutlastsAHiccup(t *testing.T) {
	for name, interrupt := range map[string]func(m *lab.Machine) (end func()){
		"pause": func(m *lab.Machine) func() { return m.Pause() },
		"cut": func(m *lab.Machine) func() {
			m.Cut()
			return m.Heal
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				term := w.server(followers[0]).Raft().Status().Term
				end := interrupt(w.machine(leader))
				time.Sleep(3 * time.Second)
				end()
				time.Sleep(3 * defaultTimeout)
				if got := w.server(leader).Raft().Status(); !got.Leader || got.Term != term {
					w.Errorf("Status() = %+v, want the leader of term %d", got, term)
				}
			})
		})
	}
}

// The follower with the shorter log hears the leader for 1.5 s longer, and so refuses the other at first.
func TestCandidateAsksAgainAVoterWithALaterTimeout(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		defer w.lab.Net().Add(simnet.Gray("no entries", w.links(leader, followers[1]), 1000))()
		w.mustPut(leader, "k", strings.Repeat("v", 1200))
		defer w.lab.Net().Add(simnet.Block("early cut", w.links(leader, followers[0])))()
		time.Sleep(1500 * time.Millisecond)
		w.wantSuccessor(leader, followers, defaultTimeout-time.Second, defaultTimeout+400*time.Millisecond)
	})
}

func TestOnlyVoterLeadsSoonAfterARestart(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.startDefaultCluster(1)
		w.close(1)
		w.start(1, defaultTiming)
		start := time.Now()
		w.mustPut(1, "k", "v")
		if took, limit := time.Since(start), time.Second; took > limit {
			w.Errorf("the first write took %v, want at most %v", took, limit)
		}
	})
}

// The start is repeated, since raft's own delay is random, and at times short enough.
func TestOnlyVoterWaitsOneTimeoutWithAnOldDisk(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.startDefaultCluster(1)
		for range 5 {
			w.close(1)
			time.Sleep(2 * time.Hour)
			start := time.Now()
			w.start(1, defaultTiming)
			w.mustPut(1, "k", "v")
			if took, latest := time.Since(start), defaultTimeout+time.Second; took < defaultTimeout || took > latest {
				w.Errorf("the first write took %v, want %v to %v", took, defaultTimeout, latest)
			}
		}
	})
}

func TestOnlyVoterWaitsAtANewAddress(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.startDefaultCluster(1)
		w.close(1)
		moved := netip.AddrPortFrom(addr(1), 9300)
		s := w.start(1, defaultTiming, func(c *server.Config) { c.RPC = server.Addresses{Bind: moved.String(), Advertise: moved} })
		time.Sleep(time.Second)
		if s.Raft().IsLeader() {
			w.Error("IsLeader() a second after the start = true, want false")
		}
		w.leader()
	})
}

func TestSuccessorIsElectedSoonAfterTheTimeout(t *testing.T) {
	for _, servers := range []int{3, 5} {
		t.Run(fmt.Sprint(servers, " servers"), func(t *testing.T) {
			inWorld(t, servers, func(w *world) {
				leader, followers := w.startDefaultCluster(servers)
				w.wantSuccessor(leader, followers, defaultTimeout, defaultTimeout+250*time.Millisecond)
			})
		})
	}
}

func TestLeadershipGoesRoundTheGroup(t *testing.T) {
	inWorld(t, 5, func(w *world) {
		leader, followers := w.startDefaultCluster(5)
		for _, want := range followers {
			time.Sleep(15 * time.Second) // until the last leader has caught up
			w.machine(leader).Cut()
			got := w.leader(leader)
			w.machine(leader).Heal()
			if got != want {
				w.Fatalf("server %d succeeds server %d, want %d of the order %v", got, leader, want, followers)
			}
			leader = got
		}
	})
}

func TestSecondCandidateFollowsOneWithAShorterLog(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		toFirst := simnet.OneWay([]string{w.machine(leader).Name()}, []string{w.machine(followers[0]).Name()})
		defer w.lab.Net().Add(simnet.Block("no entries", toFirst))()
		w.mustPut(leader, "k", "v")
		w.wantSuccessor(leader, followers, defaultTimeout+800*time.Millisecond, defaultTimeout+1100*time.Millisecond)
	})
}

// The second candidate loses the leader a turn's length before the first, so both ask at about the same moment.
func TestTurnsThatOverlapSplitNoVote(t *testing.T) {
	const latency = 150 * time.Millisecond
	for lead := 700 * time.Millisecond; lead <= 900*time.Millisecond; lead += 50 * time.Millisecond {
		t.Run(lead.String(), func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				leader, followers := w.startDefaultCluster(3)
				defer w.lab.Net().Add(simnet.Slow("long", w.links(followers[0], followers[1]), netmodel.Constant(latency)))()
				defer w.lab.Net().Add(simnet.Block("early cut", w.links(leader, followers[1])))()
				time.Sleep(lead)
				w.wantSuccessor(leader, followers, defaultTimeout, defaultTimeout+2*time.Second)
			})
		})
	}
}

func TestBlockingQueryFollowsTheLeader(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		leader, followers := w.startDefaultCluster(3)
		index := w.mustPut(leader, "k", "old")
		results := make(chan string, 1)
		w.machine(followers[1]).Go(func() {
			value, _, err := w.get(followers[1], "k", api.QueryOptions{MinQueryIndex: index})
			results <- fmt.Sprint(value, " ", err)
		})
		time.Sleep(time.Second)
		w.machine(followers[0]).Enter()
		defer w.machine(leader).Pause()()
		w.mustPut(w.leader(leader), "k", "new")
		select {
		case got := <-results:
			if want := "new <nil>"; got != want {
				w.Errorf("the blocking query returned %q, want %q", got, want)
			}
		case <-time.After(time.Second):
			w.Error("the blocking query still waits a second after the write, want its result")
			<-results
		}
	})
}
