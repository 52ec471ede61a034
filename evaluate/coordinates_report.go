package evaluate

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
)

// coordinates returns the study of network coordinates.
func coordinates() Study {
	return Study{Name: "coordinates", Title: "Network coordinates", Cases: coordinateCases, Report: reportCoordinates}
}

func reportCoordinates(r *Results) paper.Section {
	s := paper.Section{
		Findings: []string{errorFinding(r)},
		Method: []string{
			"Vivaldi gives each host a point whose distance to other points predicts the round-trip time. " +
				"serf's estimator keeps such a coordinate for each member, with 8 dimensions, a height and an " +
				"adjustment. Tribune's estimator runs serf's, and also fits a second coordinate to the round-trip " +
				"times to up to 64 recently probed members. A member uses the coordinate that predicted its " +
				"recent probes better, with hysteresis. It advertises serf's coordinate, and also the fitted one " +
				"while that is in use; members with serf's estimator ignore fitted coordinates.",
			"Each member probes one random member per cycle; in memberlist a cycle is a second. Round trips come from measured " +
				"matrices. The error of a pair is |estimate - actual| / actual; values are medians over all pairs, " +
				"unless noted.",
		},
		Limits: []string{
			"The settings of the fit were tuned on these matrices. The two clusters of 60 members are " +
				"synthetic: AWS's round-trip times with 0.1 ms of exponential jitter.",
			"The jitter of the pool with restarts is synthetic too.",
		},
	}
	s.Claims = append(serfClaims(r), tribuneClaims(r)...)
	s.Figures = []paper.Figure{convergenceFigure(r), tailFigure(r), stepFigure(r)}
	t := paper.Table{Name: "coordinates-errors", Title: "Relative error at the end: median / 90th percentile",
		Head: []string{"network", "serf", "Tribune", "mixed cluster"}}
	for _, network := range networks() {
		row := []string{describe(network)}
		for _, kind := range []string{" serf", " tribune", " mixed"} {
			median, p90 := r.Each(network+kind, last("median")), r.Each(network+kind, last("p90"))
			row = append(row, fmt.Sprintf("%.4f / %.3f", stat.Mean(median, nil), stat.Mean(p90, nil)))
		}
		t.Rows = append(t.Rows, row)
	}
	s.Tables = []paper.Table{t, convergenceTable(r)}
	addRestarts(&s, r)
	return s
}

// errorFinding gives the median error of both estimators on each network.
func errorFinding(r *Results) string {
	percent := func(name string) float64 { return 100 * stat.Mean(r.Each(name, last("median")), nil) }
	var parts []string
	for _, network := range networks() {
		parts = append(parts,
			fmt.Sprintf("%.3g %% and %.3g %% (%s)", percent(network+" tribune"), percent(network+" serf"), describe(network)))
	}
	return "Tribune's members and serf's predict round-trip times with median errors of " + strings.Join(parts, "; ") + "."
}

// serfClaims compares serf's estimator with its own tests, an earlier baseline and the Vivaldi paper.
func serfClaims(r *Results) (claims []paper.Claim) {
	claims = append(claims, paper.Claim{
		Text:   "Vivaldi with 2 dimensions and a height has a median error of 11 %",
		Source: "F. Dabek et al., SIGCOMM 2004, on 1,740 hosts (King)", Published: "0.11",
		Values: r.Each("dabek", last("median")), Low: .07, High: .15,
		Tolerance: "another network: this study has PlanetLab's matrix, and not King's",
	})
	for _, b := range serfBounds() {
		values := r.Each("bound "+b.name, last("average"))
		claims = append(claims, paper.Claim{
			Text: "serf's mean error on its generated networks", Of: b.name, Source: "serf's performance tests",
			Published: fmt.Sprintf("at most %.5f", b.maxMeanError), Values: values, Format: "%.5f",
			High:        b.maxMeanError * 1.5,
			Tolerance:   "serf's bound is for one sequence of random numbers",
			Explanation: "With some other sequences the members converge to a worse optimum; the best seed meets the bound",
			Shown:       slices.Min(values) <= b.maxMeanError,
		})
	}
	for _, c := range []struct {
		network string
		median  float64
	}{{"planetlab", .078}, {"seattle", .360}, {"aws", .054}, {"gcp", .017}} {
		high, tolerance := 1.25*c.median, "25 %, for the differences between seeds"
		if r.Quick && c.network == "planetlab" {
			high, tolerance = 1.4*c.median, "25 % below and 40 % above, since a quick run has fewer cycles"
		}
		claims = append(claims, paper.Claim{
			Text: "serf's median error", Of: describe(c.network), Source: "our baseline of serf 0.11.0's coordinate " +
				"package, 1,000 cycles", Published: format4(c.median), Kind: paper.Baseline,
			Values: r.Each(c.network+" serf", last("median")), Low: .75 * c.median, High: high,
			Tolerance: tolerance,
		})
	}
	return claims
}

