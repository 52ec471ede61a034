package server

import "tribune/impl/leader"

// A rolling update starts the successor of an only server before it stops that server. The first server must not come to
// need its successor, so the successor gets the data, but no vote yet (leader.Standby). It leads after the voter has
// left, or after an operator's recovery. It never takes over by itself: a voter that is silent may still accept writes.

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
