package election_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/stat"

	"tribune/netmodel/election"
)

func samples(n int, sample func(r *rand.Rand) float64) []float64 {
	r := rand.New(rand.NewPCG(uint64(n), 1))
	all := make([]float64, n)
	for i := range all {
		all[i] = sample(r)
	}
	slices.Sort(all)
	return all
}

// expiryCDF returns the probability that a follower has timed out within time x of the
// last heartbeat, by renewal theory.
func expiryCDF(x float64) float64 {
	// The last heartbeat arrives at a random moment, so the time x from it to the next firing of the follower's
	// timer has the density min(1, 2-x)/1.5. A firing at x >= 1 is a timeout.
	nextFiringCDF := func(x float64) float64 {
		if x <= 1 {
			return x / 1.5
		}
		return (2*x - x*x/2 - .5) / 1.5
	}
	// After a firing at s < 1 the next one comes at s + U(1,2), with s uniform.
	secondFiring := 1.0
	switch {
	case x <= 1:
		return 0
	case x <= 2:
		secondFiring = (x - 1) * (x - 1) / 2
	case x <= 3:
		secondFiring = 1 - (3-x)*(3-x)/2
	}
	return nextFiringCDF(min(x, 2)) - nextFiringCDF(1) + secondFiring/1.5
}

func TestExpiry(t *testing.T) {
	all := samples(200_000, election.Expiry)
	for _, x := range []float64{1.1, 1.3, 1.6, 2, 2.4, 2.8} {
		if got := stat.CDF(x, stat.Empirical, all, nil); math.Abs(got-expiryCDF(x)) > .005 {
			t.Errorf("P(Expiry() < %.1f T) = %.4f, want %.4f", x, got, expiryCDF(x))
		}
	}
}

// TestLeaderless compares samples with the exact distribution of the time at which a majority has timed out.
func TestLeaderless(t *testing.T) {
	// The age a of the last heartbeat at the leader's crash has the density (1 - P(interval < a)) / mean interval.
	timedOutCDF := func(x float64) (p float64) {
		const steps = 2000
		for i := range steps {
			a := (float64(i) + .5) / steps * .2
			p += expiryCDF(x+a) * min(1, 2-10*a) / .15 * .2 / steps
		}
		return p
	}
	for _, servers := range []int{3, 5, 7} {
		all := samples(200_000, func(r *rand.Rand) float64 { return election.Leaderless(r, servers) })
		for _, x := range []float64{1.2, 1.5, 1.8, 2.2, 2.6} {
			p, want := timedOutCDF(x), 0.0
			for k := servers/2 + 1; k < servers; k++ {
				want += combinations(servers-1, k) * math.Pow(p, float64(k)) * math.Pow(1-p, float64(servers-1-k))
			}
			if got := stat.CDF(x, stat.Empirical, all, nil); math.Abs(got-want) > .006 {
				t.Errorf("P(Leaderless(%d) < %.1f T) = %.4f, want %.4f", servers, x, got, want)
			}
		}
	}
}

func combinations(n, k int) float64 {
	if k == 0 {
		return 1
	}
	return combinations(n-1, k-1) * float64(n) / float64(k)
}

// TestOngarosFormula checks SplitRate and Downtime against known values of the dissertation's formulas.
func TestOngarosFormula(t *testing.T) {
	for _, c := range []struct {
		n, available    int
		latency         float64
		split, downtime float64
	}{
		{3, 2, .01, .0199, 1.131}, {3, 2, .1, .190, 1.620}, {5, 4, .01, .0006, .971}, {5, 4, .1, .0523, 1.222},
		{9, 5, .2, .672, 4.121},
	} {
		p, e := election.SplitRate(c.n, c.available, c.latency), election.Downtime(c.n, c.available, c.latency, 0)
		if math.Abs(p-c.split) > .001 || math.Abs(e-c.downtime) > .01*c.downtime {
			t.Errorf("SplitRate(%d, %d, %v) = %.4f and Downtime() = %.3f; want %.4f and %.3f",
				c.n, c.available, c.latency, p, e, c.split, c.downtime)
		}
	}
}
