package search

import (
	"slices"

	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
	"tribune/sim/exercise/untested"
	"tribune/sim/nemesis"
)

// untested returns the gaps of a case for which a search fails if all its cases have them.
//
// A generated case allows missed faults and checks that are left out, since its parts need not fit each other. Here only
// what the file allows counts: some case must have checked the rest.
func (s Subject) untested(c spec.Scenario, r verdict.Result) []untested.Gap {
	if c.Name != s.From.Name { // it descends from one of Related
		return nil
	}
	gaps := slices.Clone(r.Exercised.Gaps)
	for i := range gaps {
		if gaps[i].Accept == exercise.AcceptUnchecked && !s.From.Allow.Unchecked {
			gaps[i].Severity = exercise.Warning
		}
		gaps[i].MinRuns = 0 // the cases differ, so nothing follows from one of them
	}
	if !s.From.Allow.MissedFaults {
		gaps = append(gaps, s.faultGaps(c, r)...)
	}
	r.Exercised.Gaps = gaps
	return r.Untested(s.From)
}

// faultGaps returns a warning for each fault of the file that the case has kept and missed, and one if none of its faults has had
// an effect although some were generated.
func (s Subject) faultGaps(c spec.Scenario, r verdict.Result) []exercise.Gap {
	faults := c.AllFaults()
	var missed []nemesis.Miss
	missesGenerated := false
	for _, m := range r.Missed {
		m.Number = 1 + slices.Index(s.From.Faults, faults[m.Number-1])
		if m.Number > 0 {
			missed = append(missed, m)
		} else {
			missesGenerated = true
		}
	}
	var e exercise.Summary
	e.AddFaults(r.Faults, missed, exercise.Allow{})
	for i, g := range e.Gaps {
		if g.Severity == exercise.Failure { // of a run of the file, but not of one case among many
			e.Gaps[i].Severity = exercise.Warning
		}
	}
	if missesGenerated && len(r.Missed) == len(faults) {
		e.AddGap(exercise.Gap{
			Severity: exercise.Warning, Subject: "generated faults", Accept: exercise.AcceptMissedFaults,
			Text: "no fault had an effect; check the kinds, targets and triggers under explore",
		}, false)
	}
	return e.Gaps
}
