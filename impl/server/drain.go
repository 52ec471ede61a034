package server

import (
	"context"
	"errors"
	"time"

	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/request"
)

const (
	// stopHandOverTimeout is how long a leader that stops waits for its successor.
	stopHandOverTimeout = 2 * time.Second
	// drainTimeout is how long a server that stops waits for the requests of other agents.
	drainTimeout = 2 * time.Second
)

// Drain prepares a planned stop, so that it fails no request of another agent. It hands over the leadership, sends
// blocking queries and new requests to other servers, and completes the rest. That normally takes a few round trips,
// and at most four seconds. Close must follow.
func (s *Server) Drain() {
	err := s.handOver("", stopHandOverTimeout)
	if err != nil && !errors.Is(err, consensus.ErrNotLeader) && !errors.Is(err, errNoOtherVoter) {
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
