package consensus_test

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
	"tribune/impl/consensus"
)

// A ballot is a group of three with the default timing, in which only the voter runs. The test sends the messages of the
// leader and of the rival, whose own ports refuse connections.
type ballot struct {
	*testing.T
	voter, leader, rival *server
	transport            *raft.NetworkTransport
	term                 uint64 // the leader's
}

func inBallot(t *testing.T, f func(b *ballot)) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		g := newGroup(t, l, 3, func(c *consensus.Config) { c.Multiplier = 5 })
		b := &ballot{T: t, voter: g.servers[0], leader: g.servers[1], rival: g.servers[2], term: 2}
		b.must(b.voter.start())
		defer b.voter.stop()
		b.transport = b.listen(b.rival, ":9000")
		defer b.transport.Close()
		f(b)
	})
}

func (b *ballot) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// listen returns a transport that pools no connections, and responds to nothing by itself.
func (b *ballot) listen(s *server, address string) *raft.NetworkTransport {
	s.machine.Enter()
	listener, err := net.Listen("tcp", address)
	b.must(err)
	return raft.NewNetworkTransport(tcpLayer{listener}, 0, time.Minute, io.Discard)
}

func (s *server) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(s.id), Addr: []byte(s.address)}
}

func (b *ballot) target() raft.ServerAddress { return raft.ServerAddress(b.voter.address) }

func (b *ballot) heartbeat(keepsReadLease bool) {
	request := &raft.AppendEntriesRequest{RPCHeader: b.leader.header(), Term: b.term}
	//lint:ignore SA1019 the field carries the promise
	request.Leader = consensus.FirstPromise(keepsReadLease)
	b.must(b.transport.AppendEntries("s1", b.target(), request, &raft.AppendEntriesResponse{}))
}

func (b *ballot) wantPreVote(want bool) {
	b.Helper()
	request := &raft.RequestPreVoteRequest{RPCHeader: b.rival.header(), Term: b.term + 1, LastLogIndex: 1, LastLogTerm: 1}
	var resp raft.RequestPreVoteResponse
	if err := b.transport.RequestPreVote("s1", b.target(), request, &resp); err != nil || resp.Granted != want {
		b.Errorf("RequestPreVote() = %t, %v; want %t", resp.Granted, err, want)
	}
}

func (b *ballot) wantVote(want bool) {
	b.Helper()
	request := &raft.RequestVoteRequest{RPCHeader: b.rival.header(), Term: b.term + 1, LastLogIndex: 1, LastLogTerm: 1}
	var resp raft.RequestVoteResponse
	if err := b.transport.RequestVote("s1", b.target(), request, &resp); err != nil || resp.Granted != want {
		b.Errorf("RequestVote() = %t, %v; want %t", resp.Granted, err, want)
	}
}

func TestEarlyVote(t *testing.T) {
	for name, c := range map[string]struct {
		keepsReadLease, accepts bool
		silence                 time.Duration
		want                    bool
	}{
		"after the lease":            {keepsReadLease: true, silence: 800 * time.Millisecond, want: true},
		"within the lease's margin":  {keepsReadLease: true, silence: 700 * time.Millisecond},
		"leader of 0.6.0":            {silence: 4 * time.Second},
		"leader that is only silent": {keepsReadLease: true, accepts: true, silence: 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inBallot(t, func(b *ballot) {
				if c.accepts {
					defer b.listen(b.leader, b.leader.address).Close()
				}
				b.heartbeat(c.keepsReadLease)
				time.Sleep(c.silence)
				b.wantPreVote(c.want)
				b.wantVote(c.want)
			})
		})
	}
}

func TestLeaderThatReturnsAfterThePreVoteKeepsItsVoter(t *testing.T) {
	inBallot(t, func(b *ballot) {
		b.heartbeat(true)
		time.Sleep(800 * time.Millisecond)
		b.wantPreVote(true)
		b.heartbeat(true)
		b.wantVote(false)
	})
}

func TestEarlyCandidateClaimsNoTransferAndYieldsToItsLeader(t *testing.T) {
	for _, leaderReturns := range []bool{false, true} {
		t.Run("", func(t *testing.T) {
			inBallot(t, func(b *ballot) {
				other := b.listen(b.rival, b.rival.address)
				defer other.Close()
				b.heartbeat(true)
				rpc := <-other.Consumer()
				if _, ok := rpc.Command.(*raft.RequestPreVoteRequest); !ok {
					b.Fatalf("the first request is a %T, want one for a pre-vote", rpc.Command)
				}
				if leaderReturns {
					b.heartbeat(true)
				}
				rpc.Respond(&raft.RequestPreVoteResponse{Term: b.term + 1, Granted: true}, nil)
				select {
				case rpc := <-other.Consumer():
					if r, ok := rpc.Command.(*raft.RequestVoteRequest); !ok || r.LeadershipTransfer || leaderReturns {
						b.Errorf("leader returns: %t; got %+v, want a plain request for a vote, or none after a return",
							leaderReturns, rpc.Command)
					}
				case <-time.After(500 * time.Millisecond):
					if !leaderReturns {
						b.Error("no request follows the pre-vote, want one for a vote")
					}
				}
			})
		})
	}
}

func TestRestartedVoterKeepsTheLease(t *testing.T) {
	inBallot(t, func(b *ballot) {
		b.heartbeat(true)
		heard := time.Now()
		b.voter.stop()
		b.must(b.voter.start())
		b.wantVote(true)
		if got, lease := time.Since(heard), b.voter.node.ReadLease(); got <= lease {
			b.Errorf("the vote came %v after the leader's message, want more than %v", got, lease)
		}
	})
}

func TestCloseFailsTheWaitForAnEarlierLease(t *testing.T) {
	inBallot(t, func(b *ballot) {
		b.voter.stop()
		b.must(b.voter.start())
		node := b.voter.node
		result := make(chan error)
		go func() { result <- node.AwaitEarlierLease() }()
		time.Sleep(100 * time.Millisecond)
		b.voter.stop()
		if err := <-result; err == nil {
			b.Error("AwaitEarlierLease() = nil when the Node closes within the lease, want an error")
		}
	})
}

func TestLoserVotesAfterTheWinnerIsLost(t *testing.T) {
	inBallot(t, func(b *ballot) {
		b.heartbeat(false)
		b.must(b.transport.TimeoutNow("s1", b.target(), &raft.TimeoutNowRequest{RPCHeader: b.leader.header()}, &raft.TimeoutNowResponse{}))
		time.Sleep(time.Second)
		b.term++
		b.heartbeat(false)
		time.Sleep(4 * time.Second)
		b.wantPreVote(false)
		time.Sleep(2 * time.Second)
		b.wantPreVote(true)
		b.wantVote(true)
	})
}

func TestSkippedTimeout(t *testing.T) {
	for name, c := range map[string]struct{ silence, sinceVote, want time.Duration }{
		"after an early vote":      {time.Second, 2 * time.Second, 3 * time.Second},
		"long after an early vote": {time.Second, 6 * time.Second, 0},
		"after a longer silence":   {3 * time.Second, 0, 3500 * time.Millisecond},
		"just before the timeout":  {4900 * time.Millisecond, 0, 1600 * time.Millisecond},
		"after a vote in due time": {6 * time.Second, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inBallot(t, func(b *ballot) {
				b.heartbeat(true)
				time.Sleep(c.silence)
				b.wantVote(true)
				time.Sleep(c.sinceVote)
				if got := b.voter.node.SkippedTimeout().Round(100 * time.Millisecond); got != c.want {
					b.Errorf("SkippedTimeout() = %v, want %v", got, c.want)
				}
			})
		})
	}
}
