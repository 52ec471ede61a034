package report

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"tribune/page"
	"tribune/scenarios/verdict"
	"tribune/sim/trace"
)

// leaderLog finds the leaders in the log lines of a trace.
type leaderLog struct {
	leaders []verdict.Leader
	current map[string]int    // by current leader: its index in leaders
	terms   map[string]uint64 // by server: the term of the last election that it won
}

func newLeaderLog() *leaderLog {
	return &leaderLog{current: map[string]int{}, terms: map[string]uint64{}}
}

// add takes the next event of the trace.
func (l *leaderLog) add(e trace.Event) {
	switch {
	case e.Kind == trace.Log:
		l.addLine(e)
	case e.Kind == trace.Life && page.StateAfter(e.Text) == "down":
		delete(l.current, e.Node)
	}
	for _, i := range l.current {
		l.leaders[i].Until = e.At
	}
}

func (l *leaderLog) addLine(e trace.Event) {
	if _, after, ok := strings.Cut(e.Text, " election won "); ok {
		if _, term, ok := strings.Cut(after, " term="); ok {
			term, _, _ = strings.Cut(term, " ")
			l.terms[e.Node], _ = strconv.ParseUint(term, 10, 64) // 0 if the text is not a number
		}
	}
	switch {
	case strings.HasPrefix(e.Text, "INFO entering leader state"):
		l.current[e.Node] = len(l.leaders)
		l.leaders = append(l.leaders, verdict.Leader{At: e.At, Until: e.At, Term: l.terms[e.Node], Server: e.Node})
	case strings.HasPrefix(e.Text, "INFO entering follower state"):
		delete(l.current, e.Node)
	}
}

// Leaders returns the leaders that a trace shows, and those of polled that it lacks. They replace those of a run's result
// before it is printed or reported.
//
// The monitor polls the servers, so it sees a leader late, and misses one that soon dies. That leader may have accepted
// the write that a stale read has missed, and the finding would name only the old leader.
func Leaders(polled []verdict.Leader, recording io.Reader) ([]verdict.Leader, error) {
	log := newLeaderLog()
	events := trace.NewReader(recording)
	for {
		e, err := events.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		log.add(e)
	}

	all := log.leaders
	for _, p := range polled {
		sameTerm := func(l verdict.Leader) bool { return l.Server == p.Server && l.Term == p.Term }
		if !slices.ContainsFunc(log.leaders, sameTerm) {
			all = append(all, p)
		}
	}
	slices.SortStableFunc(all, func(a, b verdict.Leader) int { return cmp.Compare(a.At, b.At) })
	return all, nil
}
