package focus

import (
	"fmt"
	"strings"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// snapshotTime is the time within which a server takes a snapshot that is due.
const snapshotTime = 11 * second

func crashLeader(s *storm) { s.inject(s.crash(leader), s.between(second, 4*second)) }

func isolateLeader(s *storm) { s.inject(s.isolate(leader), s.between(5*second, 8*second)) }

func pauseLeader(s *storm) { s.inject(s.fault("pause", leader), s.between(3*second, 6*second)) }

// crashServers makes all servers recover from their disks at once.
func crashServers(s *storm) {
	s.inject(s.crash(all), s.between(100*ms, 2*second))
	s.wait(2 * second)
}

func restartServer(s *storm) {
	s.inject(s.fault("restart", pick(s, leader, anyOne)), s.between(second, 3*second))
}

// split partitions all members.
func split(s *storm) {
	s.inject(pick(s,
		spec.Fault{Kind: "partition", Shape: "halves"},
		spec.Fault{Kind: "partition", Shape: "ring"},
		spec.Fault{Kind: "partition", Shape: "bridge", Target: anyOne},
		spec.Fault{Kind: "partition", Shape: "one-way", Target: leader, Cuts: pick(s, "in", "out")},
	), s.between(5*second, 9*second))
}

// cutOffMinorities cuts off each server in turn, within the largest minority and in the middle of a commit. So a leader
// of five keeps a follower, and gives it entries that the majority overwrites.
func cutOffMinorities(s *storm) {
	for _, minority := range s.minorities() {
		s.inject(s.atCommit(cutOff(minority)), 2500*ms)
		s.wait(1500 * ms)
	}
}

// strandSlowMinorities cuts off each server in turn, within the largest minority, whose clocks are slow meanwhile. So
// a deposed leader keeps its lease, its followers and the client agents on its side, while the majority writes.
func strandSlowMinorities(s *storm) {
	for _, side := range s.minorities() {
		length := s.between(4*second, 5*second)
		for _, server := range side {
			s.begin(slowClock(server), length)
		}
		for _, name := range s.AgentNames() {
			if s.oneIn(2) {
				side = append(side, name)
			}
		}
		s.inject(cutOff(side), length)
		s.wait(2 * second)
	}
}

// minorities returns largest minorities that together have all servers.
func (s *storm) minorities() (all [][]string) {
	n := s.Topology.Servers
	for first := 0; first < n; first += n / 2 {
		var minority []string
		for i := range n / 2 {
			minority = append(minority, fmt.Sprint("s", (first+i)%n+1))
		}
		all = append(all, minority)
	}
	return all
}

// cutOff returns a partition between some agents and all others.
func cutOff(side []string) spec.Fault {
	return spec.Fault{Kind: "partition", Groups: nemesis.Groups(strings.Join(side, ", "))}
}

// weakenLinks degrades the network without cutting it.
func weakenLinks(s *storm) {
	if s.oneIn(5) {
		closePort(s)
		return
	}
	if s.oneIn(4) {
		s.inject(s.ailment(), s.between(4*second, 8*second))
		return
	}
	kind := pick(s, "flap", "loss", "slow-link", "gray", "throttle", "forget", "reject")
	s.inject(s.fault(kind, pick(s, leader, anyOne)), s.between(4*second, 8*second))
}

func crashAgent(s *storm) { s.inject(s.crash(agent), s.between(second, 6*second)) }

// jumpClock sets a clock forward or back.
func (s *storm) jumpClock(target string, by time.Duration) {
	s.begin(spec.Fault{Kind: "clock-jump", Target: target, By: spec.Duration{Duration: by}}, 0)
}

// atCommit returns f with a trigger that fires when the leader has stored one of its next entries.
func (s *storm) atCommit(f spec.Fault) spec.Fault {
	f.On, f.Of, f.Nth = "log-synced", leader, s.count(1, 5)
	return f
}
