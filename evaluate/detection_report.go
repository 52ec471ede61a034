package evaluate

import (
	"fmt"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
)

func detectionStudy() Study {
	return Study{Name: "detection", Title: "Failure detection", Cases: detectionCases, Report: reportDetection}
}

// publishedRatios holds the Lifeguard paper's totals for a detector, relative to SWIM: false positives, those of them
// that healthy members reported, and the packets and bytes sent.
type publishedRatios struct{ positives, byHealthy, packets, bytes float64 }

func lifeguardTable() map[string]publishedRatios {
	return map[string]publishedRatios{
		"Buddy System":  {.9408, .4457, 1.0007, .9901},
		"LHA-Probe":     {.6772, .3288, .9846, .9003},
		"LHA-Suspicion": {.0300, .0671, 1.1131, 1.0652},
		"Lifeguard":     {.0153, .0189, 1.1059, .9797},
	}
}

const lifeguardPaper = "A. Dadgar et al., DSN 2018 (arXiv 1707.00788), alpha 5, beta 6"

// publishedCurves returns the false positives for each of blockedCounts, read off the paper's second figure.
func publishedCurves() map[string][]float64 {
	return map[string][]float64{
		"SWIM":          {900, 6000, 11300, 23000, 34500, 46000, 59000, 77000, 82000},
		"LHA-Probe":     {520, 3200, 7200, 15200, 22000, 36500, 42000, 50500, 53000},
		"LHA-Suspicion": {49, 310, 142, 580, 1340, 1120, 1760, 2900, 1980},
		"Lifeguard":     {18, 143, 110, 225, 575, 760, 850, 1340, 1200},
	}
}

// all is a filter for sum that selects every setting.
func (anomalies) all() bool { return true }

// sum adds up a metric of a detector over some settings, seed by seed.
func sum(r *Results, d detector, metric string, include func(anomalies) bool) []float64 {
	var total []float64
	for _, a := range anomalySettings(r.Quick) {
		if !include(a) {
			continue
		}
		values := r.Each(a.name()+" "+d.name, last(metric))
		if total == nil {
			total = make([]float64, len(values))
		}
		for i, v := range values {
			total[i] += v
		}
	}
	return total
}

func reportDetection(r *Results) paper.Section {
	s := paper.Section{
		Method: []string{
			"SWIM suspects a member that fails a probe, and declares it dead unless it refutes in time. A member that " +
				"is slow may declare healthy ones dead. Lifeguard has three components: a member that misses " +
				"responses probes less often (LHA-Probe), a suspicion lasts longer until others confirm it " +
				"(LHA-Suspicion), and a suspect learns of the suspicion with the next probe (Buddy System).",
			"As in the paper's Interval experiment, some members are blocked for many seconds, repeatedly, for two " +
				"minutes: their packets and outgoing connections are delayed, but they still serve incoming connections. " +
				"A false positive is one member's report of the death of a member that was never " +
				"blocked. Each detector is a configuration of memberlist; the Buddy System is disabled by " +
				"removing the suspicion from outgoing probes.",
		},
		Limits: []string{
			"The lengths of the blocked periods may differ from the paper's, so only ratios to SWIM are compared. " +
				"Here members are blocked for 8, 16 and 33 s (in a quick run only for 16 s), and unblocked for a " +
				"quarter of a second in between.",
			"The experiments differ too much to confirm or refute an increase in packets as small as the paper's.",
		},
	}
	s.Findings = []string{lifeguardFinding(r), lossFinding(r), packetsFinding(r)}
	s.Claims = append(detectionClaims(r), lossClaims(r)...)
	s.Tables = []paper.Table{detectionTable(r)}
	s.Figures = []paper.Figure{lossFigure(r)}
	if !r.Quick { // a quick study has only one anomaly setting, too few to plot
		s.Figures = append(s.Figures, detectionFigure(r))
	}
	return s
}

// lifeguardFinding compares Lifeguard's false positives and its time to detect a failure with SWIM's.
func lifeguardFinding(r *Results) string {
	positives := func(d detector) float64 { return stat.Mean(sum(r, d, "false", anomalies.all), nil) }
	return fmt.Sprintf("Where members are slow, Lifeguard has %.0f false positives on average, and SWIM %.0f. "+
		"Until all members detect a real failure, Lifeguard takes %.2f times as long as SWIM.",
		positives(lifeguard(alpha)), positives(detectors()[0]), stat.Mean(detectionTimeRatio(r, "deaths Lifeguard"), nil))
}

// detectionTimeRatio returns, for each seed, the median time until all members detect a failure in a case, relative to SWIM.
func detectionTimeRatio(r *Results, name string) []float64 {
	median := func(s Series) float64 { return quantileOf(.5, s["all"]) }
	return ratio(r.Each(name, median), r.Each("deaths SWIM", median))
}

// packetsFinding sets Lifeguard's packets beside the paper's figure. That is no claim: the published increase is smaller
// than the tolerance that the differences between the experiments need, so a claim would hold without any increase.
func packetsFinding(r *Results) string {
	swim := sum(r, detectors()[0], "packets", anomalies.all)
	measured := ratio(sum(r, lifeguard(alpha), "packets", anomalies.all), swim)
	return fmt.Sprintf("Lifeguard sends %.3f times as many packets as SWIM here, and %.3f times as many in the paper.",
		stat.Mean(measured, nil), lifeguardTable()["Lifeguard"].packets)
}

