// TestLongPoolWithEarlierRelease compiles this file with the tests of package position.

package position_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"gonum.org/v1/gonum/stat"

	"tribune/impl/gossip/position"
	earlier "tribune/impl/gossip/position/earlier"
)

// earlierClient adapts the client of the earlier release to estimator.
type earlierClient struct{ *earlier.Client }

func (c earlierClient) Advertisement() position.Advertisement {
	return position.Advertisement(c.Client.Advertisement())
}

func (c earlierClient) Update(name string, other position.Advertisement, rtt time.Duration) error {
	return c.Client.Update(name, earlier.Advertisement(other), rtt)
}

func newEarlierClient(t *testing.T) estimator {
	c, err := earlier.NewClient()
	if err != nil {
		t.Fatal(err)
	}
	return earlierClient{c}
}

// threeZones returns a network whose members are in three zones of one region, so close that jitter matters.
func threeZones(n int) network {
	return table(n, func(i, j int) float64 {
		if i%3 == j%3 {
			return .0001
		}
		return []float64{0, .0003, .0004, .0005}[i%3+j%3]
	})
}

// The errors of two pools with the same estimator differ too, through Vivaldi's random directions.
const noise, slack = 1.25, .002

// TestMixedPool checks that a pool is no worse than one of the earlier release once half of its members are upgraded.
func TestMixedPool(t *testing.T) {
	for _, c := range []struct {
		name   string
		truth  network
		cycles int // before the restarts
		seeds  int // the drift within a region is a random walk, and so needs many
	}{
		{"three zones", threeZones(9), 2000, 12},
		{"three sites", threeSites(12), 300, 3},
		{"internet", internet(20), 300, 3},
	} {
		baseline := measureRestarts(c.truth, c.cycles, c.seeds, func(int) estimator { return newEarlierClient(t) })
		got := measureRestarts(c.truth, c.cycles, c.seeds, func(member int) estimator {
			if member%2 == 0 {
				return newClient(t)
			}
			return newEarlierClient(t)
		})
		t.Logf("%s: earlier release %+.4v, mixed %+.4v", c.name, baseline, got)
		if got.settled > baseline.settled*noise+slack || got.restarted > baseline.restarted*noise+slack {
			t.Errorf("%s: errors of a mixed pool = %+.4v, want no more than the earlier release's %+.4v", c.name, got, baseline)
		}
	}
}

// TestMixedPoolThatGrows starts many members beside a few that use the fit. The newcomers then use it too, before any of them
// has found its place.
func TestMixedPoolThatGrows(t *testing.T) {
	const members = 48
	for name, truth := range map[string]network{"three sites": threeSites(members), "internet": internet(members)} {
		baseline := measureGrowth(truth, func() estimator { return newEarlierClient(t) })
		got := measureGrowth(truth, func() estimator { return newClient(t) })
		t.Logf("%s: earlier release %.4f, this one %.4f", name, baseline, got)
		for i, cycles := range growthSamples() {
			if got[i] > baseline[i]*noise+slack {
				t.Errorf("%s: error %d cycles after the growth = %.4f, want no more than the earlier release's %.4f",
					name, cycles, got[i], baseline[i])
			}
		}
	}
}

func growthSamples() []int { return []int{20, 40, 100, 200, 400} }

// measureGrowth lets four members settle, starts the others, and returns the median error at each of growthSamples.
func measureGrowth(truth network, start func() estimator) []float64 {
	const founders, seeds = 4, 3
	errs := make([]float64, len(growthSamples()))
	for seed := range uint64(seeds) {
		all := make([]estimator, len(truth))
		for i := range all {
			all[i] = start()
		}
		r := rand.New(rand.NewPCG(seed, 2))
		truth.probeWith(r, all[:founders], 300)
		elapsed := 0
		for i, cycles := range growthSamples() {
			truth.probeWith(r, all, cycles-elapsed)
			elapsed = cycles
			errs[i] += truth.withJitter().medianError(all, anyMember) / seeds
		}
	}
	return errs
}

const meanJitter = .0001 // seconds

// probeWith is like probe, but continues a random stream.
func (truth network) probeWith(r *rand.Rand, members []estimator, cycles int) {
	for probe := range cycles * len(members) {
		i, j := probe%len(members), r.IntN(len(members))
		rtt := time.Duration((truth[i][j] + r.ExpFloat64()*meanJitter) * float64(time.Second))
		if i != j {
			_ = members[i].Update(fmt.Sprint(j), members[j].Advertisement(), rtt) // a rejected probe shows in the errors
		}
	}
}

// withJitter returns the median round trips that the probes measure.
func (truth network) withJitter() network {
	return table(len(truth), func(i, j int) float64 { return truth[i][j] + meanJitter*math.Ln2 })
}

// poolErrors are relative errors: of all pairs before a restart, and of a member's paths 40 cycles after its restart.
type poolErrors struct{ settled, restarted float64 }

// measureRestarts lets a pool run for some cycles, and then restarts each member once. It returns the means over the seeds.
func measureRestarts(truth network, cycles, seeds int, start func(member int) estimator) poolErrors {
	actual := truth.withJitter()
	var settled, restarted []float64
	for seed := range seeds {
		all := make([]estimator, len(truth))
		for i := range all {
			all[i] = start(i)
		}
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		truth.probeWith(r, all, cycles)
		for i := range all {
			settled = append(settled, actual.medianError(all, anyMember))
			all[i] = start(i)
			truth.probeWith(r, all, 40)
			for j, rtt := range actual[i] {
				if j != i {
					distance := all[i].Coordinate().DistanceTo(all[j].Coordinate()).Seconds()
					restarted = append(restarted, math.Abs(distance-rtt)/rtt)
				}
			}
			truth.probeWith(r, all, 160)
		}
	}
	return poolErrors{settled: stat.Mean(settled, nil), restarted: stat.Mean(restarted, nil)}
}
