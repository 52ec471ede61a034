package server

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/fault"
	"tribune/impl/rpc"
	"tribune/impl/store"
)

// A follower need not forward a read if it has the leader's state. After the read has arrived, it asks the leader for
// the index of that state. If its own state has the same index, the two are equal, and the follower returns what the
// leader would have returned at that moment. (Ongaro's thesis, section 6.4.) All reads that are waiting share one
// question, and no result crosses the network.
//
// A follower with any other index forwards the read. One that is behind would have to wait for the leader's next
// message to learn of the commit. One that is ahead could return a write that the leader has committed but not
// applied, and that a later read from the leader would miss.

const (
	// mirrorTimeout is how long a follower waits for the leader's index.
	mirrorTimeout = 200 * time.Millisecond
	// mirrorPause is how long it forwards all reads after a question that was of no use, such as one to an
	// earlier release.
	mirrorPause = 200 * time.Millisecond
)

// mirror holds a follower's questions for the leader's index. The result of a round is a state that the leader had
// during the round, or nil.
type mirror struct {
	plain, consistent *rounds[*store.Txn]
	failed            atomic.Pointer[time.Time] // when a round last had no result; may be nil
}

// indexRequest asks the leader for the index of its state.
type indexRequest struct {
	Consistent bool   // the leader must confirm its leadership
	ID         string // the follower
	Term       uint64 // the follower's term, after its reads arrived
	Rules      readRules
}

// readRules are the settings of a server that affect the results of reads.
type readRules struct{ ACLs, DefaultAllow, KeyListPolicy, Secondary bool }

func (s *Server) readRules() readRules {
	c := s.config.ACL
	return readRules{c.Enabled, c.DefaultAllow, c.KeyListPolicy, s.acl.Secondary()}
}

// readMirrored tries to handle c on this follower, and reports whether it did. All errors are left to the leader.
func (s *Server) readMirrored(ctx context.Context, c *call) bool {
	if !s.mayMirror(ctx, *c) {
		return false
	}
	questions := s.mirror.plain
	if c.Query.RequireConsistent {
		questions = s.mirror.consistent
	}
	r := questions.join()
	select {
	case <-r.done:
	case <-ctx.Done():
		return false
	case <-s.ctx.Done():
		return false
	}
	local := *c
	local.leaderState = r.result
	return r.result != nil && s.execute(ctx, &local, nil) == nil
}

// mayMirror reports whether asking for the leader's index is likely to save c from being forwarded.
func (s *Server) mayMirror(ctx context.Context, c call) bool {
	if !c.endpoint.mirrored || c.Query.MinQueryIndex > 0 || c.origin == fromFollower || !s.Raft().IsIdleFollower() {
		return false
	}
	if failed := s.mirror.failed.Load(); failed != nil && time.Since(*failed) < mirrorPause {
		return false
	}
	// The leader's clock decides whether a token has expired. In a secondary datacenter its cache of tokens counts too.
	return !s.config.ACL.Enabled ||
		!s.acl.Secondary() && s.authorize(ctx, &c, s.fsm.Store().Read(), nil) == nil && c.Recheck.IsZero()
}

// fetchLeaderState asks for the leader's index, and returns this server's state if it has that index, or else nil.
func (s *Server) fetchLeaderState(consistent bool) (state *store.Txn) {
	ctx, cancel := context.WithTimeout(s.ctx, mirrorTimeout)
	defer cancel()
	node := s.Raft()
	if _, address := node.Leader(); address != "" {
		question := indexRequest{consistent, node.ID(), node.Status().Term, s.readRules()}
		if index, err := rpc.Call[uint64](ctx, s.client, address, methodIndex, question); err == nil {
			node.CaptureAt(index, func() { state = s.fsm.Store().Read() })
		}
	}
	if state == nil {
		s.mirror.failed.Store(new(time.Now()))
	}
	return state
}

// stateIndex returns the raft index of the state from which this leader would serve a read now.
func (s *Server) stateIndex(ctx context.Context, _ *call, r indexRequest) (index uint64, err error) {
	ended, leads := s.leads()
	switch {
	case !leads:
		return 0, fault.New(fault.NotLeader, "%w", consensus.ErrNotLeader)
	case r.Rules != s.readRules():
		return 0, fault.New(fault.Invalid, "the leader has other ACL settings")
	case r.Consistent && !s.confirmedBy(r, ended):
		if err := s.timedConfirm(ctx, ended); err != nil {
			return 0, err
		}
	}
	s.Raft().Capture(func(applied uint64) { index = applied })
	return index, nil
}

// confirmedBy reports whether a follower's question is itself a confirmation of the leadership that ended identifies,
// for the reads of that follower. It is if the two servers are a majority, and both have been in the leader's term
// since those reads arrived; see confirm.go.
func (s *Server) confirmedBy(r indexRequest, ended <-chan struct{}) bool {
	group, err := s.Raft().Servers()
	voters := slices.DeleteFunc(group, func(m consensus.Server) bool { return !m.Voter })
	others := slices.DeleteFunc(slices.Clone(voters), func(m consensus.Server) bool {
		return m.ID == r.ID || m.ID == s.Raft().ID()
	})
	term, current := s.leadership.currentTerm()
	return err == nil && 2*len(others) < len(voters) && current == ended && r.Term == term
}
