package server

import (
	"path/filepath"
	"slices"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/gossip"
	"tribune/impl/leader"
)

// A rolling update starts the successor of an only server before it stops that server. Both are set up to run alone, so
// neither may come to need the other: the successor gets the data, but no vote yet (leader.Standby). If the voter is gone,
// the successor creates its own cluster, as its settings say. It does so by a recovery, which keeps the data.

const (
	standbyInterval = time.Second
	// standbyRounds is the number of intervals for which the voter must be gone: longer than a restart takes. Unlike a
	// time, it does not pass while this server is paused.
	standbyRounds = 30
)

// standBy takes over from the only voter when that is gone, until the server closes.
func (s *Server) standBy() {
	voter := "" // the raft ID of the server for which this one stands by
	gone := 0
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(standbyInterval):
		}
		gone++
		voter = s.standsByFor(voter)
		if voter == "" || !s.hasLost(voter) {
			gone = 0
		}
		if gone < standbyRounds {
			continue
		}
		gone = 0
		select {
		case <-s.ctx.Done():
		case s.raft.takeOver <- struct{}{}:
		}
	}
}

// standsByFor returns the raft ID of the voter for which this server stands by, or "". It needs its last result, since
// gossip forgets a server when an empty one takes its name.
func (s *Server) standsByFor(last string) string {
	if s.Raft().IsLeader() {
		return ""
	}
	group, _ := s.Raft().Servers() // after an error there is no standby
	voter, ok := onlyVoter(group)
	if len(group) != 2 || !ok || voter.ID == s.Raft().ID() {
		return ""
	}
	if voter.ID == last {
		return last
	}
	if _, ok := leader.Standby(group, s.servers()); !ok {
		return ""
	}
	s.log.Warn("this server stands by without a vote, and continues alone if the only voter stays down", "voter", voter.Address)
	return voter.ID
}

// hasLost reports whether the only voter is down, and this server can take its place. A server that has not caught up since
// its start cannot: its data may be of any age.
func (s *Server) hasLost(voter string) bool {
	if id, _ := s.Raft().Leader(); id != "" || s.Raft().Closed() || !s.Raft().CaughtUp() {
		return false
	}
	return !slices.ContainsFunc(s.servers(), func(other gossip.Server) bool {
		return other.ID == voter && other.Status == gossip.StatusAlive
	})
}

// takeOver recovers the cluster with this server alone. An error stops the server.
func (s *Server) takeOver() error {
	// A recovery restores the last snapshot before it applies the log. Without one it would apply entries a second time.
	err := s.Raft().Snapshot()
	if err == nil {
		self := consensus.Server{ID: s.Raft().ID(), Address: s.config.RPC.Advertise.String(), Voter: true}
		_, err = consensus.WritePeers(filepath.Join(s.config.DataDir, "raft"), []consensus.Server{self})
	}
	if err != nil {
		s.log.Error("could not take over from the only voter, retrying", "error", err)
		return nil
	}
	s.log.Warn("the only voter is gone: this server has written peers.json, and continues alone with its copy of the data")
	s.raft.shortage.Store(&shortage{"this server takes over from the only voter", "it leads"})
	if err := s.Raft().Close(); err != nil {
		return err
	}
	if err := s.reopenRaft(0); err != nil {
		return err
	}
	s.wg.Go(s.adoptCluster)
	return nil
}

// promoteStandby gives a vote to the server that stands by for this leader, which is about to leave.
func (s *Server) promoteStandby() {
	group, _ := s.Raft().Servers() // after an error there is no standby
	standby, ok := leader.Standby(group, s.servers())
	if !ok || !(dutyServer{s}).CaughtUp(s.ctx, standby) {
		return
	}
	if err := s.Raft().AddVoter(standby.ID, standby.Address); err != nil {
		s.log.Warn("leaving: could not give the successor a vote", "error", err)
	}
}
