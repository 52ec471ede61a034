package server

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/impl/consensus"
)

// removalTimeout is how long a leaving server waits for its removal from the raft group (Consul: raftRemoveGracePeriod).
const removalTimeout = 5 * time.Second

// leaderOfTwoTimeout is how long a leader of two voters begins new attempts to remove itself. With the default timing, the whole
// leave then ends within the 60 s after which the packaged unit and manifests kill the agent.
const leaderOfTwoTimeout = 25 * time.Second

// Leave removes the server from the raft group if possible, and announces to the other agents that
// it leaves permanently. Close must follow.
//
// A leader with peers first transfers its leadership; if that fails, it removes itself. A follower is
// removed by the leader, which sees it leave.
func (s *Server) Leave(ctx context.Context) error {
	if err := s.PromoteSuccessor(s.ctx); err != nil {
		s.log.Warn("leaving: could not give a successor a vote", "error", err)
	}
	return s.FinishLeave(ctx)
}

// FinishLeave is Leave for a caller that has called PromoteSuccessor itself.
func (s *Server) FinishLeave(ctx context.Context) error {
	group, err := s.Raft().Servers()
	if err != nil {
		return fmt.Errorf("leave: %w", err)
	}
	self := consensus.Server{ID: s.Raft().ID()}
	hasPeers := len(group) > 1 && s.isInGroup(self)
	if hasPeers && s.isOnlyVoter() {
		s.log.Warn("leaving as the only voter: the other servers will have no leader, and may lack writes. Keep this " +
			"server's disk, start it again, and leave when a successor has caught up")
	}
	if hasPeers && s.Raft().IsLeader() {
		if err := s.handOver("", s.handOverTimeout()); err != nil {
			s.log.Warn("leaving: could not hand over leadership", "error", err)
			if err := s.removeSelf(); err != nil {
				s.log.Warn("leaving: could not remove this server from the raft group", "error", err)
			}
		}
	}
	var g errgroup.Group // each pool waits for its message to spread
	g.Go(s.pool.Leave)
	g.Go(s.wan.leave)
	if err := g.Wait(); err != nil {
		return fmt.Errorf("leave the gossip pool: %w", err)
	}
	if !hasPeers {
		return nil
	}
	// The server takes part in raft meanwhile, since its removal may need its vote.
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	if !pollUntil(ctx, func() bool { return !s.isInGroup(self) }) {
		s.log.Warn("leaving: still in the raft group; the leader will remove this server once it sees that it has left")
	}
	return nil
}

// removeSelf removes this leader from the raft group. Of two voters, the other cannot lead without that. So such a leader takes
// no more writes, and repeats the removal while it leads: earlier writes may still be on their way, and raft refuses entries
// for a moment after it has reported a failed transfer.
func (s *Server) removeSelf() error {
	node := s.Raft()
	others, _, err := s.otherVoters()
	if err != nil {
		return err
	}
	if len(others) != 1 {
		return node.RemoveServer(node.ID())
	}
	ctx, cancel := context.WithTimeout(s.ctx, leaderOfTwoTimeout)
	defer cancel()
	resume := s.commits.suspend(ctx)
	defer resume()
	pollUntil(ctx, func() bool {
		err = node.RemoveServer(node.ID())
		return err == nil || !node.IsLeader()
	})
	return err
}
