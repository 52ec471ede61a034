package consensus_test

import (
	"strings"
	"testing"
	"time"

	"tribune/impl/consensus"
	"tribune/sim/simnet"
)

// hangEntry makes the leader's links drop large packets, and begins to apply a large command. Heartbeats are small, so the leader
// keeps its office.
func (s *server) hangEntry() (result <-chan error, heal func()) {
	const limit = 1000
	remove := s.group.lab.Net().Add(simnet.Gray("gray", nil, limit))
	return s.beginApply(strings.Repeat("x", limit)), remove
}

func TestLeaderAcceptsWritesAfterFailedTransfers(t *testing.T) {
	inGroupOfThree(t, func(t *testing.T, _ *group, leader *server, followers []*server) {
		hanging, heal := leader.hangEntry()
		target := consensus.Server{ID: followers[0].id, Address: followers[0].address}
		for range 3 {
			time.Sleep(1200 * time.Millisecond)
			if err := leader.node.Transfer(t.Context(), target); err == nil {
				t.Error("Transfer() to a server that lacks an entry = nil, want an error")
			}
		}
		time.Sleep(1200 * time.Millisecond)
		next := leader.beginApply("next")
		time.Sleep(time.Second)
		heal()
		for _, result := range []<-chan error{hanging, next} {
			if err := <-result; err != nil {
				t.Errorf("Apply() = %v, want nil", err)
			}
		}
	})
}

func TestTransferSucceedsAfterAFailedOne(t *testing.T) {
	inGroupOfThree(t, func(t *testing.T, g *group, leader *server, followers []*server) {
		target := consensus.Server{ID: followers[0].id, Address: followers[0].address}
		hanging, heal := leader.hangEntry()
		time.Sleep(time.Second)
		if err := leader.node.Transfer(t.Context(), target); err == nil {
			t.Fatal("Transfer() to a server that lacks an entry = nil, want an error")
		}
		heal()
		<-hanging
		time.Sleep(10 * time.Second)
		if err := leader.node.Transfer(t.Context(), target); err != nil {
			t.Errorf("Transfer() after the links have healed = %v, want nil", err)
		}
		if got, _ := g.settle(); got != followers[0] {
			t.Errorf("%s leads, want %s", got.id, followers[0].id)
		}
	})
}

func TestLeaderOfTwoRemovesItselfOnlyWithItsFollower(t *testing.T) {
	inGroupOfThree(t, func(t *testing.T, g *group, leader *server, followers []*server) {
		if err := leader.node.RemoveServer(followers[1].id); err != nil {
			t.Fatal(err)
		}
		followers[1].stop()
		followers[0].stop()
		if err := leader.node.RemoveServer(leader.id); err == nil {
			t.Error("RemoveServer(the leader) without its follower = nil, want an error")
		}
		followers[0].run()
		leader, _ = g.settle()
		if err := leader.node.RemoveServer(leader.id); err != nil {
			t.Errorf("RemoveServer(the leader) with its follower = %v, want nil", err)
		}
	})
}

func TestLeaderGivesUpItsRemovalBehindAHangingEntry(t *testing.T) {
	inGroupOfThree(t, func(t *testing.T, _ *group, leader *server, _ []*server) {
		_, heal := leader.hangEntry()
		defer heal()
		defer time.AfterFunc(time.Minute, heal).Stop() // so that a wait without a limit ends too
		time.Sleep(time.Second)
		start := time.Now()
		err := leader.node.RemoveServer(leader.id)
		if took := time.Since(start); err == nil || took > 5*time.Second {
			t.Errorf("RemoveServer(the leader) = %v after %v, want an error within 5s", err, took)
		}
	})
}