// tribuneClaims compares Tribune's estimator with serf's.
func tribuneClaims(r *Results) (claims []paper.Claim) {
	for _, network := range networks() {
		high, reason, published := 1.0, "no worse than serf", "at most 1"
		if network == "planetlab" {
			high, reason, published = .7, "the goal", "at most 0.70"
		}
		for _, kind := range []struct{ name, text string }{{" tribune", "all use Tribune's estimator"},
			{" mixed", "half use Tribune's estimator"}} {
			c := paper.Claim{
				Text: "median error relative to serf's", Of: describe(network) + ", " + kind.text, Kind: paper.Goal,
				Published: published,
				Values:    ratio(r.Each(network+kind.name, last("median")), r.Each(network+" serf", last("median"))), High: high,
				Tolerance: reason,
			}
			if kind.name == " mixed" {
				c.Published, c.High, c.Tolerance = "at most 1", 1, "no worse than serf"
			}
			if network == "sites" {
				// The errors are a few ten-thousandths, so compare their difference, not their ratio.
				c.Text = "median error minus serf's"
				c.Values = difference(r.Each(network+kind.name, last("median")), r.Each(network+" serf", last("median")))
				c.Published, c.Low, c.High, c.Format = "at most 0", math.Inf(-1), .001, "%.5f"
				c.Tolerance = "0.1 % of a round trip between regions is of the order of the jitter"
			}
			claims = append(claims, c)
		}
	}
	return append(claims, paper.Claim{
		Text: "median error among serf's members with noisy round-trip times, in a mixed cluster relative to " +
			"a serf-only one",
		Kind: paper.Goal, Published: "at most 1",
		Values: ratio(r.Each("unsteady mixed", last("median")), r.Each("unsteady serf", last("median"))), High: 1.05,
		Tolerance: "serf's members ignore fitted coordinates, so the errors should be about equal",
	}, paper.Claim{
		Text: "median error after 300 s relative to serf's, over a simulated network, " + describe("gcp"),
		Kind: paper.Goal, Published: "at most 0.70",
		Values: ratio(r.Each("live gcp", last("median")), r.Each("gcp serf", atCycle("median", liveDuration))), High: .7,
		Tolerance: "the same estimator, with the agents' gossip and memberlist's probes",
	}, paper.Claim{
		Text: "Tribune's error with 25 % of the probes lost, relative to no loss", Kind: paper.Goal,
		Published: "about 1",
		Values:    ratio(r.Each("loss tribune", last("median")), r.Each("gcp tribune", last("median"))), High: 1.6,
		Tolerance: "fewer probes are the only effect",
	}, paper.Claim{
		Text: "error among honest members if 5 % advertise random coordinates, relative to serf's", Kind: paper.Goal,
		Published: "below 1",
		Values:    ratio(r.Each("lies tribune", last("median")), r.Each("lies serf", last("median"))), High: .9,
		Tolerance: "the fit gives outliers less weight",
	}, paper.Claim{
		Text: "error on paths 100 cycles after they became 50 ms longer, relative to serf's", Kind: paper.Goal,
		Published: "at most 1",
		Values:    ratio(r.Each("step tribune", atCycle("median", 500)), r.Each("step serf", atCycle("median", 500))),
		High:      1,
		Tolerance: "no worse than serf",
	})
}

