package server

import (
	"context"
	"errors"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/catalog"
)

// errMayExist means that a server has not found what a read asks for, but may lack writes from before its start.
var errMayExist = errors.New("this server has not caught up since its start, and cannot tell whether the data exist")

// readBeforeCatchUp handles a stale read on a server that may lack writes that were acknowledged before its start. The
// leader serves it if there is one, or if one appears soon after the start. Otherwise old data are better than none, but
// this server never reports data as absent: load balancers would drop healthy backends. If it cannot tell how much of
// its log is committed, its state may be far older than its last run, so it fails the read.
//
// Its errors are of kind fault.Unavailable, so that client agents try another server.
func (s *Server) readBeforeCatchUp(ctx context.Context, c *call) error {
	noLeader := fault.New(fault.NoLeader, fault.TextNoLeader)
	_, leader := s.Raft().Leader()
	expectsLeader := !s.Raft().HadState() || time.Since(s.Raft().Opened()) < holdTimeout
	if leader == "" && expectsLeader && c.origin == fromAgent {
		return fault.New(fault.Unavailable, "%v", s.explainNoLeader(noLeader))
	}
	if leader != "" || expectsLeader {
		err := s.forwardToLeader(ctx, c)
		if err == nil {
			s.recordLeaderRead(time.Now())
		}
		if !c.retryable(err) || !s.Raft().HadState() || c.origin == fromFollower {
			return err
		}
	}
	err := errMayExist
	if s.Raft().Recent() {
		err = s.readOwnState(ctx, c)
	}
	switch {
	case errors.Is(err, errMayExist):
		return fault.New(fault.Unavailable, "%v (%w)", s.explainNoLeader(noLeader), err)
	case errors.Is(err, errTooStale):
		return fault.New(fault.Unavailable, "%v", s.explainNoLeader(noLeader))
	}
	return err
}

// doubtAbsence returns errMayExist if a lookup for c has found nothing in a state that may be incomplete, and otherwise
// err, the lookup's error.
func (s *Server) doubtAbsence(c *call, found bool, err error) error {
	absent := err == nil && !found || fault.Of(err) == fault.NotFound
	if absent && c.readsOwnState() && !s.Raft().CaughtUp() {
		return errMayExist
	}
	return err
}

// OwnChecks returns the checks of this server's node in its own state, regardless of ACLs. It returns none until the server
// has caught up since its start.
func (s *Server) OwnChecks() ([]api.HealthCheck, error) {
	if !s.Raft().CaughtUp() {
		return nil, nil
	}
	_, checks, err := catalog.ChecksOfNode(s.fsm.Store().Read(), nil, s.config.NodeName)
	return checks, err
}
