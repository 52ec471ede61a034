package consensus_test

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
	"tribune/impl/consensus"
)

func TestOnlyVoterAsksItsStandbyBeforeItResumes(t *testing.T) {
	for name, c := range map[string]struct {
		responds   bool
		termsAhead uint64
		wantLeader bool
	}{
		"in the same term": {responds: true, wantLeader: true},
		"in a later term":  {responds: true, termsAhead: 1},
		"down":             {},
	} {
		t.Run(name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				voter := newGroup(t, l, 1, func(c *consensus.Config) { c.Multiplier = 5 }).servers[0]
				standby := newGroup(t, l, 1, nil).servers[0]
				standby.id = "standby"
				b := &ballot{T: t}
				b.must(voter.start())
				defer voter.stop()
				voter.awaitLeadership()
				b.must(voter.node.AddNonvoter(standby.id, standby.address))
				term := voter.node.Status().Term
				voter.stop()

				b.must(voter.start())
				if c.responds {
					transport := b.listen(standby, standby.address)
					defer transport.Close()
					voter.machine.Enter()
					voter.node.ResumeAlone()
					probe := <-transport.Consumer()
					probe.Respond(&raft.RequestPreVoteResponse{RPCHeader: standby.header(), Term: term + c.termsAhead}, nil)
				} else {
					voter.node.ResumeAlone()
				}
				time.Sleep(time.Second)
				if got := voter.node.IsLeader(); got != c.wantLeader {
					t.Errorf("IsLeader() a second after ResumeAlone() = %t, want %t", got, c.wantLeader)
				}
			})
		})
	}
}

func TestOnlyVoterListensBeforeItResumes(t *testing.T) {
	for name, c := range map[string]struct {
		call       func(*ballot)
		announced  []string
		wantLeader bool
	}{
		"no sign of others": {announced: []string{"s1"}, wantLeader: true},
		"an unknown server": {announced: []string{"s1", "s2"}},
		"a leader calls":    {call: func(b *ballot) { b.heartbeat(false) }},
		"a candidate calls": {call: func(b *ballot) { b.wantPreVote(false) }},
	} {
		t.Run(name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				voter := newGroup(t, l, 1, func(config *consensus.Config) {
					config.Multiplier = 5
					config.Announced = func() []string { return c.announced }
				}).servers[0]
				other := newGroup(t, l, 1, nil).servers[0]
				other.id = "s2"
				b := &ballot{T: t, voter: voter, leader: other, rival: other, term: 5}
				b.transport = b.listen(other, other.address)
				defer b.transport.Close()
				b.must(voter.start())
				defer voter.stop()
				voter.awaitLeadership()
				voter.stop()

				b.must(voter.start())
				voter.node.ResumeAlone()
				time.Sleep(400 * time.Millisecond)
				if c.call != nil {
					c.call(b)
				}
				time.Sleep(time.Second)
				if got := voter.node.IsLeader(); got != c.wantLeader {
					t.Errorf("IsLeader() 1.4 s after ResumeAlone() = %t, want %t", got, c.wantLeader)
				}
			})
		})
	}
}
