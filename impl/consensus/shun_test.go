package consensus_test

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/consensus"
)

// send sends a heartbeat of any server, and returns the voter's error.
func (b *ballot) send(from *server, term uint64) error {
	request := &raft.AppendEntriesRequest{RPCHeader: from.header(), Term: term}
	//lint:ignore SA1019 the field carries the promise
	request.Leader = consensus.FirstPromise(true)
	return b.transport.AppendEntries("s1", b.target(), request, &raft.AppendEntriesResponse{})
}

func TestShunKeepsTheLeaseAndEnds(t *testing.T) {
	inBallot(t, func(b *ballot) {
		defer b.listen(b.leader, b.leader.address).Close() // so the leader does not seem gone
		b.heartbeat(true)
		if !b.voter.node.Shun(b.leader.id, b.term) {
			b.Fatal("Shun() = false, want true")
		}
		time.Sleep(700 * time.Millisecond)
		if err := b.send(b.leader, b.term); err == nil {
			b.Error("a heartbeat of the shunned leader succeeds, want an error")
		}
		b.wantPreVote(false)
		time.Sleep(100 * time.Millisecond)
		b.wantPreVote(true)

		time.Sleep(3500 * time.Millisecond)
		b.heartbeat(true)
		b.wantPreVote(false)
	})
}

func TestOnlyCurrentLeaderHandsOver(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(b *ballot)
		isObeyed  bool
	}{
		"in its term":         {func(*ballot) {}, true},
		"while it is shunned": {func(b *ballot) { b.voter.node.Shun(b.leader.id, b.term) }, true},
		"after its successor": {func(b *ballot) { b.must(b.send(b.rival, b.term+1)) }, false},
		"after a vote": {func(b *ballot) {
			time.Sleep(800 * time.Millisecond)
			b.wantVote(true)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBallot(t, func(b *ballot) {
				b.heartbeat(true)
				c.meanwhile(b)
				before := b.voter.node.Status().Term
				err := b.transport.TimeoutNow("s1", b.target(), &raft.TimeoutNowRequest{RPCHeader: b.leader.header()}, &raft.TimeoutNowResponse{})
				time.Sleep(100 * time.Millisecond)
				hasBegunElection := b.voter.node.Status().Term > before
				if hasBegunElection != c.isObeyed || (err == nil) != c.isObeyed {
					b.Errorf("TimeoutNow() = %v, and an election begins: %t; want one: %t", err, hasBegunElection, c.isObeyed)
				}
			})
		})
	}
}
