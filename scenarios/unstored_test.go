package scenarios_test

import (
	"testing"

	"tribune/internal/testenv"
	"tribune/sim/launch"
)

// The scenarios on unstored entries pass also if no leader sends ahead, so this test shows that they reach their state.
func TestLongFollowersHaveUnstoredEntries(t *testing.T) {
	testenv.Long(t)
	for _, file := range []string{
		"unstored-entries.yaml", "unstored-entries-standby.yaml", "unstored-entries-handover.yaml", "unstored-entries-group.yaml",
	} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			const seeds = 5 // nearly each seed reaches the state
			for seed := range uint64(seeds) {
				if run(t, load(t, file), seed+1, launch.Perturb{}).Figures.Unstored > 0 {
					return
				}
			}
			t.Errorf("Figures.Unstored = 0 with seeds 1 to %d, want a leader that never stored what it had sent", seeds)
		})
	}
}
