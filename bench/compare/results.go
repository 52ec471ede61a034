//go:build linux

package main

import (
	"fmt"
	"math"
	"slices"

	"tribune/internal/quantile"
	"tribune/internal/signtest"
)

// metric is a measured property of an operation, or of a cluster.
type metric string

// The metrics. Times are in seconds.
const (
	throughput       metric = "requests per second"
	cpuTime          metric = "processor time of all servers per request" // of a site: per second
	median           metric = "median latency, 1 client"
	p90              metric = "90th percentile, 1 client"
	p99              metric = "99th percentile, 1 client"
	concurrentMedian metric = "median latency, all clients"
	concurrentP99    metric = "99th percentile, all clients"
	failures         metric = "failed requests"
	backgroundCPU    metric = "cores used by other programs"

	memory     metric = "memory after loading the data"
	peakMemory metric = "peak memory under load"

	agentCPU    metric = "processor time of all client agents"
	agentMemory metric = "peak memory of all client agents"

	longestOutage metric = "longest time between two successful writes of a client"
	lostLocks     metric = "lost locks"
)

// key identifies a measured value. Metrics of a cluster have no operation.
type key struct {
	system  string
	servers int
	operation
	metric
}

// results are the measured values, one for each round.
type results map[key][]float64

// add adds the values of one round.
func (r results) add(sys system, servers int, op operation, values map[metric]float64) {
	for m, value := range values {
		k := key{sys.name(), servers, op, m}
		r[k] = append(r[k], value)
	}
}

// median returns the median over the rounds, or NaN without values.
func (r results) median(k key) float64 {
	if len(r[k]) == 0 {
		return math.NaN()
	}
	return quantile.Median(slices.Sorted(slices.Values(r[k])))
}

// ratio is how many times better a system is than another one, with a confidence interval.
type ratio struct{ median, low, high float64 }

func (r ratio) String() string {
	if r.low == r.high { // a single measurement
		return fmt.Sprintf("%.2f", r.median)
	}
	return fmt.Sprintf("%.2f [%.2f, %.2f]", r.median, r.low, r.high)
}

// ratio compares k with the same value of another system. It pairs the values by round, since the
// background load of the machine changes between rounds. It returns false if values are missing or zero.
func (r results) ratio(k key, other string) (ratio, bool) {
	otherKey := k
	otherKey.system = other
	if k.metric == throughput {
		return divide(r[k], r[otherKey])
	}
	return divide(r[otherKey], r[k])
}

// divide returns the ratio of paired values.
func divide(dividends, divisors []float64) (ratio, bool) {
	if len(dividends) == 0 || len(dividends) != len(divisors) {
		return ratio{}, false
	}
	var ratios []float64
	for i := range dividends {
		ratios = append(ratios, dividends[i]/divisors[i])
	}
	slices.Sort(ratios)
	if !(ratios[0] > 0) || math.IsInf(ratios[len(ratios)-1], 0) {
		return ratio{}, false // too short a run: the kernel counts processor time in steps of 10 ms
	}
	middle, low, high := medianInterval(ratios)
	return ratio{middle, low, high}, true
}

// medianInterval returns the median of sorted values, and the ends of its confidence interval.
func medianInterval(sorted []float64) (middle, low, high float64) {
	skip := trimCount(len(sorted))
	return quantile.Median(sorted), sorted[skip], sorted[len(sorted)-1-skip]
}

// confidence is the minimum probability with which an interval covers the median, given enough rounds.
const confidence = .95

// trimCount returns how many of the sorted values at each end lie outside the median's confidence
// interval.
func trimCount(values int) int {
	count, _ := signtest.Outside(values, 1-confidence) // with too few values, coverage tells the lower confidence
	return count
}

// coverage returns the probability that the interval of this many rounds covers the median.
func coverage(rounds int) float64 {
	outside := trimCount(rounds)
	return 1 - signtest.P(outside, rounds-outside)
}
