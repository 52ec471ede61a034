package server

import (
	"context"
	"time"

	"tribune/impl/fault"
	"tribune/impl/internal/cutoff"
	"tribune/impl/internal/request"
)

const (
	// holdTimeout is how long a request waits for a leader before it is refused.
	holdTimeout = request.HoldTimeout
	// leaderOverdue is the age of raft's last contact from which the leader is suspected. It sends ten messages a second.
	leaderOverdue = 500 * time.Millisecond
)

// retryable reports whether c may be sent to the leader again after the error err.
func (c *call) retryable(err error) bool {
	kind := fault.Of(err)
	return kind == fault.NoLeader || kind == fault.NotLeader || c.Retryable(err)
}

// forwardToLeader sends c to the leader, which may be this server. It retries after a retryable error for up to
// holdTimeout, and a blocking query until this server is cut off (package cutoff).
// It does not retry while the raft node is closed, or if c came from a follower, which does the retrying itself.
func (s *Server) forwardToLeader(ctx context.Context, c *call) error {
	if c.origin == fromFollower {
		return s.tryLeader(ctx, c)
	}
	stopping := s.serving
	if c.origin == fromSelf {
		stopping = s.ctx // the request has no other server to go to
	}
	watchesLeader := c.WatchesLeader(s.config.Datacenter)
	if watchesLeader {
		var release func()
		ctx, release = s.contact.Guard(ctx)
		defer release()
	}
	var retries request.Retries
	retries.Restart()
	for {
		start := time.Now()
		err := s.tryLeader(ctx, c)
		if cutOff := cutoff.Err(ctx); cutOff != nil {
			return s.explainNoLeader(cutOff)
		}
		if err == nil || !c.retryable(err) || s.Raft().Closed() {
			return err
		}
		retries.Failed(c.Call, time.Since(start))
		if watchesLeader {
			retries.Extend(c.Call, s.contact.Deadline())
		}
		if watchesLeader || fault.Of(err) == fault.NotLeader {
			err = fault.New(fault.NoLeader, fault.TextNoLeader)
		}
		pause, ok := retries.Pause()
		if !ok {
			return s.explainNoLeader(err)
		}
		select {
		case <-ctx.Done():
			return s.explainNoLeader(err)
		case <-stopping.Done():
			return errStopping()
		case <-time.After(pause):
		}
	}
}

// tryLeader sends c once to the presumed leader. It sets no timeout: followLeader withdraws c if that server is lost.
func (s *Server) tryLeader(ctx context.Context, c *call) error {
	c.Attempt(s.config.Times.Query)
	if ended, leads := s.leads(); leads {
		defer s.metrics.observeLatency(c.Name, time.Now())
		return s.execute(ctx, c, ended)
	}
	if c.origin == fromFollower {
		return fault.New(fault.NotLeader, "this server is not the leader")
	}
	if s.Raft().Closed() && s.ctx.Err() == nil {
		return s.errRaftClosed()
	}
	id, address := s.Raft().Leader()
	if address == "" || id == s.Raft().ID() {
		return fault.New(fault.NoLeader, fault.TextNoLeader)
	}
	if err := s.acl.CheckLeaderEnforces(address); err != nil && c.endpoint.checkACL != nil {
		return err
	}
	if s.Raft().Contact() > leaderOverdue {
		s.client.Suspect(address)
	}
	return c.Forward(ctx, s.client, address, fromFollower.prefix())
}

// followLeader withdraws the forwarded requests from a server that no longer counts as the leader. A blocking query
// would otherwise wait there unnoticed, while the next leader confirms this server (package cutoff).
func (s *Server) followLeader() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-s.Raft().LeaderChanges():
			_, leader := s.Raft().Leader()
			s.client.WithdrawAllBut(leader)
		}
	}
}

// isFormerLeader implements rpc.Failover, for a request that chose its server just before followLeader acted. Only the
// leader can take a forwarded request, so the request waits while a silent server still counts as the leader.
func (s *Server) isFormerLeader(_ context.Context, silent string) bool {
	node := s.Raft()
	_, leader := node.Leader()
	timedOut := node.Contact() > 2*node.Lease() // raft itself does not notice that while it waits for the disk or a snapshot
	return leader != silent || timedOut
}
