package compare

import (
	"runtime"
	"slices"
	"testing"

	"golang.org/x/sync/errgroup"
	"gonum.org/v1/gonum/stat/distuv"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios"
	"tribune/scenarios/spec/measure"
	"tribune/sim/launch"
)

// TestLongEqualScenariosKeepTheLevel compares a scenario with itself on other seeds. It would notice if neighbouring
// seeds gave related runs; TestEqualVariantsKeepTheLevel has the trials for a tight bound.
func TestLongEqualScenariosKeepTheLevel(t *testing.T) {
	testenv.Long(t)
	const (
		comparisons = 12
		file        = "topology: {servers: 3, clients: 2}\nworkload: {rate: 10}\nduration: 15s\n" +
			"faults: [{kind: kill, target: leader, at: 8s, for: 3s}]\n"
	)
	binary := testsim.Binary(t)
	s, err := scenarios.Parse("a.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	runs := make([]Run, comparisons*2*minSeeds)
	var group errgroup.Group
	group.SetLimit(runtime.NumCPU())
	for i := range runs {
		group.Go(func() error {
			order := scenarios.Order{Scenario: *s, Seed: uint64(i + 1)}
			r, err := scenarios.Run(t.Context(), binary, order, launch.Perturb{}, scenarios.Listener{})
			runs[i] = Run{Seed: uint64(i % minSeeds), Values: r.Measures.Values} // renumbered, to form pairs
			return err
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	different := map[measure.Name]int{}
	rows := 0
	for both := range slices.Chunk(runs, 2*minSeeds) {
		for _, r := range rowsOf([]Column{{Runs: both[:minSeeds]}, {Runs: both[minSeeds:]}}) {
			rows++
			if differenceOf(r.samples[0], r.samples[1]).significant() {
				different[r.Name]++
			}
		}
	}
	if rows < comparisons {
		t.Fatalf("%d comparisons have %d rows, want at least one each", comparisons, rows)
	}
	t.Logf("of %d rows, these differ: %v", rows, different)
	byChance := distuv.Binomial{N: comparisons, P: level}
	for name, n := range different {
		if byChance.Survival(float64(n-1)) < 0.001 {
			t.Errorf("%s differs in %d of %d comparisons, want a share of at most %v, up to chance", name, n, comparisons, level)
		}
	}
}
