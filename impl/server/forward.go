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
	// leaderTimeout is how long the leader may take for a forwarded read or idempotent write, in addition to the
	// wait of a blocking query. Other writes have no such timeout, since giving up leaves their outcome unknown.
	leaderTimeout = 5 * time.Second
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
		return s.tryLeader(ctx, c, c.Attempt(s.config.Times.Query))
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
		err := s.tryLeader(ctx, c, c.Attempt(s.config.Times.Query))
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

// tryLeader sends c once to the presumed leader, which may block for up to wait.
func (s *Server) tryLeader(ctx context.Context, c *call, wait time.Duration) error {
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
	if c.Kind != request.Write {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait+leaderTimeout)
		defer cancel()
	}
	return s.client.Invoke(ctx, address, fromFollower.prefix()+c.Name, c.Request, c.Response)
}
