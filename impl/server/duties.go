package server

import (
	"cmp"
	"context"
	"time"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/gossip"
	"tribune/impl/rpc"
	"tribune/impl/server/leader"
)

// newDuties returns the background work that this server does as the leader. The raft node must be open.
func newDuties(s *Server) *leader.Duties {
	var prober leader.Prober
	if s.config.VerifyFailures {
		prober = dutyServer{s}
	}
	return leader.New(leader.Config{
		Prober:       prober,
		Recaller:     dutyServer{s},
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

// runDuties performs the duties until ctx ends. After an early election it first waits for the skipped timeout, since several
// duties end sessions by timers that start with the term; see package consensus.
func (s *Server) runDuties(ctx context.Context) {
	if rest := s.Raft().SkippedTimeout(); rest > 0 {
		select {
		case <-time.After(rest):
		case <-ctx.Done():
			return
		}
	}
	s.duties.Run(ctx)
}

// dutyServer adapts a Server to leader.Server, leader.Prober and leader.Recaller.
type dutyServer struct{ server *Server }

// Commit implements leader.Server.
func (d dutyServer) Commit(ctx context.Context, t fsm.Type, request any) error {
	_, _, err := d.server.commit(ctx, t, request)
	return err
}

// Replaces implements leader.Server.
func (d dutyServer) Replaces() bool { return d.server.supportsReplace() }

// Members implements leader.Server.
func (d dutyServer) Members() []api.Member {
	return append(d.server.pool.Members(), d.server.pool.Unlisted()...)
}

// Servers implements leader.Server.
func (d dutyServer) Servers() []gossip.Server {
	var removed []gossip.Server // first, so that a listed server with the same ID takes precedence
	for _, m := range d.server.pool.Unlisted() {
		if s, ok := gossip.ServerOf(m, d.server.config.Datacenter); ok {
			removed = append(removed, s)
		}
	}
	listed := append(removed, d.server.eligibleServers()...)
	group, _ := d.Group() // after an error the group cannot be changed anyway
	return append(listed, formerServers(group, listed, d.Members())...)
}

// Probe implements leader.Prober.
func (d dutyServer) Probe(ctx context.Context, m api.Member) bool { return d.server.pool.Probe(ctx, m) }

// Reconnect implements leader.Prober.
func (d dutyServer) Reconnect(m api.Member) { d.server.pool.Reconnect(m) }

// Recall implements leader.Recaller.
func (d dutyServer) Recall(ctx context.Context) { d.server.pool.Recall(ctx) }

// Group implements leader.Server.
func (d dutyServer) Group() ([]consensus.Server, error) { return d.server.Raft().Servers() }

// SetServer implements leader.Server.
func (d dutyServer) SetServer(m consensus.Server) error {
	set := d.server.Raft().AddNonvoter
	if m.Voter {
		set = d.server.Raft().AddVoter
	}
	return d.server.withStallWatch(func() error { return set(m.ID, m.Address) })
}

// RemoveServer implements leader.Server.
func (d dutyServer) RemoveServer(id string) error {
	return d.server.withStallWatch(func() error { return d.server.Raft().RemoveServer(id) })
}

// GroupOf implements leader.Server. It fails for a server of another era, which must not be added.
func (d dutyServer) GroupOf(ctx context.Context, address string) ([]consensus.Server, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	if err := d.server.checkEra(ctx, address); err != nil {
		return nil, err
	}
	return rpc.Call[[]consensus.Server](ctx, d.server.client, address, methodGroup, empty{})
}

// CaughtUp implements leader.Server.
func (d dutyServer) CaughtUp(ctx context.Context, m consensus.Server) bool {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	resp, err := rpc.Call[termResponse](ctx, d.server.client, m.Address, methodTerm, empty{})
	return err == nil && resp.ID == m.ID && !resp.Behind
}
