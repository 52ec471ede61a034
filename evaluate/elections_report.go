package evaluate

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
	"tribune/netmodel/election"
)

func electionStudy() Study {
	return Study{Name: "election", Title: "Elections", Cases: electionCases, Report: reportElections}
}

// modelSample returns a sorted sample of the time without a leader, from the model of hashicorp/raft's timers.
func modelSample(servers int) []float64 {
	r := rand.New(rand.NewPCG(uint64(servers), 1))
	times := make([]float64, 20_000)
	for i := range times {
		times[i] = election.Leaderless(r, servers)
	}
	slices.Sort(times)
	return times
}

func reportElections(r *Results) paper.Section {
	mean := func(servers string) float64 { return stat.Mean(r.Pooled(servers+" servers", "times"), nil) }
	s := paper.Section{
		Findings: []string{fmt.Sprintf("After the death of a leader, three servers of hashicorp/raft are without one for %.1f "+
			"election timeouts on average, and five for %.1f, whereas the formula for the Raft paper's timers "+
			"puts the first timeout %.1f and %.1f election timeouts after the last heartbeat.",
			mean("3"), mean("5"), 1+1./3, 1+1./5)},
		Method: []string{
			"The leader of a group of hashicorp/raft is killed, and the time until the next one is elected is measured, in " +
				"units of the election timeout T (1 s by default; Consul's default is 5 s). Messages take about a quarter " +
				"of a millisecond, and writes to the log take no time.",
			"In the Raft paper each heartbeat restarts a follower's timer, so that the first of s followers becomes a " +
				"candidate T (1 + 1/(s+1)) after the last heartbeat, on average. " +
				"In hashicorp/raft the timer fires every T to 2T regardless of " +
				"heartbeats, and a follower that still has a leader refuses its vote. So the group waits until a " +
				"majority has timed out. The model samples this time.",
		},
		Limits: []string{"Disk and network latency add to these times: voting takes round trips and disk writes."},
	}
	t := paper.Table{
		Name: "election-times", Title: "Time without a leader, in units of T: measured (model)",
		Head: []string{"servers", "mean", "50 %", "90 %", "99 %", "Kolmogorov-Smirnov distance"},
	}
	f := paper.Figure{
		Name: "election-distribution", Title: "Time without a leader", X: "time since the leader's death (T)",
		Y:       "fraction of elections completed",
		Caption: "Measured (solid) and sampled from the model of hashicorp/raft (dashed).",
	}
	for i, servers := range []int{3, 5} {
		name, want := fmt.Sprintf("%d servers", servers), modelSample(servers)
		got := slices.Sorted(slices.Values(r.Pooled(name, "times")))
		meanTime := func(s Series) float64 { return stat.Mean(s["times"], nil) }
		expected := stat.Mean(want, nil)
		firstTimeout := 1 + 1/float64(servers)
		margin := max(.15, 3*stat.StdErr(stat.StdDev(want, nil), float64(len(got)))) // wider for a small sample
		s.Claims = append(s.Claims, paper.Claim{
			Text: "mean time without a leader as implemented", Of: name, Source: "model of hashicorp/raft's timers",
			Published: fmt.Sprintf("%.2f T", expected), Kind: paper.Prediction,
			Values: r.Each(name, meanTime), Format: "%.2f T", Low: expected - margin, High: expected + margin,
			Tolerance: "three standard errors, but at least 0.15 T",
		}, paper.Claim{
			Text:      "mean time without a leader, against the time to the first timeout with the Raft paper's timers",
			Of:        name,
			Source:    "D. Ongaro's dissertation, chapter 9: 1 + 1/(s+1)",
			Published: fmt.Sprintf("%.2f T", firstTimeout), Values: r.Each(name, meanTime), Format: "%.2f T",
			Low:       firstTimeout - margin,
			High:      firstTimeout + margin,
			Tolerance: "three standard errors, but at least 0.15 T",
			Explanation: "hashicorp/raft's timers are not restarted by heartbeats, and a majority must have timed " +
				"out; the model with both agrees with the measurement",
			Shown: math.Abs(stat.Mean(got, nil)-expected) <= margin,
		})
		row := []string{name, fmt.Sprintf("%.2f (%.2f)", stat.Mean(got, nil), expected)}
		for _, p := range []float64{.5, .9, .99} {
			row = append(row, fmt.Sprintf("%.2f (%.2f)", quantileOf(p, got), quantileOf(p, want)))
		}
		t.Rows = append(t.Rows, append(row, fmt.Sprintf("%.3f", ksDistance(got, want))))
		f.Lines = append(f.Lines, cdfLine("measured, "+name, i, got, false), cdfLine("model, "+name, i, want, true))
	}
	// The network of Ongaro's simulator AvailSim: messages take 30 to 40 ms, timeouts 300 to 600 ms.
	// Adding T/4 to Downtime counts from the last heartbeat instead of the leader's crash.
	const timeout, latency = 300.0, 35.0
	s.Claims = append(s.Claims, paper.Claim{
		Text:   "Ongaro's formula against his simulator: 5 servers, one failed, WAN",
		Source: "D. Ongaro's dissertation, chapter 9, AvailSim", Published: "475 ms",
		Values: []float64{(election.Downtime(5, 4, latency/timeout, 0) + .25) * timeout}, Format: "%.0f ms", Low: 475 * .9,
		High:      475 * 1.1,
		Tolerance: "the published value is read off a chart",
	})
	s.Tables, s.Figures = []paper.Table{t}, []paper.Figure{f}
	addSuccession(&s, r)
	return s
}

// ksDistance returns the Kolmogorov-Smirnov distance between two sorted samples.
func ksDistance(a, b []float64) float64 { return stat.KolmogorovSmirnov(a, nil, b, nil) }

// cdfLine returns the empirical distribution function of a sorted sample, from 0.7 T to 3.2 T.
func cdfLine(name string, colour int, sorted []float64, model bool) paper.Line {
	l := paper.Line{Name: name, Colour: colour, Model: model}
	for i := range 101 {
		x := .7 + float64(i)*.025
		l.X = append(l.X, x)
		l.Y = append(l.Y, stat.CDF(x, stat.Empirical, sorted, nil))
	}
	return l
}