func detectionClaims(r *Results) (claims []paper.Claim) {
	swim := detectors()[0]
	relative := func(d detector, metric string) []float64 {
		return ratio(sum(r, d, metric, anomalies.all), sum(r, swim, metric, anomalies.all))
	}
	ratioIn := func(a anomalies, d detector) float64 { // the ratio of false positives in one setting
		return stat.Mean(ratio(r.Each(a.name()+" "+d.name, last("false")), r.Each(a.name()+" "+swim.name, last("false"))), nil)
	}
	for i, c := range []struct{ low, high float64 }{{.7, 1.2}, {.5, .9}, {0, .05}, {0, .03}} {
		d := detectors()[i+1]
		claim := paper.Claim{
			Text: "false positives relative to SWIM", Of: d.name, Source: lifeguardPaper,
			Published: fmt.Sprintf("%.3f", lifeguardTable()[d.name].positives),
			Values:    relative(d, "false"), Low: c.low, High: c.high, Tolerance: "the lengths of the blocked periods " +
				"may differ from the paper's",
		}
		if d.suspicion {
			shortRatio := ratioIn(shortPause(r.Quick), d)
			claim.Explanation = fmt.Sprintf("The paper also has shorter pauses between the blocked periods. With 16 ms "+
				"instead of a quarter of a second, and periods of 16 s, the ratio is %.3f", shortRatio)
			claim.Shown = shortRatio <= c.high
		} else if d.probe {
			lossRatio := ratioIn(withLoss(), d)
			claim.Explanation = fmt.Sprintf("A blocked member waits in the send call of its current probe, so it "+
				"has no further probes to postpone. Where packets are lost instead, the ratio is %.2f", lossRatio)
			claim.Shown = lossRatio < lifeguardTable()[d.name].positives
		}
		claims = append(claims, claim)
	}
	bytes := lifeguardTable()["Lifeguard"].bytes
	claims = append(claims, paper.Claim{
		Text: "traffic of Lifeguard relative to SWIM", Of: "bytes", Source: lifeguardPaper,
		Published: fmt.Sprintf("%.3f", bytes),
		Values:    relative(lifeguard(alpha), "bytes"), Low: bytes - .15, High: bytes + .15,
		Tolerance: "the paper's agents send other traffic, too",
	})
	return append(claims, paper.Claim{
		Text: "time until all members detect a failure, relative to SWIM", Of: "Lifeguard, alpha 5", Source: lifeguardPaper,
		Published: "1.00",
		Values:    detectionTimeRatio(r, "deaths Lifeguard"), Low: .8, High: 1.25,
		Tolerance: "read off a chart; medians of a few failures",
	}, paper.Claim{
		Text: "time until all members detect a failure, relative to SWIM", Of: "Lifeguard, alpha 2", Source: lifeguardPaper,
		Published: "0.57",
		Values:    detectionTimeRatio(r, "deaths Lifeguard, alpha 2"), Low: .4, High: .75,
		Tolerance: "read off a chart; medians of a few failures",
	})
}

func detectionTable(r *Results) paper.Table {
	t := paper.Table{
		Name: "detection-positives", Title: "Totals for SWIM, and ratios to them: measured (published)",
		Head: []string{"detector", "false positives", "of these reported by healthy members", "packets", "bytes",
			"false positives where packets are lost"},
	}
	swim := detectors()[0]
	for _, d := range detectors() {
		row := []string{d.name}
		want, known := lifeguardTable()[d.name]
		for i, metric := range []string{"false", "healthy", "packets", "bytes"} {
			mean, base := stat.Mean(sum(r, d, metric, anomalies.all), nil), stat.Mean(sum(r, swim, metric, anomalies.all), nil)
			text := fmt.Sprintf("%.3f", mean/max(base, 1))
			if d == swim {
				text = fmt.Sprintf("%.0f", mean)
			}
			if known {
				text += fmt.Sprintf(" (%.3f)", []float64{want.positives, want.byHealthy, want.packets, want.bytes}[i])
			}
			row = append(row, text)
		}
		lossPositives := func(d detector) float64 {
			return stat.Mean(r.Each(withLoss().name()+" "+d.name, last("false")), nil)
		}
		text := fmt.Sprintf("%.3f", lossPositives(d)/lossPositives(swim))
		if d == swim {
			text = fmt.Sprintf("%.0f", lossPositives(d))
		}
		t.Rows = append(t.Rows, append(row, text))
	}
	return t
}

func detectionFigure(r *Results) paper.Figure {
	f := paper.Figure{
		Name: "detection-positives", Title: "False positives relative to SWIM", X: "blocked members of 128",
		Y: "false positives / SWIM's", LogY: true,
		Caption: "Measured (solid) and published (dashed).",
	}
	for i, d := range detectors()[2:] {
		measuredLine := paper.Line{Name: d.name, Colour: i, Points: true}
		published := paper.Line{Name: d.name + ", published", Colour: i, Model: true}
		for k, blocked := range blockedCounts() {
			include := func(a anomalies) bool { return a.blocked == blocked }
			positives, swim := stat.Mean(sum(r, d, "false", include), nil),
				stat.Mean(sum(r, detectors()[0], "false", include), nil)
			if positives > 0 && swim > 0 { // the axis is logarithmic
				measuredLine.X = append(measuredLine.X, float64(blocked))
				measuredLine.Y = append(measuredLine.Y, positives/swim)
			}
			published.X = append(published.X, float64(blocked))
			published.Y = append(published.Y, publishedCurves()[d.name][k]/publishedCurves()["SWIM"][k])
		}
		f.Lines = append(f.Lines, measuredLine, published)
	}
	return f
}
