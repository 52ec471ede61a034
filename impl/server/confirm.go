package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/fault"
	"tribune/impl/rpc"
)

// A consistent read asks a majority of the servers for their terms after it was called. If none of
// their terms is later than the leader's, no later leader had been elected when the read was
// called: a majority would have entered its term first, and two majorities have a server in common.
// So the leader, which has applied all writes that it acknowledged, knows every write acknowledged
// before. (Ongaro's thesis, section 6.4.)
//
// raft.VerifyLeader makes the same promise but can break it: it also counts responses of followers
// that were sent before its call. A leader that was paused finds such responses in its sockets when
// it resumes.

// vote is a server's response to a request for its term.
type vote struct {
	ID     string
	Term   uint64
	Behind bool // some writes acknowledged before its start are missing
}

// round is one request to a majority. All reads that arrive before it begins share it.
type round struct {
	done chan struct{}
	term uint64 // term confirmed by a majority; 0: none
}

// quorum holds the next round.
type quorum struct {
	mu         sync.Mutex
	next       *round
	kick       chan struct{}
	responsive []string // servers that responded in the last round; only for askQuorum
}

// hedgeDelay is the time after which all other servers are asked too, if the first ones have not responded.
const hedgeDelay = 50 * time.Millisecond

func (q *quorum) join() *round {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.next == nil {
		q.next = &round{done: make(chan struct{})}
	}
	select {
	case q.kick <- struct{}{}:
	default:
	}
	return q.next
}

func (q *quorum) take() *round {
	q.mu.Lock()
	defer q.mu.Unlock()
	r := q.next
	q.next = nil
	return r
}

// confirm returns nil if a majority confirmed, after the call, that this server leads, in the
// leadership term of the channel ended.
func (s *Server) confirm(ctx context.Context, ended <-chan struct{}) error {
	r := s.quorum.join()
	select {
	case <-r.done:
	case <-ended:
	case <-s.ctx.Done():
	case <-ctx.Done():
		return fault.Wrap(fault.Unknown, ctx.Err())
	}
	if isClosed(r.done) && r.term != 0 {
		if term, now := s.leadership.now(); now == ended && term == r.term {
			return nil
		}
	}
	return fault.New(fault.NotLeader, "%w", consensus.ErrNotLeader)
}

// askQuorum runs the rounds.
func (s *Server) askQuorum() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-s.quorum.kick:
		}
		if r := s.quorum.take(); r != nil {
			r.term = s.confirmTerm()
			close(r.done)
		}
	}
}

// confirmTerm returns the term in which this server leads if no majority has a later term, else 0.
// It first asks as many servers as needed, and the rest if the responses take too long.
func (s *Server) confirmTerm() uint64 {
	term, ended := s.leadership.now()
	others, needed, err := s.electorate()
	if term == 0 || err != nil {
		return 0
	}
	ctx, cancel := context.WithTimeout(s.ctx, statusTimeout)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	votes := make(chan vote, len(others)) // refusals have no ID
	asked := 0
	ask := func(n int) {
		for ; asked < min(n, len(others)); asked++ {
			m := others[asked]
			asking.Go(func() {
				v, err := rpc.Call[vote](ctx, s.client, m.Address, methodTerm, nothing{})
				if err != nil || v.ID != m.ID || v.Term > term {
					v = vote{}
				}
				votes <- v
			})
		}
	}
	ask(needed)
	late := time.NewTimer(hedgeDelay)
	defer late.Stop()
	var yes []string
	for no := 0; len(yes) < needed; {
		select {
		case v := <-votes:
			if v.ID != "" {
				yes = append(yes, v.ID)
				continue
			}
			if no++; no > len(others)-needed {
				return 0
			}
			ask(asked + 1)
		case <-late.C:
			ask(len(others))
		case <-ended:
			return 0
		}
	}
	s.quorum.responsive = yes
	return term
}

// electorate returns the servers to ask, starting with the last ones to respond, and the number of
// responses that form a majority together with this server.
func (s *Server) electorate() (others []consensus.Server, needed int, err error) {
	group, err := s.Raft().Servers()
	voters := 0
	self := 0
	for _, m := range group {
		switch {
		case !m.Voter:
			continue
		case m.ID == s.Raft().ID():
			self = 1
		case slices.Contains(s.quorum.responsive, m.ID):
			others = slices.Insert(others, 0, m)
		default:
			others = append(others, m)
		}
		voters++
	}
	return others, voters/2 + 1 - self, err
}

// term responds to a leader that checks its leadership.
func (s *Server) term(context.Context, *call, nothing) (vote, error) {
	return vote{s.Raft().ID(), s.Raft().Status().Term, !s.Raft().CaughtUp()}, nil
}
