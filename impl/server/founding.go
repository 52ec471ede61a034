package server

import (
	"cmp"
	"context"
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
	once    sync.Once
	decided chan struct{} // closed when the decision is made, or none is needed
	joins   bool          // another cluster exists; valid once decided is closed
}

// foundsAlone reports whether this server has no raft log, and needs no other server to create a cluster.
func (s *Server) foundsAlone() bool {
	return !s.Raft().HadState() && (s.config.Bootstrap || s.config.BootstrapExpect == 1)
}

// RetryJoin is Join for the addresses of retry_join. The first call decides whether a server with Config.AwaitsJoin
// creates a cluster.
func (s *Server) RetryJoin(ctx context.Context, addresses []string) (int, error) {
	s.founding.once.Do(func() {
		defer close(s.founding.decided)
		if existing, ok := s.findCluster(ctx, addresses); ok {
			s.log.Warn("not creating a cluster: retry_join leads to one. Remove bootstrap or bootstrap_expect = 1 from "+
				"this server", "address", existing.Address, "cluster", existing.Cluster)
			s.founding.joins = true
			// Like any new server, it has no ID until the leader's log arrives. A failed write reaches superviseRaft.
			_ = s.announceCluster(clusterid.None)
			addresses = []string{existing.Address}
		}
	})
	return s.pool.Join(ctx, addresses)
}

// findCluster returns an address that leads to a server with a raft group. It prefers the cluster with the most servers.
func (s *Server) findCluster(ctx context.Context, addresses []string) (_ gossip.Sighting, ok bool) {
	found := s.pool.Survey(ctx, addresses)
	slices.SortStableFunc(found, func(a, b gossip.Sighting) int { return cmp.Compare(len(b.Servers), len(a.Servers)) })
	client := rpc.NewTLSClient(s.config.TLS, s.config.Datacenter) // s.client names a cluster that the others do not know
	defer client.Close()
	asked := map[string]bool{}
	for _, sighting := range found {
		for _, other := range sighting.Servers {
			if asked[other.Address] {
				continue
			}
			asked[other.Address] = true
			// Gossip's word is not enough: client agents still list a server that is gone.
			callCtx, cancel := context.WithTimeout(ctx, statusTimeout)
			group, err := rpc.Call[[]consensus.Server](callCtx, client, other.Address, methodGroup, empty{})
			cancel()
			if err == nil && len(group) > 0 {
				return sighting, true
			}
		}
	}
	return gossip.Sighting{}, false
}
