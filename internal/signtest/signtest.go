// Package signtest has the sign test, the confidence interval of a median that follows from it, and the signed-rank test.
// None assumes a distribution.
package signtest

import (
	"sort"

	"gonum.org/v1/gonum/stat/distuv"
)

// P returns the probability that tosses of a coin are at least as uneven as these, in favour of either side.
func P(heads, tails int) float64 {
	tosses := distuv.Binomial{N: float64(heads + tails), P: 0.5}
	return min(1, 2*tosses.CDF(float64(min(heads, tails))))
}

// Outside returns how many of n sorted values at each end lie outside the confidence interval of their median. level is
// the chance that the interval may miss. If even all n values miss more often, the result is 0 and false.
func Outside(n int, level float64) (count int, ok bool) {
	tooMany := sort.Search(n/2, func(k int) bool { return P(k, n-k) > level })
	return max(tooMany-1, 0), tooMany > 0
}
