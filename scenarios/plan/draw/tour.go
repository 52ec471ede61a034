package draw

import (
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/tour"
	"tribune/sim"
)

// withTour ends a storm with the tour, unless its file turns that off. If it has an earlier release, or a bad network or
// slow disks, its file must ask for the tour.
func withTour(s spec.Scenario, seed uint64) spec.Scenario {
	r := &s.Recovery
	if r.Tour == nil && isPrompt(s) && !s.Upgrades() {
		r.Tour = new(true)
	}
	if !s.HasTour() {
		r.Chores = nil
		return s
	}
	chores := tour.Draw(s, sim.Stream(seed, "draw chores"))
	if r.Chores != nil {
		chores = tour.Itinerary(s, seed)
	}
	r.Chores = &chores
	return s
}

// isPrompt reports whether the network and the disks allow for the tour's limits, and for elections only on request.
func isPrompt(s spec.Scenario) bool {
	const (
		maxLoss  = 0.01
		maxDelay = 30 * time.Millisecond
	)
	hasGoodLinks := s.Network.Loss <= maxLoss && s.Network.Bandwidth == 0 && s.Network.Latency.Duration <= maxDelay
	return hasGoodLinks && s.Disk.Sync.Duration+s.Disk.Write.Duration <= maxDelay
}
