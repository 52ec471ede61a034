// Package clocks bounds the true time in which a duration passes on the clocks of a run. A clock that drifts counts with its
// rate, and only for the time of its fault.
package clocks

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// Bounds are the slowest and the fastest rate of some nodes' monotonic clocks, over time.
type Bounds struct {
	slowest, fastest float64 // without a fault; true time is always within them
	drifts           []nemesis.FaultRecord
}

// Of returns the bounds for some nodes, from a scenario's clocks.rates and from the faults that were injected.
func Of(s spec.Scenario, faults []nemesis.FaultRecord, nodes ...string) Bounds {
	b := Bounds{slowest: 1, fastest: 1}
	if rates := s.Clocks.Rates; len(rates) == 2 {
		b.slowest = min(1, rates[0])
		b.fastest = max(1, rates[1])
	}
	isChosen := func(node string) bool { return slices.Contains(nodes, node) }
	for _, f := range faults {
		if IsDrift(f) && slices.ContainsFunc(f.Nodes, isChosen) {
			b.drifts = append(b.drifts, f)
		}
	}
	return b
}

// IsDrift reports whether a fault makes the clocks of its targets run at f.Rate.
func IsDrift(f nemesis.FaultRecord) bool { return f.Kind == "clock-drift" }

// RateOf returns the rate of a drift as the simulator applies it, which is rounded.
func RateOf(drift nemesis.FaultRecord) float64 {
	c := sim.ClockAt(drift.Rate)
	return float64(c.Num) / float64(c.Den)
}

// Longest returns the most true time that one of the clocks can have needed to advance by d until the time end.
func (b Bounds) Longest(d, end time.Duration) time.Duration {
	return b.rewind(d, end, func(rates []float64) float64 { return slices.Min(rates) })
}

// Shortest is like Longest, but returns the least time.
func (b Bounds) Shortest(d, end time.Duration) time.Duration {
	return b.rewind(d, end, func(rates []float64) float64 { return slices.Max(rates) })
}

// rewind goes back from the time end until a clock has lost d, and returns how far. The clock always has the rate that choose
// takes from the possible ones.
func (b Bounds) rewind(d, end time.Duration, choose func(rates []float64) float64) time.Duration {
	at := end
	for {
		rates, since := b.before(at)
		rate := choose(rates)
		needed := time.Duration(float64(d) / rate)
		if since == 0 || needed <= at-since {
			return end - at + needed
		}
		d -= time.Duration(float64(at-since) * rate)
		at = since
	}
}

// before returns the possible rates just before a time, and since when they have been the same; 0 if always.
func (b Bounds) before(at time.Duration) (rates []float64, since time.Duration) {
	rates = []float64{b.slowest, b.fastest}
	for _, f := range b.drifts {
		hasEnded := f.Until != 0 && f.Until < at
		switch {
		case hasEnded:
			since = max(since, f.Until)
		case f.At < at:
			since = max(since, f.At)
			rates = append(rates, RateOf(f))
		}
	}
	return rates, since
}
