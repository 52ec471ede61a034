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
