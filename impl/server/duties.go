package server

import (
	"cmp"
	"context"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/gossip"
	"tribune/impl/leader"
	"tribune/impl/rpc"
)

// newDuties returns the background work that this server does while it leads. The raft node must be open.
func newDuties(s *Server) *leader.Duties {
	return leader.New(leader.Config{
		Server:       dutyServer{s},
		State:        s.fsm.Store(),
		Logger:       s.log,
		RaftID:       s.Raft().ID(),
		Node:         s.config.Node,
		NodeName:     s.config.NodeName,
		Datacenter:   s.config.Datacenter,
		Expect:       s.config.BootstrapExpect,
		Autopilot:    s.config.Raft.Autopilot,
		Reconnect:    cmp.Or(s.config.Gossip.Reconnect, gossip.DefaultReconnect),
		ReapServices: s.config.ReapServices,
	})
}

// dutyServer adapts a Server to leader.Server.
type dutyServer struct{ server *Server }

// Commit implements leader.Server.
func (l dutyServer) Commit(ctx context.Context, t fsm.Type, request any) error {
	_, _, err := l.server.commit(ctx, t, request)
	return err
}

// Replaces implements leader.Server.
func (l dutyServer) Replaces() bool { return l.server.supportsReplace() }

// Members implements leader.Server.
func (l dutyServer) Members() []api.Member { return l.server.pool.Members() }

// Servers implements leader.Server.
func (l dutyServer) Servers() []gossip.Server { return l.server.eligibleServers() }

// Group implements leader.Server.
func (l dutyServer) Group() ([]consensus.Server, error) { return l.server.Raft().Servers() }

// SetServer implements leader.Server.
func (l dutyServer) SetServer(m consensus.Server) error {
	set := l.server.Raft().AddNonvoter
	if m.Voter {
		set = l.server.Raft().AddVoter
	}
	return l.server.withStallWatch(func() error { return set(m.ID, m.Address) })
}

// RemoveServer implements leader.Server.
func (l dutyServer) RemoveServer(id string) error {
	return l.server.withStallWatch(func() error { return l.server.Raft().RemoveServer(id) })
}

// GroupOf implements leader.Server.
func (l dutyServer) GroupOf(ctx context.Context, address string) ([]consensus.Server, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	return rpc.Call[[]consensus.Server](ctx, l.server.client, address, methodGroup, empty{})
}

// CaughtUp implements leader.Server.
func (l dutyServer) CaughtUp(ctx context.Context, m consensus.Server) bool {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	v, err := rpc.Call[termResponse](ctx, l.server.client, m.Address, methodTerm, empty{})
	return err == nil && v.ID == m.ID && !v.Behind
}
