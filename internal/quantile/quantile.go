// Package quantile defines the median and the other quantiles for every table and page.
//
// The median is the middle value, or the mean of the two middle values of an even count. Any other quantile is the value
// of the nearest rank (Hyndman and Fan, Sample Quantiles in Statistical Packages, 1996, definition 1). So it is a measured
// value, and a report can name the run or the request that had it.
package quantile

import "math"

// Number is the type of a measurement, such as a time.Duration.
type Number interface{ ~int | ~int64 | ~float64 }

// Middle returns the indexes of the two middle values among count sorted ones. They are equal if count is odd.
func Middle(count int) (low, high int) { return (count - 1) / 2, count / 2 }

// Median returns the median of sorted values, of which there must be at least one.
func Median[T Number](sorted []T) T {
	low, high := Middle(len(sorted))
	return (sorted[low] + sorted[high]) / 2
}

// Of returns the p-quantile of sorted values, of which there must be at least one. p lies between 0 and 1, and 0.5
// selects the median.
func Of[T Number](p float64, sorted []T) T {
	if p == 0.5 {
		return Median(sorted)
	}
	rank := int(math.Ceil(p * float64(len(sorted))))
	return sorted[max(rank, 1)-1]
}
