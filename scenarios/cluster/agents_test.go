package cluster

import (
	"testing"

	"tribune/impl/config"
	"tribune/sim"
)

func TestMixStaysWithinItsBounds(t *testing.T) {
	seen := map[config.Raft]bool{}
	for seed := range uint64(200) {
		s := config.Raft{Multiplier: 2, SnapshotThreshold: 1, TrailingLogs: 2}
		mix(&s, sim.Stream(seed, "settings"))
		if s.Multiplier > 2 || s.SnapshotThreshold > 2 || s.TrailingLogs > 4 ||
			min(s.Multiplier, s.SnapshotThreshold, s.TrailingLogs) < 1 {
			t.Fatalf("mix() = %+v, want a multiplier and a threshold of 1 or 2, and 1 to 4 trailing entries", s)
		}
		seen[s] = true
	}
	if len(seen) != 2*2*4 {
		t.Errorf("mix() gave %d different settings, want all 16", len(seen))
	}
}
