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
	s.Method = append(s.Method, fmt.Sprintf("Tribune's followers act after 0.75 s if the leader was killed and refuses connections. "+
		"If it has lost power and is silent, they act as soon as the timeout has passed. They ask for pre-votes "+
		"in turns. Its package consensus is measured beside hashicorp/raft: also with a one-way latency of %v, and with %d "+
		"writes before the leader's death, less than a round trip apart. An election that needs more than one term counts "+
		"as a split vote.", distantLatency, writesBeforeCrash))
	s.Limits = append(s.Limits, "Only one T is measured, and Tribune's wait after a kill is fixed. With this short T, "+
		"an early election on a slow link, or one that needs a second candidate, may not end before the timeout.")
	for _, library := range successions() {
		s.Claims = append(s.Claims, successionTimeClaim(r, library.withAgent()), splitVoteClaim(r, library))
	}
	for _, silent := range silentSuccessions() {
		s.Claims = append(s.Claims, successionTimeClaim(r, silent))
	}
	s.Tables = append(s.Tables, successionTable(r))
	s.Figures = append(s.Figures, successionFigure(r))
}

// successionTable returns the table of elections, of which docs/results/evaluation.md shows some rows.
func successionTable(r *Results) paper.Table {
	t := paper.Table{
		Name: "election-tribune", Title: "Time without a leader, in units of T, and split votes: Tribune (hashicorp/raft)",
		Head: []string{"setting", "elections", "mean", "50 %", "99 %", "split votes, %"},
	}
	for _, library := range successions() {
		agent := library.withAgent()
		row := []string{library.setting(), fmt.Sprint(len(agent.times(r)))}
		theirs := library.figures(r)
		for i, ours := range agent.figures(r) {
			row = append(row, fmt.Sprintf("%.2f (%.2f)", ours, theirs[i]))
		}
		t.Rows = append(t.Rows, row)
	}
	for _, silent := range silentSuccessions() {
		row := []string{silent.setting(), fmt.Sprint(len(silent.times(r)))}
		for _, figure := range silent.figures(r) {
			row = append(row, fmt.Sprintf("%.2f", figure))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// figures returns the mean, median and 99th percentile of the time without a leader, and the percentage of split votes.
func (s succession) figures(r *Results) []float64 {
	times := s.times(r)
	return []float64{stat.Mean(times, nil), quantileOf(.5, times), quantileOf(.99, times), stat.Mean(s.splitVotes(r), nil)}
}

// times returns the sorted times without a leader.
func (s succession) times(r *Results) []float64 {
	return slices.Sorted(slices.Values(r.Pooled(s.name(), "times")))
}

// splitVotes returns a percentage for each election of all seeds; see splitPercentages.
func (s succession) splitVotes(r *Results) []float64 {
	return splitPercentages(r.Pooled(s.name(), "terms"))
}

// splitPercentages returns a percentage for each election: 100 if it needed more than one term, and otherwise 0.
func splitPercentages(terms []float64) []float64 {
	percentages := make([]float64, len(terms))
	for i, count := range terms {
		if count > 1 {
			percentages[i] = 100
		}
	}
	return percentages
}

// successionTimeClaim states that Tribune elects a leader after the read lease, and no later than the turn of the
// candidate that should win. That is a turn of the early election, if the leader was killed and the votes can be in before
// the timeout.
func successionTimeClaim(r *Results, s succession) paper.Claim {
	const (
		vacancy   = .75 // the silence before an early election, in units of T
		timeout   = 1
		firstTurn = .15 // after either
		nextTurn  = .4
		messages  = 7 // the leader's last one, and round trips for a connection, a pre-vote and a vote
	)
	duration := firstTurn + messages*s.latency.Seconds()/raftTimeout.Seconds()
	turn := "the first candidate's turn"
	if s.writes { // the first candidate's log may be too short
		duration += nextTurn
		turn = "the second candidate's turn"
	}
	limit, election := timeout+duration, "after the timeout"
	if !s.silent && vacancy+duration < timeout {
		limit, election = vacancy+duration, "in an early election"
	}
	return paper.Claim{
		Text: "Tribune's mean time without a leader", Of: s.setting(), Kind: paper.Goal,
		Published: fmt.Sprintf("%.2f to %.2f T", vacancy, limit),
		Values:    r.means(s.name(), "times"), Format: "%.2f T", Low: vacancy, High: limit,
		Tolerance: fmt.Sprintf("%s %s, and seven messages", turn, election),
	}
}

// splitVoteClaim states that Tribune's votes split no more often than hashicorp/raft's.
func splitVoteClaim(r *Results, library succession) paper.Claim {
	ours, theirs := library.withAgent().splitVotes(r), library.splitVotes(r)
	standardError := func(x []float64) float64 { return stat.StdErr(stat.StdDev(x, nil), float64(len(x))) }
	margin := 2 * math.Hypot(standardError(ours), standardError(theirs))
	baseline := stat.Mean(theirs, nil)
	bySeed := r.Each(library.withAgent().name(), func(s Series) float64 { return stat.Mean(splitPercentages(s["terms"]), nil) })
	return paper.Claim{
		Text: "Tribune's votes split no more often than hashicorp/raft's", Of: library.name(), Kind: paper.Goal,
		Published: fmt.Sprintf("at most %.1f %%", baseline),
		Values:    bySeed, Format: "%.1f %%", High: baseline + margin,
		Tolerance: "two standard errors of the difference",
	}
}

func successionFigure(r *Results) paper.Figure {
	f := paper.Figure{
		Name: "election-succession", Title: "Time without a leader, with Tribune and with hashicorp/raft",
		X: "time since the leader's death (T)", Y: "fraction of elections completed",
		Caption: "Tribune (solid) and hashicorp/raft (dashed).",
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
