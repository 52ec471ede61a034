package evaluate

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"tribune/impl/consensus"
	"tribune/impl/host"
)

// A replica is a running server of a raft group.
type replica struct {
	leadership <-chan bool // receives whether the server leads, at each change
	term       func() uint64
	write      func() // returns once an entry has been committed, or has failed
	close      func() error
}

// An opener starts one server of a group. All its replicas share one log.
type opener func(stream raft.StreamLayer, logger *slog.Logger) (replica, error)

// libraryOpener returns the opener of a server of hashicorp/raft alone, with the default configuration.
func libraryOpener(self string, group []consensus.Server) opener {
	store := raft.NewInmemStore() // outlives the process, as a disk would
	var members raft.Configuration
	for _, s := range group {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(s.ID), Address: raft.ServerAddress(s.Address)})
	}
	return func(stream raft.StreamLayer, _ *slog.Logger) (replica, error) {
		logger := hclog.NewNullLogger()
		transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: stream, MaxPool: 3, Timeout: raftTimeout, Logger: logger,
		})
		leadership := make(chan bool, 1)
		c := raft.DefaultConfig()
		c.LocalID = raft.ServerID(self)
		c.Logger = logger
		c.NotifyCh = leadership
		r, err := raft.NewRaft(c, nopFSM{}, store, store, raft.NewDiscardSnapshotStore(), transport)
		if err != nil {
			return replica{}, err
		}
		if r.LastIndex() == 0 {
			err = r.BootstrapCluster(members).Error()
		}
		return replica{
			leadership: leadership,
			term:       r.CurrentTerm,
			write:      func() { _ = r.Apply([]byte("write"), 0).Error() },
			close:      func() error { return r.Shutdown().Error() },
		}, err
	}
}

// agentOpener returns the opener of a server of the agent's package consensus, with raft_multiplier = 1.
func agentOpener(self string, group []consensus.Server) opener {
	return func(stream raft.StreamLayer, logger *slog.Logger) (replica, error) {
		n, err := consensus.Open(consensus.Config{
			ID: self, NewID: true, Dir: "/data", FSM: nopFSM{}, Stream: stream, Logger: logger, Multiplier: 1,
			Compaction: consensus.Compaction{Threshold: math.MaxInt64}, // nopFSM has no snapshots
		})
		if err != nil {
			return replica{}, err
		}
		if !n.HadState() {
			err = n.Bootstrap(group)
		}
		return replica{
			leadership: n.Leadership(),
			term:       func() uint64 { return n.Status().Term },
			write:      func() { _, _, _ = n.Apply(context.Background(), []byte("write")) },
			close:      n.Close,
		}, err
	}
}

// streamLayer connects raft to the simulated network.
type streamLayer struct {
	net.Listener
	network host.Network
}

// Dial implements raft.StreamLayer.
func (s streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.network.Dial(ctx, "tcp", string(address))
}

// nopFSM is a state machine without state.
type nopFSM struct{}

func (nopFSM) Apply(*raft.Log) any                 { return nil }
func (nopFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("there is no state") }
func (nopFSM) Restore(io.ReadCloser) error         { return nil }
