package cluster

import (
	"cmp"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"time"

	"tribune/scenarios/verdict"
	"tribune/sim/trace"
)

// depositionLine matches the warning of a follower that begins to refuse its leader.
var depositionLine = regexp.MustCompile(`^WARN deposing an overdue leader .*term=(\d+) limit=(\S+) reason=(.*)`)

// watchDepositions makes the monitor of each raft group note the depositions of its leaders.
func (m *Monitor) watchDepositions() {
	m.cluster.World.Observe(slog.LevelWarn, func(e trace.Event) {
		d, ok := depositionOf(e)
		if !ok {
			return
		}
		for _, group := range m.groups() {
			if slices.Contains(group.servers, e.Node) {
				group.noteDeposition(d)
			}
		}
	})
}

// depositionOf returns the deposition that an event tells of, without its leader.
func depositionOf(e trace.Event) (d verdict.Deposition, ok bool) {
	if e.Kind != trace.Log {
		return d, false
	}
	match := depositionLine.FindStringSubmatch(e.Text)
	if match == nil {
		return d, false
	}
	// The agent has printed these from values of the same types.
	term, _ := strconv.ParseUint(match[1], 10, 64)
	limit, _ := time.ParseDuration(match[2])
	return verdict.Deposition{At: e.At, Term: term, Limit: limit, Reason: match[3]}, true
}

// noteDeposition records a deposition, unless another follower has reported it.
func (m *Monitor) noteDeposition(d verdict.Deposition) {
	for _, l := range m.leaders {
		if l.Term == d.Term {
			d.Leader = l.Server
		}
	}
	isSame := func(earlier verdict.Deposition) bool { return earlier.Term == d.Term && earlier.Leader == d.Leader }
	if !slices.ContainsFunc(m.depositions, isSame) {
		m.depositions = append(m.depositions, d)
	}
}

// raisedLimit returns how long the followers may wait for the present leader because they have deposed an earlier one, or 0.
// They return to their timeout after a calm minute, which the monitor cannot see.
func (m *Monitor) raisedLimit() time.Duration {
	for _, d := range slices.Backward(m.depositions) {
		hasSuccessor := slices.ContainsFunc(m.leaders, func(l verdict.Leader) bool { return l.Term > d.Term })
		if hasSuccessor {
			return 2 * d.Limit
		}
	}
	return 0
}

// Depositions returns those of all datacenters, in the order of their times.
func (m *Monitor) Depositions() (all []verdict.Deposition) {
	for _, group := range m.groups() {
		all = append(all, group.depositions...)
	}
	slices.SortStableFunc(all, func(a, b verdict.Deposition) int { return cmp.Compare(a.At, b.At) })
	return all
}
