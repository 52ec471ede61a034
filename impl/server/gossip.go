package server

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/internal/wan"
)

// Members lists the members of the LAN pool, sorted by name.
func (s *Server) Members() []api.Member { return s.pool.Members() }

// Size returns the number of members of the LAN pool.
func (s *Server) Size() int { return s.pool.Size() }

// Reunited returns a channel that receives when a partition may have ended; it must have a single reader.
func (s *Server) Reunited() <-chan struct{} { return s.pool.Reunited() }

// Join contacts agents of the LAN pool for an operator, and returns how many of them it joined; see gossip.Pool.Invite.
func (s *Server) Join(ctx context.Context, addresses []string) (int, error) {
	return s.pool.Invite(ctx, addresses)
}

// VerifyJoin checks the result of a Join; see gossip.Pool.VerifyJoin.
func (s *Server) VerifyJoin(ctx context.Context, address string, before []api.Member) error {
	return s.pool.VerifyJoin(ctx, address, before)
}

// ForceLeave removes a member that is down; see gossip.Pool.Remove. A server is removed from the WAN pool too, even
// if only that pool lists it, and may be given by its name there.
func (s *Server) ForceLeave(name string, prune bool) error {
	wanName := wan.MemberName(strings.TrimSuffix(name, "."+s.config.Datacenter), s.config.Datacenter)
	if !lists(s.Members(), name) && lists(s.MembersWAN(), wanName) {
		return s.ForceLeaveWAN(wanName, prune)
	}
	return s.pool.Remove(name, prune)
}

func lists(members []api.Member, name string) bool {
	return slices.ContainsFunc(members, func(m api.Member) bool { return m.Name == name })
}

// serverRemoved follows an operator's removal of a server from the LAN pool.
func (s *Server) serverRemoved(name string, prune bool) {
	s.leftServers.force(name)
	if s.wan.err == nil {
		s.wan.pool.RemoveLater(wan.MemberName(name, s.config.Datacenter), prune)
	}
}

// Fire sends an event to all agents of the LAN pool; see gossip.Pool.Fire.
func (s *Server) Fire(name string, payload []byte) error { return s.pool.Fire(name, payload) }

const (
	// removalTimeout is how long a leaving server waits for its removal from the raft group
	// (Consul: raftRemoveGracePeriod).
	removalTimeout      = 5 * time.Second
	removalPollInterval = 100 * time.Millisecond
)

// Leave removes the server from the raft group if possible, and announces to the other agents that
// it leaves permanently. Close must follow.
//
// A leader with peers first transfers its leadership; if that fails, it removes itself. A follower is
// removed by the leader, which sees it leave.
func (s *Server) Leave(ctx context.Context) error {
	if err := s.PromoteSuccessor(s.ctx); err != nil {
		s.log.Warn("leaving: could not give a successor a vote", "error", err)
	}
	present, servers, err := s.inGroup()
	if err != nil {
		return fmt.Errorf("leave: %w", err)
	}
	if servers > 1 && s.isOnlyVoter() {
		s.log.Warn("leaving as the only voter: the other servers will have no leader, and may lack writes. Keep this " +
			"server's disk, start it again, and leave when a successor has caught up")
	}
	if present && servers > 1 && s.Raft().IsLeader() {
		if err := s.handOver("", s.handOverTimeout()); err != nil {
			s.log.Warn("leaving: could not hand over leadership", "error", err)
			if err := s.Raft().RemoveServer(s.Raft().ID()); err != nil {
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
	if present && servers > 1 {
		s.awaitRemoval(ctx)
	}
	return nil
}

// inGroup reports whether this server is in the raft group, as far as it knows, and the size of the
// group.
func (s *Server) inGroup() (present bool, servers int, err error) {
	group, err := s.Raft().Servers()
	present = slices.ContainsFunc(group, func(m consensus.Server) bool { return m.ID == s.Raft().ID() })
	return present, len(group), err
}

// awaitRemoval waits until the leader has removed this server from the raft group, for at most
// removalTimeout. The server takes part in raft meanwhile.
func (s *Server) awaitRemoval(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	tick := time.NewTicker(removalPollInterval)
	defer tick.Stop()
	for {
		if present, _, err := s.inGroup(); err != nil || !present {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			s.log.Warn("leaving: still in the raft group; the leader will remove this server once it sees " +
				"that it has left")
			return
		}
	}
}
