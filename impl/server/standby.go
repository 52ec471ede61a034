package server

import (
	"context"
	"errors"
	"fmt"

	"tribune/impl/consensus"
	"tribune/impl/gossip"
)

// A rolling update starts the successor of an only server before it stops that server. The first server must not come to
// need its successor, so the successor gets the data, but no vote yet (leader.Standby). It leads after the voter has
// left, or after an operator's recovery. It never takes over by itself: a voter that is silent may still accept writes.

// PromoteSuccessor prepares the Leave of an only voter: it waits until a non-voter has the data, and gives it a vote.
// After an error, a Leave would strand a running server without a leader. If the group has other voters, or no non-voter
// responds, PromoteSuccessor does nothing.
func (s *Server) PromoteSuccessor(ctx context.Context) error {
	if !s.isOnlyVoter() {
		return nil
	}
	candidates, err := s.runningNonvoters(ctx)
	if err != nil || len(candidates) == 0 {
		return err
	}
	timeout := s.handOverTimeout()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if !pollUntil(ctx, s.Raft().IsLeader) { // it may have just started
		return errors.New("this server does not lead, so it cannot give its successor a vote")
	}
	successor, err := s.firstReady(ctx, candidates, timeout)
	if err != nil {
		return err
	}
	s.log.Info("promoting the successor of this only voter", "id", successor.ID, "address", successor.Address)
	if err := s.Raft().AddVoter(successor.ID, successor.Address); err != nil {
		return fmt.Errorf("give the server at %s a vote: %w", successor.Address, err)
	}
	return nil
}

// runningNonvoters returns the non-voters that respond, and are not leaving themselves.
func (s *Server) runningNonvoters(ctx context.Context) ([]consensus.Server, error) {
	peers, err := s.listPeers()
	if err != nil {
		return nil, err
	}
	var nonvoters []consensus.Server
	timeout := statusTimeout
	for _, p := range peers {
		isLeaving := p.member.Status == gossip.StatusLeaving || p.member.Status == gossip.StatusLeft
		if p.Voter || isLeaving {
			continue
		}
		nonvoters = append(nonvoters, p.Server)
		if p.member.Status == gossip.StatusAlive { // on a slow link, the request may queue behind the data
			timeout = max(timeout, s.handOverTimeout())
		}
	}
	askCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	running := pollVoters(askCtx, nonvoters, len(nonvoters), func(ctx context.Context, m consensus.Server) bool {
		p, err := s.progressOf(ctx, m.Address)
		return err == nil && p.ID == m.ID
	})
	return running, ctx.Err() // a caller that has given up has learned nothing about them
}
