package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/gossip"
	"tribune/impl/rpc"
)

// runsWithHistory implements consensus.Config.Runs.
func (s *Server) runsWithHistory(m consensus.Server, cluster clusterid.ID, era uint64) bool {
	client := rpc.NewTLSClient(s.config.TLS, s.config.Datacenter).ForCluster(func() clusterid.ID { return cluster })
	defer client.Close()
	ctx, cancel := context.WithTimeout(s.ctx, startupRPCTimeout)
	defer cancel()
	p, err := rpc.Call[progress](ctx, client, m.Address, methodProgress, empty{})
	return err == nil && p.ID == m.ID && p.Last > 0 && consensus.Era(p.Term) == era
}

// beginRecoveredCluster implements consensus.Config.Recovering.
//
// A server that is recovered at another address may be a rehearsal on a copy. It forgets its peers: they would take it
// for their cluster's successor during the next outage.
func (s *Server) beginRecoveredCluster(r consensus.Recovery) (clusterid.ID, error) {
	if r.Moved {
		err := errors.Join(gossip.ForgetPeers(s.config.peersFile("lan")), gossip.ForgetPeers(s.config.peersFile("wan")))
		if err != nil {
			return clusterid.None, fmt.Errorf("forget the members of the former cluster: %w", err)
		}
	}
	former, err := fsm.ClusterID(s.ReadState())
	if err != nil || former == clusterid.None { // a cluster without an ID gets one from its leader
		return clusterid.None, err
	}
	id := former.Recovered(r.Key)
	return id, s.fsm.ReplaceClusterID(id)
}

// announceRecoveryInWAN makes other datacenters prefer this cluster to those from which it was recovered. It first waits
// for a leader, since a recovery that elects none has replaced nothing.
func (s *Server) announceRecoveryInWAN() {
	if s.wan.err != nil {
		return
	}
	for s.Raft().AwaitsRecovery() {
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(clusterPollInterval):
		}
	}
	s.wan.pool.SetEra(consensus.Era(s.Raft().Status().Term))
}

var errOtherEra = errors.New("a recovery has parted its data from this cluster's: " +
	"move the directory raft out of its data directory")

// checkEra returns an error if the server at address has a log of another era. Gossip admits such a server if the
// recovery has kept the cluster's ID, as in release 0.5.0.
func (s *Server) checkEra(ctx context.Context, address string) error {
	era := consensus.Era(s.Raft().Status().Term)
	p, err := s.progressOf(ctx, address)
	switch {
	case fault.Of(err) == fault.Invalid && era == 0:
		return nil // the first release knows neither the request nor eras
	case err != nil:
		return err
	case p.Last > 0 && consensus.Era(p.LastTerm) != era:
		return errOtherEra
	}
	return nil
}
