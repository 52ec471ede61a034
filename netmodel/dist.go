package netmodel

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// Dist is a distribution of durations, never negative.
type Dist interface {
	// Draw samples a duration, using random numbers from r.
	Draw(r *rand.Rand) time.Duration
}

// DistFunc is a function that implements Dist.
type DistFunc func(r *rand.Rand) time.Duration

// Draw implements Dist.
func (f DistFunc) Draw(r *rand.Rand) time.Duration { return f(r) }

// Constant always draws d, or zero if d is negative.
func Constant(d time.Duration) Dist {
	return DistFunc(func(*rand.Rand) time.Duration { return max(d, 0) })
}

// Between draws from the uniform distribution between low and high; negative values become zero.
func Between(low, high time.Duration) Dist {
	return DistFunc(func(r *rand.Rand) time.Duration {
		return max(low+time.Duration(r.Float64()*float64(high-low)), 0)
	})
}

// Normal draws from a normal distribution; negative values become zero.
func Normal(mean, deviation time.Duration) Dist {
	return DistFunc(func(r *rand.Rand) time.Duration {
		return max(mean+time.Duration(r.NormFloat64()*float64(deviation)), 0)
	})
}

// LogNormal draws from the log-normal distribution with the given median and standard deviation of
// the logarithm. It is a common fit for round-trip times. The median must not be negative.
func LogNormal(median time.Duration, sigma float64) Dist {
	return DistFunc(func(r *rand.Rand) time.Duration {
		return time.Duration(float64(median) * math.Exp(sigma*r.NormFloat64()))
	})
}

// Pareto draws from a Pareto distribution whose minimum is scale. A smaller alpha gives a longer
// tail, and values are capped at a thousand times scale. The scale must not be negative.
func Pareto(scale time.Duration, alpha float64) Dist {
	return DistFunc(func(r *rand.Rand) time.Duration {
		// Invert the CDF, so that each draw consumes exactly one random number.
		x := 1 / math.Pow(1-r.Float64(), 1/alpha)
		return time.Duration(float64(scale) * min(x, 1000))
	})
}

// Empirical draws from the distribution of measured durations, interpolating linearly between
// adjacent ones. Without measurements it always draws 0.
func Empirical(measured []time.Duration) Dist {
	sorted := slices.Sorted(slices.Values(measured))
	return DistFunc(func(r *rand.Rand) time.Duration {
		// Consume a random number even without measurements, so that each draw consumes exactly one.
		position := r.Float64() * float64(max(len(sorted)-1, 0))
		if len(sorted) == 0 {
			return 0
		}
		low := int(position)
		high := min(low+1, len(sorted)-1)
		return max(sorted[low]+time.Duration((position-float64(low))*float64(sorted[high]-sorted[low])), 0)
	})
}

// Sum draws from several distributions and returns the sum.
func Sum(parts ...Dist) Dist {
	return DistFunc(func(r *rand.Rand) (sum time.Duration) {
		for _, d := range parts {
			sum += d.Draw(r)
		}
		return sum
	})
}

// Loss decides for each packet whether it is lost. It may depend on earlier packets, so each link
// direction needs its own Chain.
type Loss interface {
	// Start returns a new chain.
	Start() Chain
}

// Chain is the state of a Loss on one link direction, as a Markov chain.
type Chain interface {
	// Lost reports whether the next packet is lost.
	Lost(r *rand.Rand) bool
}

// Bernoulli loses each packet independently; its value is the probability of loss.
type Bernoulli float64

// Start implements Loss.
func (p Bernoulli) Start() Chain { return p }

// Lost implements Chain.
func (p Bernoulli) Lost(r *rand.Rand) bool { return r.Float64() < float64(p) }

// GilbertElliott loses packets in bursts. A link is good or bad. It loses each packet with the
// probability of its state, and then changes its state with one of the given probabilities
// (Gilbert 1960, Elliott 1963).
type GilbertElliott struct {
	ToBad, ToGood     float64 // probability of a change, per packet
	LossGood, LossBad float64 // probability of loss in each state
}

// Start implements Loss; a link begins in the good state.
func (g GilbertElliott) Start() Chain { return &gilbertElliott{GilbertElliott: g} }

type gilbertElliott struct {
	GilbertElliott
	bad bool
}

func (g *gilbertElliott) Lost(r *rand.Rand) bool {
	change, loss := g.ToBad, g.LossGood
	if g.bad {
		change, loss = g.ToGood, g.LossBad
	}
	lost := r.Float64() < loss
	if r.Float64() < change {
		g.bad = !g.bad
	}
	return lost
}
