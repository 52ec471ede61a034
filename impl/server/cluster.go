package server

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/rpc"
)

// clusterPollInterval is how often a server looks for the cluster's ID in its state, until it is there.
const clusterPollInterval = 50 * time.Millisecond

// clusterView implements consensus.Cluster.
type clusterView struct {
	id   atomic.Uint64
	book *addressBook
}

func (v *clusterView) ID() clusterid.ID        { return clusterid.ID(v.id.Load()) }
func (v *clusterView) Lists(id string) bool    { return v.book.lookup(id) != "" }
func (v *clusterView) Predates(id string) bool { return v.book.predatesClusterIDs(id) }

// newCluster returns the ID of a server without a log. One that may bootstrap alone chooses it at once, so that no other
// cluster takes it for a new member.
func (c Config) newCluster() clusterid.ID {
	switch {
	case !c.isSole():
		return clusterid.None
	case c.Raft.Alone:
		return clusterid.NewDev()
	}
	return clusterid.New(time.Now())
}

// loadCluster reads the cluster's ID from the disk.
func (s *Server) loadCluster() (err error) {
	id := s.config.newCluster()
	if s.Raft().HadState() {
		if id, err = s.Raft().StoredCluster(); err != nil {
			return err
		}
	}
	s.cluster.id.Store(uint64(id))
	_ = s.Raft().StoreCluster(id) // a failed write reaches superviseRaft
	return nil
}

// announceCluster makes id this server's cluster, also in gossip and on the disk. The caller holds
// s.founding.deciding.
func (s *Server) announceCluster(id clusterid.ID) error {
	s.cluster.id.Store(uint64(id))
	s.pool.SetCluster(id)
	if s.wan.err == nil {
		s.wan.pool.SetCluster(id)
	}
	return s.Raft().StoreCluster(id)
}

// proposeCluster returns the ID that this leader should commit: the one that a server of its group chose in loadCluster,
// or else a new one.
func (s *Server) proposeCluster() clusterid.ID {
	if id := s.cluster.ID(); id != clusterid.None {
		return id
	}
	group, _ := s.Raft().Servers() // after an error nothing can be committed anyway
	for _, other := range s.servers() {
		inGroup := slices.ContainsFunc(group, func(m consensus.Server) bool { return m.ID == other.ID })
		// Servers that bootstrap together have no ID, except that of a cluster for which they have waited in vain.
		if inGroup && other.Cluster != clusterid.None && other.Expect <= 1 {
			return other.Cluster
		}
	}
	return clusterid.New(time.Now())
}

// adoptCluster waits until the replicated state has the cluster's ID, and then announces and stores it.
func (s *Server) adoptCluster() {
	announce := func(id clusterid.ID) error {
		s.founding.deciding.Lock()
		defer s.founding.deciding.Unlock()
		s.pool.SetEra(consensus.Era(s.Raft().Status().Term))
		return s.announceCluster(id)
	}
	for {
		id, _ := fsm.ClusterID(s.fsm.Store().Read()) // every store has the table of indexes
		if id != clusterid.None && announce(id) == nil {
			s.log.Info("this server belongs to a cluster", "cluster", id)
			s.announceRecoveryInWAN()
			return
		}
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(clusterPollInterval):
		}
	}
}

// checkCluster refuses a request that is meant for another cluster. A server that does not know its own may be about to
// form another one, so it refuses the client agents that know theirs.
func (s *Server) checkCluster(ctx context.Context, c *call) error {
	if c.origin == fromSelf {
		return nil
	}
	own, want := s.cluster.ID(), rpc.ClusterOf(ctx)
	switch {
	case own.Conflicts(want):
		self := "the server at " + s.config.RPC.Advertise.String()
		return fault.Wrap(fault.Unavailable, &clusterid.MismatchError{Agent: self, Got: own, Want: want})
	case own == clusterid.None && want != clusterid.None && c.origin == fromAgent && !c.ServersOnly:
		return fault.New(fault.Unavailable, "%s: the server at %s has not joined cluster %v yet", fault.TextNoLeader,
			s.config.RPC.Advertise, want)
	}
	return nil
}
