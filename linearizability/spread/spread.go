// Package spread summarizes durations: their number and common quantiles. A quantile is the
// smallest value that is at least as large as the given fraction of the values (Hyndman and Fan,
// Sample Quantiles in Statistical Packages, 1996, definition 1), so it is a measured value.
// The package also computes confidence intervals for rates ([Wilson]).
package spread

import (
	"fmt"
	"slices"
	"time"

	"gonum.org/v1/gonum/stat"
)

// Spread summarizes a distribution of durations. All fields are zero if Count is.
type Spread struct {
	Count int           `json:"count"`
	P50   time.Duration `json:"p50"`
	P90   time.Duration `json:"p90"`
	P99   time.Duration `json:"p99"`
	Max   time.Duration `json:"max"`
}

// Of summarizes durations in any order.
func Of(all []time.Duration) Spread {
	if len(all) == 0 {
		return Spread{}
	}
	sorted := make([]float64, len(all))
	for i, d := range all {
		sorted[i] = float64(d)
	}
	slices.Sort(sorted)
	quantile := func(p float64) time.Duration { return time.Duration(stat.Quantile(p, stat.Empirical, sorted, nil)) }
	return Spread{
		Count: len(all), P50: quantile(0.5), P90: quantile(0.9), P99: quantile(0.99),
		Max: time.Duration(sorted[len(sorted)-1]),
	}
}

// String returns the median, the 90 % quantile and the maximum, rounded by Short, or "none" if Count is 0.
func (s Spread) String() string {
	if s.Count == 0 {
		return "none"
	}
	return fmt.Sprintf("median %v, p90 %v, at most %v", Short(s.P50), Short(s.P90), Short(s.Max))
}

// Short rounds a duration for display: to 1 ms, or to 10 µs if it is below 10 ms.
func Short(d time.Duration) time.Duration {
	if d < 10*time.Millisecond {
		return d.Round(10 * time.Microsecond)
	}
	return d.Round(time.Millisecond)
}
