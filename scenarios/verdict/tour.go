package verdict

import (
	"strings"
	"time"

	"tribune/sim/exercise"
)

// Toured is the course of a tour. Its outcome is Recovered.Tour, and its leaders are among those of the run.
type Toured struct {
	Phases    []Phase
	Faults    []Fault       `json:",omitempty"` // the faults and actions of its chores
	Restarted []string      `json:",omitempty"` // the agents that have another process than before the tour
	FailedAt  time.Duration `json:",omitempty"` // when its failure was observed; the lap or chore may have gone on
}

// A Phase is a part of a tour.
type Phase struct {
	Name      string // LapPhase, EachLeadsPhase, or the name of a chore
	At, Until time.Duration
}

// The names of the phases that are no chores.
const (
	LapPhase       = "lap"
	EachLeadsPhase = "each_leads"
)

// String describes the phase as a noun phrase.
func (p Phase) String() string {
	switch p.Name {
	case LapPhase:
		return "a lap of the tour"
	case EachLeadsPhase:
		return "each voter's turn as the leader"
	}
	return "the chore " + p.Name
}

// reportHiddenLeaks points out that the memory of some agents was measured in processes that the tour has started.
func (r *Result) reportHiddenLeaks() {
	if len(r.Toured.Restarted) == 0 || len(r.Figures.Memory.Held) == 0 {
		return
	}
	agents := strings.Join(r.Toured.Restarted, ", ")
	r.qualify("without the memory that "+agents+" held before the tour", "leaks")
	r.Exercised.Add(exercise.Note, true, "not checked: leaks of memory at %s before the tour, since a chore's restart hides them", agents)
}
