//go:build linux

package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"gonum.org/v1/gonum/stat"

	"tribune/internal/quantile"
)

// comparison compares the real and the simulated sample of one measurement. It is one row of the printed table.
type comparison struct {
	plan            Plan
	kind            Measurement
	real, simulated sortedSample
	distance        float64 // Kolmogorov-Smirnov, 0 to 1
	verdict         verdict
}

// sortedSample holds durations in ascending order.
type sortedSample struct {
	seconds []float64
}

func newSortedSample(all []time.Duration) sortedSample {
	s := sortedSample{make([]float64, len(all))}
	for i, d := range all {
		s.seconds[i] = d.Seconds()
	}
	slices.Sort(s.seconds)
	return s
}

func (s sortedSample) quantile(p float64) float64 {
	return quantile.Of(p, s.seconds)
}

// verdict is the result of a comparison.
type verdict string

const (
	// same: the Kolmogorov-Smirnov test finds no difference at the 1 % level.
	same verdict = "same"
	// near: it finds one, but median and 90th percentile are within the tolerance.
	near verdict = "close"
	// differs: it finds one, and the median or the 90th percentile differs by more than the tolerance.
	differs verdict = "DIFFERS"
)

// relativeTolerance is the accepted relative difference of a quantile.
const relativeTolerance = 0.15

// absoluteTolerance is the absolute difference that is accepted on top of relativeTolerance, since
// computation takes no time in the simulator.
const absoluteTolerance = 0.001 // seconds

// compare compares two samples.
func compare(plan Plan, kind Measurement, real, simulated []time.Duration) comparison {
	c := comparison{plan: plan, kind: kind, real: newSortedSample(real), simulated: newSortedSample(simulated)}
	c.distance = stat.KolmogorovSmirnov(c.real.seconds, nil, c.simulated.seconds, nil)
	n, m := float64(len(real)), float64(len(simulated))
	// The asymptotic critical value of the two-sample test at 1 % (Smirnov 1948).
	critical := math.Sqrt(-math.Log(0.01/2)/2) * math.Sqrt((n+m)/(n*m))
	c.verdict = differs
	switch {
	case c.distance <= critical:
		c.verdict = same
	case c.within(0.5) && c.within(0.9):
		c.verdict = near
	}
	return c
}

// within reports whether a quantile is within the tolerance.
func (c comparison) within(p float64) bool {
	r := c.real.quantile(p)
	s := c.simulated.quantile(p)
	return math.Abs(r-s) <= relativeTolerance*r+absoluteTolerance
}

// writeTable writes the table as Markdown.
func writeTable(out io.Writer, rows []comparison) error {
	t := tabwriter.NewWriter(out, 0, 0, 1, ' ', 0)
	fmt.Fprintln(t,
		"| links\t| measurement\t| n real\t| n sim\t| median real\t| sim\t| p90 real\t| sim"+
			"\t| p99 real\t| sim\t| KS\t| verdict\t|")
	fmt.Fprintln(t, "|---\t|---\t|---\t|---\t|---\t|---\t|---\t|---\t|---\t|---\t|---\t|---\t|")
	for _, c := range rows {
		fmt.Fprintf(t, "| %s\t| %s\t| %d\t| %d", c.plan.Link, c.kind, len(c.real.seconds), len(c.simulated.seconds))
		for _, p := range []float64{0.5, 0.9, 0.99} {
			fmt.Fprintf(t, "\t| %s\t| %s", formatSeconds(c.real.quantile(p)), formatSeconds(c.simulated.quantile(p)))
		}
		fmt.Fprintf(t, "\t| %.2f\t| %s\t|\n", c.distance, c.verdict)
	}
	return t.Flush()
}

// explanations explains the rows whose verdict is not "same". docs/internals/calibration.md has more details.
func explanations(rows []comparison) string {
	var b strings.Builder
	for _, c := range rows {
		if reason := c.reason(); c.verdict != same {
			fmt.Fprintf(&b, "%s, %s (%s): %s\n", c.plan.Link, c.kind, c.verdict, reason)
		}
	}
	return b.String()
}

// reason returns the likely reason for a measurement's difference.
func (c comparison) reason() string {
	switch {
	case c.kind == Election, c.kind == Detection, slices.Contains(zoneMeasurements(), c.kind):
		return "unknown: raft's and gossip's timers decide this in reality and in the simulator; " +
			"first check the load of this machine"
	case c.kind == Bulk:
		return "TCP's congestion window after the idle time: Linux counts packets, the simulator bytes"
	case c.plan.Link.Delay == 0:
		return "computation takes no time in the simulator, except for the measured cost of a small request"
	default:
		return "the delays of the router and the processes probably differed from their measured overhead; " +
			"first check the load of this machine"
	}
}

// formatQuantiles formats the median and the 90th percentile of a sample.
func formatQuantiles(all []time.Duration) string {
	s := newSortedSample(all)
	return fmt.Sprintf("%s (median) or %s (90th percentile)",
		formatSeconds(s.quantile(0.5)), formatSeconds(s.quantile(0.9)))
}

// formatSeconds formats a time in a suitable unit.
func formatSeconds(seconds float64) string {
	if seconds >= 0.995 {
		return fmt.Sprintf("%.2f s", seconds)
	}
	return fmt.Sprintf("%.1f ms", 1000*seconds)
}

// legend explains the table.
const legend = `
KS is the Kolmogorov-Smirnov distance. "same": the two-sample test finds no difference at the
1 % level. "close": it finds one, but the median and the 90th percentile are within 15 % plus a
millisecond of reality. In the simulator each message is delayed, in addition to the link, by
half the duration of an undelayed request, and each fsync takes a measured time. Both were
sampled between the real measurements; -bare omits them.
`
