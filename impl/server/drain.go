package server

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/fault"
	"tribune/impl/internal/request"
	"tribune/impl/rpc"
)

const (
	// handOverTimeout is how long a leader that stops waits for its successor.
	handOverTimeout = 2 * time.Second
	// drainTimeout is how long a server that stops waits for the requests of other agents.
	drainTimeout = 2 * time.Second
)

// Drain prepares a planned stop, so that it fails no request of another agent. It hands over the leadership, sends
// blocking queries and new requests to other servers, and completes the rest. That normally takes a few round trips,
// and at most four seconds. Close must follow.
func (s *Server) Drain() {
	if err := s.handOver(); err != nil {
		s.log.Warn("stopping: could not hand over leadership", "error", err)
	}
	s.stopServing()
	ctx, cancel := context.WithTimeout(s.ctx, drainTimeout)
	defer cancel()
	s.rpc.Drain(ctx)
}

// errStopping returns the error that makes another agent send its request elsewhere.
func errStopping() error {
	return fault.Interrupted(fault.New(fault.Unavailable, "this server is shutting down"))
}

// dispatchUntilDrained is dispatch for the request of another agent. Drain ends it if it is a blocking query.
func (s *Server) dispatchUntilDrained(ctx context.Context, c *request.Call, from origin) error {
	if !c.Blocks() {
		return s.dispatch(ctx, c, from)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(s.serving, cancel)
	defer stop()
	err := s.dispatch(ctx, c, from)
	if s.serving.Err() != nil {
		return errStopping()
	}
	return err
}

// handOver makes another voter the leader, if this server leads and is not the only one.
func (s *Server) handOver() error {
	node := s.Raft()
	if !node.IsLeader() {
		return nil
	}
	others, _, err := s.otherVoters()
	if err != nil || len(others) == 0 {
		return err
	}
	ctx, cancel := context.WithTimeout(s.ctx, handOverTimeout)
	defer cancel()
	// raft's own choice is the longest log, even that of a server that is down.
	ready := pollVoters(ctx, others, 1, s.canSucceed)
	if len(ready) == 0 {
		return errors.New("no other voter is reachable and up to date")
	}
	successor := ready[0]
	s.log.Info("handing over leadership", "id", successor.ID, "address", successor.Address)
	resume := s.commits.suspend(ctx)
	defer resume()
	node.StartTransfer(successor)
	elected := func() bool { // until then the successor may need this server's vote
		id, _ := node.Leader()
		return id != "" && id != node.ID()
	}
	if !pollUntil(ctx, elected) {
		return fmt.Errorf("the server at %s was not elected within %v", successor.Address, handOverTimeout)
	}
	return nil
}

// canSucceed reports whether a voter follows this leader and has all committed entries.
func (s *Server) canSucceed(ctx context.Context, m consensus.Server) bool {
	own := s.Raft().Status()
	p, err := rpc.Call[progress](ctx, s.client, m.Address, methodProgress, empty{})
	if fault.Of(err) == fault.Unavailable && ctx.Err() == nil {
		s.client.Drop(m.Address) // the voter may have just restarted, while the connection still backs off
		p, err = rpc.Call[progress](ctx, s.client, m.Address, methodProgress, empty{})
	}
	follows := p.ID == m.ID && p.Term == own.Term && p.Contact < s.Raft().Lease()
	return err == nil && follows && p.Last >= own.Committed
}

// commitGate keeps commands out of the log during a transfer of leadership. raft does not wait for the pending ones,
// whose outcome would then be unknown to their clients.
type commitGate struct {
	pending     atomic.Int64
	suspensions atomic.Int64
}

// enter reports whether a command may be committed. If so, leave must follow.
func (g *commitGate) enter() bool {
	g.pending.Add(1) // first, so that suspend cannot miss the command
	if g.suspensions.Load() > 0 {
		g.leave()
		return false
	}
	return true
}

func (g *commitGate) leave() { g.pending.Add(-1) }

// suspend refuses commands until resume is called. It waits for the pending ones, for at most half of handOverTimeout.
func (g *commitGate) suspend(ctx context.Context) (resume func()) {
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout/2)
	defer cancel()
	g.suspensions.Add(1)
	pollUntil(ctx, func() bool { return g.pending.Load() == 0 })
	return func() { g.suspensions.Add(-1) }
}

// pollUntil waits for a condition that is about to hold, and reports whether it did before ctx ended.
func pollUntil(ctx context.Context, holds func() bool) bool {
	const interval = 2 * time.Millisecond
	for !holds() {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(interval):
		}
	}
	return true
}
