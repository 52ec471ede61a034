// Package likelihood estimates how likely the failure of a run was over time.
//
// From each of several moments of the run it tries futures, which are branches of the run with other
// random numbers, and counts those that fail in the same way. That fraction rises where something happened that
// the failure needs, which can be long before a check notices it.
//
// [Estimate] first tries six evenly spaced moments. A rise is significant if the 95 % Wilson confidence intervals of
// two moments do not overlap. If there is such a rise, further moments bisect the periods in which the fraction rises.
// [Curve.Rise] then names the period in which the run went wrong.
//
// This part may import the parts of sim from exercise to detrt, in the order of ARCHITECTURE.md.
package likelihood
