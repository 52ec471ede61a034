package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/rpc"
	"tribune/impl/server/away"
)

const (
	longUptime   = 24 * time.Hour // after this uptime, a server reports the current time as its last run
	outageWindow = 2 * time.Hour  // servers that stopped within this time of each other shared one outage
)

// checkRejoinAge returns an error if this server was down for too long and another server of its raft group
// is known to have run more than outageWindow after this one stopped. Servers that restart together after an outage
// of the whole group may all rejoin.
func (s *Server) checkRejoinAge(ctx context.Context) error {
	last, err := away.LastRun(s.config.DataDir, s.log)
	if err != nil {
		return err
	}
	s.raft.lastRun = last
	limit := s.config.Times.RejoinAge
	downtime := time.Since(last).Round(time.Minute)
	if last.IsZero() || limit == 0 || downtime <= limit {
		return nil
	}
	group, err := s.Raft().Servers()
	if err != nil {
		return err
	}
	for _, m := range group {
		if m.ID != s.Raft().ID() && s.ranAfter(ctx, m, last.Add(outageWindow)) {
			return fmt.Errorf("refusing to rejoin the cluster: this server was offline for %v, longer than "+
				"server_rejoin_age_max (%v), and the server at %s ran in the meantime. Start this one with an empty "+
				"data directory; it will replicate the state from the other servers", downtime, limit, m.Address)
		}
	}
	return nil
}

// ranAfter reports whether the server m is known to have run after t.
func (s *Server) ranAfter(ctx context.Context, m consensus.Server, t time.Time) bool {
	ctx, cancel := context.WithTimeout(ctx, startupRPCTimeout)
	defer cancel()
	p, err := rpc.Call[progress](ctx, s.client, m.Address, methodProgress, empty{})
	return err == nil && p.ID == m.ID && p.Ran.After(t)
}

// identity is a server's ID and address. A server that starts at a new address sends its identity to the old
// address, which the raft group still lists, to find out whether a server with its ID runs there.
type identity struct{ ID, Address string }

// startupRPCTimeout is the timeout of each request that a starting server sends in checkCopy and checkRejoinAge.
const startupRPCTimeout = 2 * time.Second

// checkCopy returns an error if another server with this server's ID responds at the address that the raft group
// lists for that ID. This server then runs on a copy of that one's data directory.
func (s *Server) checkCopy(ctx context.Context) error {
	group, err := s.Raft().Servers()
	if err != nil {
		return err
	}
	s.addressBook.init(group)
	self := identity{s.Raft().ID(), s.config.RPC.Advertise.String()}
	i := slices.IndexFunc(group, func(m consensus.Server) bool { return m.ID == self.ID })
	if i < 0 || group[i].Address == self.Address {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, startupRPCTimeout)
	defer cancel()
	other, err := rpc.Call[identity](ctx, s.client, group[i].Address, methodIdentity, self)
	if err != nil || other.ID != self.ID || other == self {
		return nil // assume that this server has moved, or has a second address
	}
	return errDuplicateID(self.ID, other.Address, self.Address)
}

// handleIdentity returns this server's identity to a starting server that runs checkCopy.
func (s *Server) handleIdentity(_ context.Context, _ *call, other identity) (identity, error) {
	self := identity{s.Raft().ID(), s.config.RPC.Advertise.String()}
	if other.ID == self.ID && other.Address != self.Address {
		s.log.Error("refused a server that runs on a copy of this one's data directory", "id", self.ID, "server",
			self.Address, "refused", other.Address)
	}
	return self, nil
}
