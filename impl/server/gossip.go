package server

import (
	"context"
	"slices"
	"strings"

	"tribune/impl/api"
	"tribune/impl/server/wan"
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
