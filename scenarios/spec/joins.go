package spec

import "time"

const (
	// largeCluster is the number of members above which the gossip about their first joins can outlast the cluster's start.
	largeCluster = 32
	// settleMargin is the time before the first fault by which a large cluster has settled.
	settleMargin = 2 * second
	// joinGrace is the time that first joins get after the usual start. A server accepts only 128 at a time.
	joinGrace = 10 * second
)

// IsLarge reports whether the first datacenter has so many members that their first joins keep gossip busy.
func (s Scenario) IsLarge() bool { return s.Topology.Servers+s.Topology.Agents > largeCluster }

// longestElection returns the longest time of an election that need not be repeated.
func (s Scenario) longestElection() time.Duration {
	return 2 * second * time.Duration(s.Agent.RaftMultiplier)
}

// SettledAt returns the time, shortly before the first fault, until which a run only prepares a large cluster. It
// returns 0 if the cluster is small, or if the run is also about its start: it has no faults, or one that comes before the
// cluster can have formed. Branches do not count, since a run must not depend on them before their time.
func (s Scenario) SettledAt() time.Duration {
	if !s.IsLarge() || len(s.Faults) == 0 {
		return 0
	}
	firstFault := s.Faults[0].At.Duration
	for _, f := range s.Faults {
		firstFault = min(firstFault, f.At.Duration)
	}
	settled := firstFault - settleMargin
	formed := s.StartWindow() + s.longestElection() + settleMargin // after the election, all announce the cluster's ID
	if settled < formed || firstFault >= s.Duration.Duration {
		return 0
	}
	return settled
}

// BypassEnd returns the time until which the first joins bypass gossip (see libraries.Board), or 0 if they do not.
func (s Scenario) BypassEnd() time.Duration {
	if s.RealJoins {
		return 0
	}
	return min(s.SettledAt(), s.UsualStart()+joinGrace)
}
