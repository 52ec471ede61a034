// Package untested decides whether the runs of a test have left something unchecked. A gap in a few runs may be bad luck.
// If [MinRuns] or more runs all have it, the test has not checked what it describes, and fails.
//
// It is apart from package exercise, so that searches and campaigns can use it without importing the simulator.
package untested

import (
	"cmp"
	"slices"
)

// MinRuns is the number of runs from which a gap that all of them have is not taken for bad luck. A gap that half of all
// runs have then fails one test in a thousand.
const MinRuns = 10

// Gap is something that one run did not check, and that the user has not accepted.
type Gap struct {
	Subject string // names what was not checked; equal in all runs that have the gap
	Text    string // describes the gap in this run
	Accept  string // the line that accepts the gap
	// MinRuns replaces the constant [MinRuns], unless it is 0. It is 1 for a gap that does not depend on luck.
	MinRuns int `json:",omitempty"`
	// AnyRun says that even an unusual run can close the gap; see [Shared.AddUnusual].
	AnyRun bool `json:",omitempty"`
}

// String returns the text of the gap, and how to accept it.
func (g Gap) String() string { return g.Text + "; if that is intended, add " + g.Accept }

func (g Gap) minRuns() int { return cmp.Or(g.MinRuns, MinRuns) }

func (g Gap) hasSameSubject(other Gap) bool { return other.Subject == g.Subject }

// Shared accumulates the gaps that all runs of a test have. The zero value has seen no run.
type Shared struct {
	Runs int
	Gaps []Gap `json:",omitempty"` // with the texts of the first run

	Unusual *Shared `json:",omitempty"` // the runs of AddUnusual; nil if there are none
}

// Add adds a run with its gaps. It modifies no slice, so copies of s stay valid.
func (s *Shared) Add(gaps []Gap) {
	s.Runs++
	if s.Runs == 1 {
		s.Gaps = gaps
		return
	}
	var common []Gap
	for _, g := range s.Gaps {
		i := slices.IndexFunc(gaps, g.hasSameSubject)
		if i < 0 {
			continue
		}
		if gaps[i].minRuns() > g.minRuns() {
			g.MinRuns = gaps[i].MinRuns
		}
		common = append(common, g)
	}
	s.Gaps = common
}

// AddUnusual adds a run that is too unlike the others to make up for their gaps, such as a much longer one. It counts only
// for the gaps with AnyRun.
func (s *Shared) AddUnusual(gaps []Gap) {
	var unusual Shared // a new value, so that copies of s stay valid
	if s.Unusual != nil {
		unusual = *s.Unusual
	}
	unusual.Add(gaps)
	s.Unusual = &unusual
}

// Conclusive returns the shared gaps that bad luck does not explain. A test that has any must fail.
func (s Shared) Conclusive() []Gap {
	var conclusive []Gap
	for _, g := range s.Gaps {
		runs := s.Runs
		if g.AnyRun && s.Unusual != nil {
			if !slices.ContainsFunc(s.Unusual.Gaps, g.hasSameSubject) {
				continue
			}
			runs += s.Unusual.Runs
		}
		if runs >= g.minRuns() {
			conclusive = append(conclusive, g)
		}
	}
	return conclusive
}
