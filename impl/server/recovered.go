package server

import (
	"context"
	"errors"

	"tribune/impl/consensus"
	"tribune/impl/internal/clusterid"
	"tribune/impl/rpc"
)

// A server from before a recovery has the cluster's ID, so gossip admits it when it returns. The leader of the recovered
// cluster must not add it to the raft group, and tells it to stop. Raft's messages alone would not do: the two raft groups
// may have no server in common by then, and a server of release 0.4.0 would obey them.

// recoveryNotice tells a server that the sender leads a recovered cluster.
type recoveryNotice struct {
	Sender identity
	Term   uint64
}

var errPredatesRecovery = errors.New("its data date from before the recovery of this cluster: " +
	"move the directory raft out of its data directory")

// checkEra returns an error if the server at address has a log from before the last recovery, and tells that server.
func (s *Server) checkEra(ctx context.Context, address string) error {
	term := s.Raft().Status().Term
	if consensus.Era(term) == 0 {
		return nil
	}
	p, err := s.progressOf(ctx, address)
	if err != nil {
		return err
	}
	if p.Last == 0 || consensus.Era(p.LastTerm) >= consensus.Era(term) {
		return nil
	}
	notice := recoveryNotice{identity{s.Raft().ID(), s.config.RPC.Advertise.String()}, term}
	// The request fails if the server stops first, or runs an earlier release. It stays out of the group anyway.
	_, _ = rpc.Call[empty](ctx, s.client, address, methodRecovered, notice)
	return errPredatesRecovery
}

// handleRecoveryNotice stops this server if its log dates from before the sender's recovery.
func (s *Server) handleRecoveryNotice(ctx context.Context, _ *call, notice recoveryNotice) (empty, error) {
	if own := s.cluster.ID(); own == clusterid.None || own != rpc.ClusterOf(ctx) {
		return empty{}, nil // the sender may have recovered another cluster
	}
	// An operator may rehearse a recovery on a copy of a server that still runs.
	if notice.Sender.ID == s.Raft().ID() {
		return empty{}, nil
	}
	if err := s.addressBook.admit(notice.Sender.ID, notice.Sender.Address); err != nil {
		return empty{}, err
	}
	return empty{}, s.Raft().ObserveTerm(notice.Sender.Address, notice.Term)
}
