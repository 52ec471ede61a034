package compare

import (
	"cmp"
	"math"
	"slices"

	"tribune/internal/quantile"
	"tribune/internal/signtest"
	"tribune/scenarios/spec/measure"
)

const (
	// level is the significance level of a test, and the chance that a confidence interval misses.
	level = 0.05
	// minSeeds is the size of the smallest sample that can reach the level.
	minSeeds = 6
)

// An observation is a value with the seed and the missed faults of its run.
type observation struct {
	measure.Value
	seed         uint64
	missedFaults map[string]int
}

// upper returns the most that the true amount can be.
func (o observation) upper() float64 {
	if o.AtLeast {
		return math.Inf(1)
	}
	return o.Amount
}

// A sample holds the values of the runs that have a measure, in ascending order.
type sample []observation

func sampleOf(runs []Run, name measure.Name, zone string) sample {
	var s sample
	for _, run := range runs {
		results := measure.Results{Values: run.Values}
		if v, ok := results.Get(name, zone); ok {
			s = append(s, observation{v, run.Seed, run.MissedFaults})
		}
	}
	slices.SortFunc(s, func(a, b observation) int {
		return cmp.Or(cmp.Compare(a.Amount, b.Amount), cmp.Compare(a.upper(), b.upper()), cmp.Compare(b.seed, a.seed))
	})
	return s
}

// upper returns the most that the true amount of rank i can be: the amount that it has if all lower bounds stand
// for something that never happens.
func (s sample) upper(i int) float64 {
	exact := s.exact()
	if i >= len(exact) {
		return math.Inf(1)
	}
	return exact[i]
}

// exact returns the amounts that are not lower bounds.
func (s sample) exact() []float64 {
	var amounts []float64
	for _, o := range s {
		if !o.AtLeast {
			amounts = append(amounts, o.Amount)
		}
	}
	return amounts
}

// lowerBounds counts the values that are lower bounds.
func (s sample) lowerBounds() int { return len(s) - len(s.exact()) }

// percentile returns the value of the nearest rank. It is a lower bound if the lower bounds in s could raise it.
// The sample must not be empty.
func (s sample) percentile(p int) observation {
	i := (p*len(s) - 1) / 100
	o := s[i]
	o.AtLeast = s.upper(i) > o.Amount
	return o
}

// median returns the median, which is a lower bound if the lower bounds in s could raise it. It may lie between the
// values of two runs, so it names no seed. The sample must not be empty.
func (s sample) median() measure.Value {
	low, high := quantile.Middle(len(s))
	median := s[low].Value
	median.Amount = quantile.Median([]float64{s[low].Amount, s[high].Amount})
	median.AtLeast = quantile.Median([]float64{s.upper(low), s.upper(high)}) > median.Amount
	return median
}

func (s sample) worst() observation { return s.percentile(100) }

// interval returns the confidence interval of the median, from order statistics: it assumes no distribution.
// Lower bounds can make high infinite. With fewer than minSeeds values there is no interval.
func (s sample) interval() (low, high float64, ok bool) {
	n := len(s)
	outside, ok := signtest.Outside(n, level)
	if !ok {
		return 0, 0, false
	}
	return s[outside].Amount, s.upper(n - 1 - outside), true
}
