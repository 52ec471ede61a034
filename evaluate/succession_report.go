package evaluate

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
)

// addSuccession adds Tribune's elections to the section on those of hashicorp/raft.
func addSuccession(s *paper.Section, r *Results) {
	onLAN := func(servers int) float64 {
		return stat.Mean(succession{servers: servers, latency: lanLatency, agent: true}.times(r), nil)
	}
	s.Findings = append(s.Findings, fmt.Sprintf("Three servers of Tribune are without a leader for %.2f election timeouts "+
		"on average, and five for %.2f.", onLAN(3), onLAN(5)))
	s.Method = append(s.Method, fmt.Sprintf("Tribune's followers act after 0.75 s if the leader refuses connections, as here, "+
		"and otherwise as soon as the timeout has passed. They ask for pre-votes "+
		"in turns. Its package consensus is measured beside hashicorp/raft: also with a one-way latency of %v, and with %d "+
		"writes before the leader's death, less than a round trip apart. An election that needs more than one term counts "+
		"as a split vote.", distantLatency, writesBeforeCrash))
	s.Limits = append(s.Limits, "Tribune's times after a kill do not grow with T. A leader that is only silent costs a little more than T.")
	t := paper.Table{
		Name: "election-tribune", Title: "Time without a leader, in units of T, and split votes: Tribune (hashicorp/raft)",
		Head: []string{"setting", "elections", "mean", "50 %", "99 %", "split votes, %"},
	}
	for _, library := range successions() {
		agent := library.withAgent()
		s.Claims = append(s.Claims, successionTimeClaim(r, library), splitVoteClaim(r, library))
		ours, theirs := agent.times(r), library.times(r)
		both := func(a, b float64) string { return fmt.Sprintf("%.2f (%.2f)", a, b) }
		t.Rows = append(t.Rows, []string{
			library.name(),
			fmt.Sprint(len(ours)),
			both(stat.Mean(ours, nil), stat.Mean(theirs, nil)),
			both(quantile(.5, ours), quantile(.5, theirs)),
			both(quantile(.99, ours), quantile(.99, theirs)),
			both(stat.Mean(agent.splitVotes(r), nil), stat.Mean(library.splitVotes(r), nil)),
		})
	}
	s.Tables = append(s.Tables, t)
	s.Figures = append(s.Figures, successionFigure(r))
}

// times returns the sorted times without a leader.
func (s succession) times(r *Results) []float64 {
	return slices.Sorted(slices.Values(r.Pooled(s.name(), "times")))
}

// splitVotes returns a percentage for each election: 100 if it needed more than one term, and otherwise 0.
func (s succession) splitVotes(r *Results) []float64 {
	terms := r.Pooled(s.name(), "terms")
	percentages := make([]float64, len(terms))
	for i, count := range terms {
		if count > 1 {
			percentages[i] = 100
		}
	}
	return percentages
}

// successionTimeClaim states that Tribune elects a leader after the read lease, and no later than soon after the
// timeout. At this T, an early election on a slow link may not end before the timeout.
func successionTimeClaim(r *Results, library succession) paper.Claim {
	const (
		earliest  = .75 // in units of T
		firstTurn = 1.15
		nextTurn  = .4
		messages  = 7 // the leader's last one, and round trips for a connection, a pre-vote and a vote
	)
	limit := firstTurn + messages*library.latency.Seconds()/raftTimeout.Seconds()
	tolerance := "the first candidate's turn, and seven messages"
	if library.writes {
		limit += nextTurn
		tolerance = "the second candidate's turn, since the first one's log may be too short, and seven messages"
	}
	return paper.Claim{
		Text: "Tribune's mean time without a leader", Of: library.name(), Kind: paper.Goal,
		Published: fmt.Sprintf("%.2f to %.2f T", earliest, limit),
		Values:    library.withAgent().times(r), Format: "%.2f T", Low: earliest, High: limit, Tolerance: tolerance,
	}
}

// splitVoteClaim states that Tribune's votes split no more often than hashicorp/raft's.
func splitVoteClaim(r *Results, library succession) paper.Claim {
	ours, theirs := library.withAgent().splitVotes(r), library.splitVotes(r)
	standardError := func(x []float64) float64 { return stat.StdErr(stat.StdDev(x, nil), float64(len(x))) }
	margin := 2 * math.Hypot(standardError(ours), standardError(theirs))
	baseline := stat.Mean(theirs, nil)
	return paper.Claim{
		Text: "Tribune's votes split no more often than hashicorp/raft's", Of: library.name(), Kind: paper.Goal,
		Published: fmt.Sprintf("at most %.1f %%", baseline),
		Values:    ours, Format: "%.1f %%", High: baseline + margin,
		Tolerance: "two standard errors of the difference",
	}
}

func successionFigure(r *Results) paper.Figure {
	f := paper.Figure{
		Name: "election-succession", Title: "Time without a leader, with Tribune and with hashicorp/raft",
		X: "time since the leader's death (T)", Y: "fraction of elections completed",
		Caption: "Tribune (solid) and hashicorp/raft (dashed). Each step of a solid line is a candidate's turn.",
	}
	for i, library := range []succession{
		{servers: 3, latency: lanLatency},
		{servers: 3, latency: distantLatency, writes: true},
		{servers: 5, latency: distantLatency, writes: true},
	} {
		f.Lines = append(f.Lines,
			cdfLine("Tribune: "+library.name(), i, library.withAgent().times(r), false),
			cdfLine("raft: "+library.name(), i, library.times(r), true))
	}
	return f
}
