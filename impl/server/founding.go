package server

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/client/census"
	"tribune/impl/gossip"
)

// A server without a raft log belongs to no cluster yet. Each attempt at retry_join decides anew: if the addresses lead to
// a cluster that runs, the server waits to be added to that one, and otherwise it may create one. So the setting bootstrap
// can stay in the file of a first server that later loses its disk.

// founding is the state of a server without a raft log.
type founding struct {
	asked     chan struct{} // closed after the first decision, or if none is needed
	askedOnce sync.Once

	deciding sync.Mutex    // held while the server changes its cluster's ID, or creates a group
	joins    atomic.Bool   // the last decision has found a cluster
	awaited  atomic.Uint64 // the clusterid.ID of that cluster
	missed   time.Time     // since when that cluster has not been found; zero: it has
}

func (f *founding) setAsked() { f.askedOnce.Do(func() { close(f.asked) }) }

func (f *founding) awaitedCluster() clusterid.ID { return clusterid.ID(f.awaited.Load()) }

// isSole reports whether the server needs no other to create a cluster.
func (c Config) isSole() bool { return c.Bootstrap || c.BootstrapExpect == 1 }

// hasLog reports whether this server has created a raft group, or a leader has begun to replicate to it.
func (s *Server) hasLog() bool { return s.Raft().HadState() || s.Raft().Status().Term > 0 }

// RetryJoin is Join for the addresses of retry_join. For a server without a raft log, it first decides on the cluster.
func (s *Server) RetryJoin(ctx context.Context, addresses []string) (int, error) {
	if s.hasLog() {
		s.founding.setAsked()
		return s.pool.Join(ctx, addresses)
	}
	existing, found := s.findCluster(ctx, addresses)
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	s.decideFounding(existing, found)
	s.founding.setAsked()
	if found {
		addresses = existing.Servers
	}
	return s.pool.Join(ctx, addresses)
}

// LacksAddresses reports whether RetryJoin would let this server create a cluster alone, although a lookup has failed.
// complete says whether the programs in retry_join have all given their addresses.
func (s *Server) LacksAddresses(ctx context.Context, addresses []string, complete bool) bool {
	if s.hasLog() || !s.config.isSole() {
		return false
	}
	resolved, err := s.pool.Resolve(ctx, addresses)
	if complete && err == nil {
		return false
	}
	_, found := s.findCluster(ctx, resolved)
	return !found
}

// findCluster returns the best of the running clusters to which addresses lead.
func (s *Server) findCluster(ctx context.Context, addresses []string) (best census.Cluster, found bool) {
	sightings := s.pool.Survey(ctx, addresses)
	if !s.config.isSole() { // tryBootstrap asks the servers without an ID
		sightings = slices.DeleteFunc(sightings, func(other gossip.Sighting) bool { return !other.Cluster.Known() })
	}
	taker := census.Taker{Pool: s.pool, TLS: s.config.TLS, Datacenter: s.config.Datacenter}
	for _, c := range taker.Take(ctx, sightings, nil) {
		// In development mode a server loses its data when it stops, so a cluster that keeps data must not rely on it.
		if !s.config.Raft.Alone || c.ID.IsDev() {
			return c, true
		}
	}
	return census.Cluster{}, false
}

// decideFounding makes the server wait for an existing cluster if one was found, and otherwise lets it create one.
func (s *Server) decideFounding(existing census.Cluster, found bool) {
	s.founding.deciding.Lock()
	defer s.founding.deciding.Unlock()
	if s.hasLog() {
		return
	}
	if !found {
		s.missCluster()
		return
	}
	// Another cluster's leader may have seen the server before this decision, and be adding it already. raft must refuse it.
	s.founding.awaited.Store(uint64(existing.ID))
	joined := s.founding.joins.Swap(true)
	s.founding.missed = time.Time{}
	if existing.Err != nil {
		s.log.Warn("a server responds to gossip but not on its server port: check the firewall and the TLS settings",
			"error", existing.Err)
	}
	if !joined && s.config.isSole() {
		s.log.Warn("not creating a cluster in spite of bootstrap or bootstrap_expect = 1: retry_join leads to one",
			"address", existing.Servers[0], "cluster", existing.ID)
		_ = s.announceCluster(clusterid.None)
	}
	// The ID in gossip keeps other clusters from taking the server. It serves the cluster only once it has its log.
	s.pool.SetCluster(existing.ID)
}

// missCluster ends the wait for a cluster that has been down for longer than a restart takes. The caller holds
// s.founding.deciding.
func (s *Server) missCluster() {
	f := &s.founding
	if !f.joins.Load() {
		return
	}
	f.missed = cmp.Or(f.missed, time.Now())
	if time.Since(f.missed) < restartTime {
		return
	}
	s.log.Warn("the cluster for which this server has waited no longer runs")
	f.joins.Store(false)
	f.awaited.Store(uint64(clusterid.None))
	_ = s.announceCluster(s.config.newCluster()) // a failed write reaches superviseRaft
}
