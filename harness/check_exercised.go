package harness

import (
	"fmt"
	"slices"
	"strings"

	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// Allow lists the gaps that a run may have. Its fields are:
//
//   - Down []string: the nodes that need not recover
//   - Failing []string: the kinds of operations that need not succeed
//   - MissedFaults bool: faults need not be injected
//   - Weakened bool: a check may be completed only in a weaker form
type Allow = exercise.Allow

// acceptPrefix begins the line that says how to accept a gap. Gap.Accept follows, which in this package is a field of a System.
const acceptPrefix = "  if that is intended, add to the System: "

// The values of Gap.Accept for the gaps that System.Allow has a field for.
const (
	allowMissedFaults = "Allow: harness.Allow{MissedFaults: true}"
	allowWeakened     = "Allow: harness.Allow{Weakened: true}"
)

func allowDown(node string) string {
	return fmt.Sprintf("Allow: harness.Allow{Down: []string{%q}}", node)
}

func allowFailing(kind string) string {
	return fmt.Sprintf("Allow: harness.Allow{Failing: []string{%q}}", kind)
}

// newGap returns a gap that an entry of System.Accept with its kind accepts.
func newGap(severity exercise.Severity, format string, args ...any) exercise.Gap {
	text := fmt.Sprintf(format, args...)
	return exercise.Gap{Severity: severity, Text: text, Accept: acceptLine(signature(text))}
}

// acceptLine returns the field of a System that accepts a kind of problem.
func acceptLine(kind string) string {
	return fmt.Sprintf("Accept: []harness.Accepted{{Kind: %q, Reason: \"...\"}}", kind)
}

// checkExercised fills in r.Exercised. If the run has no problem yet, the gaps of severity
// Failure become its problems.
func (r *Result) checkExercised(s System) {
	allow := s.Allow.Union(r.Case.Allow)
	late := r.Healed + s.Settle + s.overtime(r.Case)/2
	r.comeback(s).addGaps(&r.Exercised, late)
	r.checkFaults(allow)
	r.checkWeakening(allow)
	if s.Strict {
		r.Exercised.Strict()
	}
	if r.fails() { // the gaps are probably consequences
		return
	}
	for _, g := range slices.Concat(r.Exercised.Gaps, r.observed.Gaps) {
		if g.Severity == exercise.Failure {
			p := textProblem(g.Text)
			p.accept = g.Accept
			p.mayBeLate = g.MayBeLate
			r.add(s.judge(p))
		}
	}
}

// checkFaults counts the faults, and adds gaps for those that were never injected.
func (r *Result) checkFaults(allow Allow) {
	e := &r.Exercised
	first := len(e.Gaps)
	e.AddFaults(r.Faults, r.missed, Allow{MissedFaults: allow.MissedFaults || r.Case.generated})
	for i := first; i < len(e.Gaps); i++ {
		e.Gaps[i].Accept = allowMissedFaults
	}
}

// checkWeakening adds a gap for each check that was completed only in a weaker form.
func (r *Result) checkWeakening(allow Allow) {
	add := func(how string, allowed bool) {
		g := exercise.Gap{Severity: exercise.Warning, Text: KindWeakened + ": " + how, Accept: allowWeakened}
		r.Exercised.AddGap(g, allowed || allow.Weakened)
	}
	if keys := r.verdict.Relaxed; len(keys) > 0 {
		add("the search for a linearization of "+strings.Join(keys, ", ")+" reached its limit, "+
			"and was repeated without the conditional writes whose condition failed", false)
	}
	if r.isTooDense() {
		add(searchLimitText, false)
	}
	if r.weakened != "" {
		add(r.weakened, false)
	}
	if node := r.observed.AfterFaults.Unresponsive(); node != "" {
		add(node+" did not respond successfully when the nodes were compared after the faults", slices.Contains(allow.Down, node))
	}
}

// summary returns one line for what the run exercised, and one for its goals, for each accepted problem, for each
// gap that is no problem of the run, and for its exits.
func (r Result) summary() []string {
	lines := []string{"exercised: " + r.Exercised.String()}
	if goals := r.reachedGoals(); len(goals) > 0 {
		lines = append(lines, "goals reached: "+strings.Join(goals, ", "))
	}
	for _, p := range r.Problems {
		if p.isAccepted() {
			lines = append(lines, fmt.Sprintf("accepted (%s): %s", p.Accepted.Reason, p.brief()))
		}
	}
	for _, g := range r.Exercised.Gaps {
		if !slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.Text == g.Text }) {
			lines = append(lines, string(g.Severity)+": "+g.Text)
		}
	}
	exits := exitCounts{}
	exits.add(r)
	lines = append(lines, exits.lines()...)
	if r.Problem == "" { // otherwise Describe has them
		for _, caveat := range r.Caveats {
			lines = append(lines, caveatPrefix+caveat)
		}
	}
	return lines
}

// withOptional returns a copy of c in which the missed faults, which its run did not inject, are marked optional.
// It clears Case.generated, since that flag makes all faults optional.
func (c Case) withOptional(missed []nemesis.Miss) Case {
	number := 0
	mark := func(faults []nemesis.Fault) []nemesis.Fault {
		faults = slices.Clone(faults)
		for i := range faults {
			number++
			if slices.ContainsFunc(missed, func(m nemesis.Miss) bool { return m.Number == number }) {
				faults[i].Optional = true
			}
		}
		return faults
	}
	c.Faults, c.Branches = mark(c.Faults), slices.Clone(c.Branches)
	for i := range c.Branches {
		c.Branches[i].Faults = mark(c.Branches[i].Faults)
	}
	c.generated = false
	return c
}

// withoutIneffective drops the faults that were injected and changed nothing. They are no gap here: what a fault finds
// depends on the program, which may well have no use for its disk.
func withoutIneffective(missed []nemesis.Miss) []nemesis.Miss {
	return slices.DeleteFunc(missed, func(m nemesis.Miss) bool { return m.Cause == nemesis.NoEffect })
}
