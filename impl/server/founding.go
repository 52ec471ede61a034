package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"tribune/impl/consensus"
	"tribune/impl/gossip"
	"tribune/impl/internal/clusterid"
	"tribune/impl/rpc"
)

// Operators leave bootstrap in the file of a cluster's first server. If that server later loses its disk, it must not
// create a second cluster beside the first. So before a server creates a cluster alone, it asks its retry_join.

// founding is the decision of a server that may create a cluster alone.
type founding struct {
	deciding sync.Mutex
	decided  chan struct{} // closed when the decision is made, or none is needed
	joins    bool          // another cluster exists; valid once decided is closed
}

// foundsAlone reports whether this server has no raft log, and needs no other server to create a cluster.
func (s *Server) foundsAlone() bool {
	return !s.Raft().HadState() && (s.config.Bootstrap || s.config.BootstrapExpect == 1)
}

// RetryJoin is Join for the addresses of retry_join. It first decides whether a server with Config.AwaitsJoin creates a
// cluster. If it cannot tell yet, it returns an error and joins nothing.
func (s *Server) RetryJoin(ctx context.Context, addresses []string) (int, error) {
	addresses, err := s.decideFounding(ctx, addresses)
	if err != nil {
		return 0, err
	}
	return s.pool.Join(ctx, addresses)
}

// decideFounding makes the decision unless it is made, and returns the addresses to join.
func (s *Server) decideFounding(ctx context.Context, addresses []string) ([]string, error) {
	s.founding.deciding.Lock()
	defer s.founding.deciding.Unlock()
	if isClosed(s.founding.decided) {
		return addresses, nil
	}
	existing, err := s.findCluster(ctx, addresses)
	if err != nil {
		return nil, fmt.Errorf("not creating a cluster yet: %w", err)
	}
	defer close(s.founding.decided)
	if !existing.Leads() {
		return addresses, nil
	}
	s.log.Warn("not creating a cluster: retry_join leads to one. Remove bootstrap or bootstrap_expect = 1 from "+
		"this server", "address", existing.Address, "cluster", existing.Cluster)
	s.founding.joins = true
	// Like any new server, it has no ID until the leader's log arrives. A failed write reaches superviseRaft.
	_ = s.announceCluster(clusterid.None)
	return []string{existing.Address}, nil
}

// findCluster returns an address that leads to a server with a raft group, or else a Sighting that leads nowhere. It
// prefers the cluster with the most servers. It returns an error if a running server may have a group.
func (s *Server) findCluster(ctx context.Context, addresses []string) (gossip.Sighting, error) {
	found := s.pool.Survey(ctx, addresses)
	slices.SortStableFunc(found, func(a, b gossip.Sighting) int { return cmp.Compare(len(b.Servers), len(a.Servers)) })
	client := rpc.NewTLSClient(s.config.TLS, s.config.Datacenter) // s.client names a cluster that the others do not know
	defer client.Close()
	asked := map[string]bool{}
	var silent []string // gossip addresses
	for _, sighting := range found {
		for _, other := range sighting.Servers {
			if asked[other.Address] {
				continue
			}
			asked[other.Address] = true
			callCtx, cancel := context.WithTimeout(ctx, statusTimeout)
			group, err := rpc.Call[[]consensus.Server](callCtx, client, other.Address, methodGroup, empty{})
			cancel()
			switch {
			case err != nil:
				s.log.Warn("could not ask a server for its raft group", "server", other.Name, "address", other.Address, "error", err)
				silent = append(silent, other.Gossip)
			case len(group) > 0:
				return sighting, nil
			}
		}
	}
	// Client agents still list a server that is gone, so only its own response shows that it runs.
	for _, sighting := range s.pool.Survey(ctx, silent) {
		if sighting.Leads() && sighting.IsServer {
			return gossip.Sighting{}, fmt.Errorf("the server at %s responds to gossip but not on its server port, and may "+
				"have a cluster: check the firewall and the TLS settings", sighting.Address)
		}
	}
	return gossip.Sighting{}, ctx.Err()
}
