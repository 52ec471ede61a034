package signtest

import (
	"math"
	"slices"
	"sort"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat/distuv"
)

// maxExact is the number of differences above which Ranks.P uses the normal approximation. The exact value takes cubic time.
const maxExact = 50

// Ranks holds the differences of pairs for Wilcoxon's signed-rank test, in which a larger difference has more weight.
type Ranks struct {
	ranks              []int // doubled, so that the mean rank of equal sizes is whole
	positive, negative int   // their sums, by the sign of the difference
}

// Rank ranks differences by their size. None may be zero.
func Rank(differences []float64) Ranks {
	var sizes []float64
	for _, d := range differences {
		sizes = append(sizes, math.Abs(d))
	}
	slices.Sort(sizes)
	var r Ranks
	for _, d := range differences {
		first := 1 + sort.SearchFloat64s(sizes, math.Abs(d))
		last := sort.Search(len(sizes), func(i int) bool { return sizes[i] > math.Abs(d) })
		rank := first + last
		r.ranks = append(r.ranks, rank)
		if d > 0 {
			r.positive += rank
		} else {
			r.negative += rank
		}
	}
	return r
}

// Lead returns by how many the positive differences outnumber the negative ones, if one of the mean rank counts as 1.
func (r Ranks) Lead() float64 {
	meanRank := len(r.ranks) + 1 // doubled
	return float64(r.positive-r.negative) / float64(meanRank)
}

// P returns the probability that random signs make the sums of the ranks at least as uneven, in favour of either side.
func (r Ranks) P() float64 {
	if len(r.ranks) > maxExact {
		return r.approximateP()
	}
	smaller := min(r.positive, r.negative)
	subsets := make([]float64, smaller+1) // by sum: how many subsets of the ranks have it
	subsets[0] = 1
	for _, rank := range r.ranks {
		for sum := smaller; sum >= rank; sum-- {
			subsets[sum] += subsets[sum-rank]
		}
	}
	allSubsets := math.Exp2(float64(len(r.ranks)))
	return min(1, 2*floats.Sum(subsets)/allSubsets)
}

func (r Ranks) approximateP() float64 {
	var variance float64
	for _, rank := range r.ranks {
		variance += float64(rank) * float64(rank)
	}
	gap := math.Abs(float64(r.positive - r.negative))
	return 2 * distuv.UnitNormal.Survival(gap/math.Sqrt(variance))
}
