package epidemic_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"tribune/netmodel/epidemic"
)

func newRand(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 1)) }

func TestSpreadTakesTheExpectedRounds(t *testing.T) {
	const runs = 60
	for _, d := range []epidemic.Direction{epidemic.Push, epidemic.Pull, epidemic.PushPull} {
		for _, n := range []int{100, 1000} {
			r, sum := newRand(uint64(n)), 0
			for range runs {
				sum += len(epidemic.Spread(r, n, 1, d, 0)) - 1
			}
			got, want := float64(sum)/runs, epidemic.Rounds(n, d)
			if got < want-.3 || got > want+2 {
				t.Errorf("%v, n=%d: Spread() took %.1f rounds on average, want about %.1f", d, n, got, want)
			}
		}
	}
}

// TestSpreadFollowsItsRecurrence compares each round with the expectation from the one before.
func TestSpreadFollowsItsRecurrence(t *testing.T) {
	const n = 20_000
	for _, d := range []epidemic.Direction{epidemic.Push, epidemic.Pull, epidemic.PushPull} {
		counts := epidemic.Spread(newRand(7), n, 1, d, 0)
		for i := 1; i < len(counts); i++ {
			previous, got := 1-float64(counts[i-1])/n, 1-float64(counts[i])/n
			want := epidemic.Next(previous, n, d)
			if tolerance := 5 * math.Sqrt(want*(1-want)/n+1e-9); math.Abs(got-want) > tolerance+1e-4 {
				t.Errorf("Spread(%v), round %d: uninformed fraction = %.4f, want %.4f", d, i, got, want)
			}
		}
	}
}

func TestLossSlowsSpreading(t *testing.T) {
	totalRounds := func(loss float64) (sum int) {
		r := newRand(3)
		for range 30 {
			sum += len(epidemic.Spread(r, 500, 1, epidemic.Push, loss))
		}
		return sum
	}
	if a, b := totalRounds(0), totalRounds(.25); b <= a {
		t.Errorf("len(Spread()), summed over 30 runs = %d without loss and %d with it, want more with loss", a, b)
	}
}

// TestRumours compares the residue (the fraction of members that stay uninformed) and the traffic (updates sent per
// member) with the tables of Demers et al. for 1,000 members. "Blind" is their term for no feedback.
func TestRumours(t *testing.T) {
	const n, runs = 1000, 60
	blind := func(k int) epidemic.Rumour { return epidemic.Rumour{Direction: epidemic.Push, Coin: true, K: k} }
	pull := func(k int) epidemic.Rumour { return epidemic.Rumour{Direction: epidemic.Pull, Feedback: true, K: k} }
	for _, c := range []struct {
		name             string
		rumour           epidemic.Rumour
		residue, traffic float64
	}{
		{"push, blind, coin, k=2", blind(2), .20, 1.6},
		{"push, blind, coin, k=3", blind(3), .060, 2.8},
		{"push, blind, coin, k=4", blind(4), .021, 3.9},
		{"pull, feedback, counter, k=1", pull(1), .031, 2.7},
		{"pull, feedback, counter, k=2", pull(2), 5.8e-4, 4.5},
	} {
		r, residue, traffic, diedOut := newRand(9), 0.0, 0.0, 0
		for range runs {
			o := c.rumour.Run(r, n)
			if o.Residue > .9 { // skip rumours that died out before they reached a tenth of the members
				diedOut++
				continue
			}
			residue += o.Residue
			traffic += o.Traffic
		}
		residue, traffic = residue/float64(runs-diedOut), traffic/float64(runs-diedOut)
		t.Logf("%s: residue %.4f, traffic %.2f, %d runs died out", c.name, residue, traffic, diedOut)
		if math.Abs(traffic-c.traffic) > .15 || math.Abs(residue-c.residue) > .12*c.residue+.0006 {
			t.Errorf("%s: Run() = mean residue %.4f, traffic %.2f; want the published %.4f and %.2f",
				c.name, residue, traffic, c.residue, c.traffic)
		}
		if c.rumour.Direction == epidemic.Push && math.Abs(math.Exp(-traffic)/residue-1) > .15 {
			t.Errorf("%s: Run() = mean residue %.4f, want e^-traffic = e^-%.2f", c.name, residue, traffic)
		}
	}
}

// TestConvergence compares the formula with the values of the convergence simulator in serf's documentation.
func TestConvergence(t *testing.T) {
	for _, c := range []struct {
		n, fanout    int
		loss, failed float64
		want         [3]int // rounds until 50, 99 and 99.99 % are informed
	}{
		{30, 3, 0, 0, [3]int{3, 6, 9}},
		{100, 3, 0, 0, [3]int{4, 7, 10}},
		{1000, 3, 0, 0, [3]int{5, 8, 11}},
		{10_000, 4, 0, 0, [3]int{5, 7, 10}},
		{1000, 3, .25, 0, [3]int{7, 11, 15}},
		{1000, 3, 0, .25, [3]int{7, 11, 15}},
	} {
		for i, fraction := range []float64{.5, .99, .9999} {
			if got := epidemic.ConvergenceRound(c.n, c.fanout, c.loss, c.failed, fraction); got != c.want[i] {
				t.Errorf("ConvergenceRound(%d, %d, %v, %v, %v) = %d, want %d",
					c.n, c.fanout, c.loss, c.failed, fraction, got, c.want[i])
			}
		}
	}
}
