package workload

import (
	"slices"

	"tribune/linearizability"
)

const (
	maxUnfinished = 10 // writes to a key
	// racingWrites is the number of writes to a key that can overlap even if there are only one or two agents.
	racingWrites = 4
)

// unfinishedWrites bounds the writes to each key that are under way or have an unknown outcome, since the search for a
// linearization may have to try each subset of them.
//
// Each agent has its own share, so that one which is cut off cannot keep the others from writing. A write occupies that
// share only until its agent has acknowledged a later one, of any key: it may hang at a former leader for long after that.
type unfinishedWrites struct {
	perAgent int
	byKey    map[string][]*unfinishedWrite
	begun    int // the number of writes so far

	acknowledged   int            // the highest number of an acknowledged write
	acknowledgedBy map[string]int // likewise, by agent
}

type unfinishedWrite struct {
	number     int
	key, agent string
	abandoned  bool // it has returned with an unknown outcome
}

func newUnfinishedWrites(agents int) *unfinishedWrites {
	return &unfinishedWrites{
		perAgent:       max(racingWrites/max(agents, 1), 1),
		byKey:          map[string][]*unfinishedWrite{},
		acknowledgedBy: map[string]int{},
	}
}

// hasRoom reports whether a key may get another write through an agent.
func (u *unfinishedWrites) hasRoom(key, agent string) bool {
	var all, atAgent int
	for _, w := range u.byKey[key] {
		if !w.abandoned || w.number > u.acknowledged {
			all++
		}
		if w.agent == agent && w.number > u.acknowledgedBy[agent] {
			atAgent++
		}
	}
	return all < maxUnfinished && atAgent < u.perAgent
}

// begin records the call of a write.
func (u *unfinishedWrites) begin(key, agent string) *unfinishedWrite {
	u.begun++
	w := &unfinishedWrite{number: u.begun, key: key, agent: agent}
	u.byKey[key] = append(u.byKey[key], w)
	return w
}

// end records its return.
func (u *unfinishedWrites) end(w *unfinishedWrite, outcome linearizability.Outcome) {
	if outcome == linearizability.Unknown {
		w.abandoned = true
		return
	}
	if outcome == linearizability.OK {
		u.acknowledged = max(u.acknowledged, w.number)
		u.acknowledgedBy[w.agent] = max(u.acknowledgedBy[w.agent], w.number)
	}
	u.byKey[w.key] = slices.DeleteFunc(u.byKey[w.key], func(other *unfinishedWrite) bool { return other == w })
}