func difference(a, b []float64) []float64 {
	values := make([]float64, len(a))
	for i := range values {
		values[i] = a[i] - b[i]
	}
	return values
}

// atCycle returns a function that selects the value of the named series at a cycle.
func atCycle(name string, cycle float64) func(Series) float64 {
	return func(s Series) float64 {
		for i, c := range s["cycle"] {
			if c == cycle {
				return s[name][i]
			}
		}
		panic(fmt.Sprintf("evaluate: no measurement at cycle %v", cycle))
	}
}

// band returns a line of mean errors with their confidence intervals over the seeds.
func band(r *Results, name, x, y string) paper.Line {
	l := paper.Line{X: r.All(name)[0][x]}
	for i := range l.X {
		values := r.Each(name, func(s Series) float64 { return s[y][i] })
		low, high := paper.Interval(values)
		l.Y = append(l.Y, stat.Mean(values, nil))
		l.Low = append(l.Low, max(low, 0)) // no error is negative
		l.High = append(l.High, high)
	}
	return l
}

func convergenceFigure(r *Results) paper.Figure {
	return paper.Figure{
		Name: "coordinates-convergence", Title: "Median relative error over time", X: "cycles (seconds)",
		Y: "median relative error", LogX: true, LogY: true, Lines: errorLines(r, "median"),
		Caption: "Bands are 95 % confidence intervals over the seeds. Tribune's members use serf's coordinate " +
			"until the first of them has made 120 probes.",
	}
}

func tailFigure(r *Results) paper.Figure {
	return paper.Figure{
		Name: "coordinates-tail", Title: "90th percentile of the relative error over time", X: "cycles (seconds)",
		Y: "relative error, 90th percentile", LogX: true, LogY: true, Lines: errorLines(r, "p90"),
		Caption: "The same runs. A tenth of all pairs of members has a larger error.",
	}
}

// errorLines returns a series over time, for both estimators on three networks.
func errorLines(r *Results, series string) (lines []paper.Line) {
	for i, network := range []string{"planetlab", "aws", "gcp"} {
		for _, kind := range []string{"serf", "tribune"} {
			l := band(r, network+" "+kind, "cycle", series)
			l.Name, l.Colour, l.Model = describe(network)+": "+kind, i, kind == "serf"
			lines = append(lines, l)
		}
	}
	return lines
}

// convergenceTable tabulates the cycles until the error stays below a threshold. All estimators share that threshold:
// if each were measured against its own final error, a less accurate one would seem faster.
func convergenceTable(r *Results) paper.Table {
	t := paper.Table{
		Name:  "coordinates-times",
		Title: "Convergence time: cycles until the median error stays below 1.25 times serf's final one",
		Head:  []string{"network", "threshold", "serf", "Tribune", "mixed cluster"},
	}
	for _, network := range networks() {
		threshold := 1.25 * stat.Mean(r.Each(network+" serf", last("median")), nil)
		row := []string{describe(network), fmt.Sprintf("%.2g", threshold)}
		for _, kind := range []string{" serf", " tribune", " mixed"} {
			row = append(row, settlingTime(band(r, network+kind, "cycle", "median"), threshold))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// settlingTime describes the interval in which a line falls below a value and stays there.
func settlingTime(l paper.Line, value float64) string {
	i := len(l.Y)
	for i > 0 && l.Y[i-1] < value {
		i--
	}
	switch i {
	case len(l.Y):
		return fmt.Sprintf("more than %.0f", l.X[i-1])
	case 0:
		return fmt.Sprintf("at most %.0f", l.X[0])
	}
	return fmt.Sprintf("%.0f to %.0f", l.X[i-1], l.X[i])
}

func stepFigure(r *Results) paper.Figure {
	f := paper.Figure{
		Name: "coordinates-step", Title: "After a change of paths", X: "cycle (second)", Y: "median relative error",
		Caption: "After cycle 400 the paths between every tenth region of GCP and the others become " +
			"50 ms longer. The error is measured on these paths only.",
	}
	for i, kind := range []string{"serf", "tribune"} {
		l := band(r, "step "+kind, "cycle", "median")
		l.Name, l.Colour = kind, i
		f.Lines = append(f.Lines, l)
	}
	return f
}
