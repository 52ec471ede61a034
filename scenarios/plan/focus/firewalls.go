package focus

import (
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// firewall returns a rule that closes a port of the target in one direction. Without a port, it closes all.
func (s *storm) firewall(target, port string) spec.Fault {
	return spec.Fault{
		Kind:        pick(s, "reject", "partition"),
		Target:      target,
		Port:        port,
		Connections: pick(s, nemesis.Inbound, nemesis.Outbound),
	}
}

// closePort misconfigures the firewall of a server for some seconds.
func closePort(s *storm) {
	f := s.firewall(pick(s, leader, anyOne), pick(s, "server", "server", "serf_lan", ""))
	s.inject(f, s.between(4*second, 8*second))
}

// strandHolders keeps the holders of locks behind a firewall until their successors can have started. Their sessions are
// destroyed, or left to fail or expire.
func strandHolders(s *storm) {
	const (
		expiry   = 32 * second // of a session with the default TTL
		handover = 24 * second // the default lock-delay, and the pause between a rival's attempts
	)
	f := s.firewall(pick(s, leader, leader, follower, follower, agent), pick(s, "server", "server", "server", "serf_lan", ""))
	stopsRequests := s.oneIn(2) // the hardest case, since heartbeats take the other direction
	switch {
	case f.Target == agent, f.Target == follower && stopsRequests: // a client agent has no server port
		f.Connections = nemesis.Outbound
	case f.Target == leader && stopsRequests:
		f.Connections = nemesis.Inbound
	}
	if s.oneIn(4) {
		s.inject(f, expiry+handover)
		return
	}
	untilExpelled := s.between(100*ms, 4*second)
	s.begin(f, untilExpelled+handover)
	s.wait(untilExpelled)
	s.begin(spec.Fault{Kind: "expel"}, 0)
	end := s.now + handover
	if s.oneIn(3) { // an election or a bad link must not make up for the news that a holder has missed
		s.wait(s.between(2*second, 14*second))
		pick(s, crashLeader, pauseLeader, weakenLinks)(s)
	}
	s.now = max(s.now, end)
}
