package evaluate

import (
	"fmt"
	"slices"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
)

func wanStudy() Study {
	return Study{Name: "wan", Title: "Several datacenters", Cases: wanCases, Report: reportWAN}
}

func reportWAN(r *Results) paper.Section {
	figure := paper.Figure{
		Name: "wan-nearest", Title: "Servers whose coordinates identify the nearest datacenter",
		X: "minutes since the join", Y: "percentage of servers", LogX: true,
		Caption: "Placements in the regions of AWS and GCP together, with 95 % confidence intervals.",
	}
	for colour, e := range []struct{ series, name string }{{"serf", "serf"}, {"tribune", "Tribune"}} {
		line := paper.Line{Name: e.name, Colour: colour, Points: true}
		for i, minute := range wanMinutes() {
			percent := func(s Series) float64 { return 100 * s[e.series][i] }
			values := append(r.Each("aws", percent), r.Each("gcp", percent)...)
			low, high := paper.Interval(values)
			line.Add(minute, stat.Mean(values, nil), max(low, 0), min(high, 100))
		}
		figure.Lines = append(figure.Lines, line)
	}
	times := paper.Table{
		Name: "wan-convergence", Title: "Time until the WAN pool agrees", Head: []string{"event", "median", "longest"},
	}
	for _, event := range []struct{ series, text string }{
		{"join", "the datacenters join one WAN pool, until all servers see each other"},
		{"cut", "a datacenter is cut off, until the others see it as failed"},
		{"heal", "it reconnects, until all servers see each other as alive"},
	} {
		seconds := r.Pooled("agents", event.series)
		times.Rows = append(times.Rows,
			[]string{event.text, fmt.Sprintf("%.1f s", quantileOf(.5, seconds)), fmt.Sprintf("%.1f s", slices.Max(seconds))})
	}
	serf, tribune, end := figure.Lines[0].Y, figure.Lines[1].Y, len(wanMinutes())-1
	accuracy := r.Each("agents", func(s Series) float64 { return 100 * s["picked"][0] })
	return paper.Section{
		Findings: []string{
			fmt.Sprintf("After an hour, Tribune's coordinates identify the nearest datacenter on %.0f %% of the servers, "+
				"and serf's on %.0f %%. After a minute it is %.0f %% and %.0f %%. Servers order datacenters by "+
				"the round-trip times of their own probes, which identify the nearest one on %.0f %% of the servers "+
				"ten seconds after the WAN pool agrees.",
				tribune[end], serf[end], tribune[0], serf[0], stat.Mean(accuracy, nil)),
			fmt.Sprintf("The median time for the WAN pool to agree is %s after a join, %s after a datacenter is cut "+
				"off, and %s after it reconnects.",
				times.Rows[0][1], times.Rows[1][1], times.Rows[2][1]),
		},
		Method: []string{
			fmt.Sprintf("Each seed places %d datacenters of %d servers in random regions. Every %v each server picks a "+
				"random server to probe, and both estimators get the same probes. The distance of a datacenter is the "+
				"median over its servers.", datacenters, serversPerDatacenter, wanProbeInterval),
			"The order of datacenters by probed round-trip times, and the time for the WAN pool to agree, are measured " +
				"with complete agents with default settings, in regions of AWS.",
		},
		Claims: []paper.Claim{{
			Text: "servers that list the nearest datacenter first, 10 s after the pool agrees", Kind: paper.Goal,
			Published: "95 %", Values: accuracy, Format: "%.0f %%", Low: 95, High: 100,
			Tolerance: "the round-trip times to some regions differ by less than the jitter",
		}},
		Figures: []paper.Figure{figure},
		Tables:  []paper.Table{times},
		Limits: []string{
			"Any datacenter but the nearest counts as wrong, however close it is. Routes do not change.",
			"The times are those of gossip. How soon requests are forwarded again is not measured.",
		},
	}
}
