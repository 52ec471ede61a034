package harness

import (
	"fmt"
	"slices"
	"strings"

	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// Allow lists the gaps that a run may have: nodes that stay down, kinds of operations that never succeed, faults that
// are never injected, and checks that are weakened.
type Allow = exercise.Allow

// checkExercised fills in r.Exercised. If the run has no problem yet, the gaps of severity
// Failure become its problems.
func (r *Result) checkExercised(s System) {
	allow := s.Allow.Union(r.Case.Allow)
	e := &r.Exercised
	r.checkRecovery(s, allow)
	r.checkVacantRoles(s)
	e.AddOperations(r.attempts(), allow)
	e.AddFaults(r.Faults, r.missed, Allow{MissedFaults: allow.MissedFaults || r.Case.generated})
	if keys := r.verdict.Relaxed; len(keys) > 0 {
		e.Add(exercise.Warning, allow.Weakened, KindWeakened+": the search for a linearization of %s reached its "+
			"limit, and was repeated without the conditional writes whose condition failed", strings.Join(keys, ", "))
	}
	if r.weakened != "" {
		e.Add(exercise.Warning, allow.Weakened, KindWeakened+": %s", r.weakened)
	}
	if node := r.unresponsiveAfterFaults(); node != "" {
		e.Add(exercise.Warning, allow.Weakened || slices.Contains(allow.Down, node),
			KindWeakened+": %s did not respond successfully when the nodes were compared after the faults",
			node)
	}
	if s.Strict {
		e.Strict()
	}
	if r.fails() { // the gaps are probably consequences
		return
	}
	for _, failure := range e.Texts(exercise.Failure) {
		r.add(s.judge(textProblem(failure)))
	}
}

// attempts returns the clients' operations. The system counts as healthy once the faults have ended.
func (r *Result) attempts() []exercise.Attempt {
	var all []exercise.Attempt
	for _, o := range append(r.generatedOps(), r.finalSuccesses()...) {
		all = append(all, exercise.Attempt{
			Kind: string(o.Kind), Succeeded: o.Outcome == linearizability.OK, Healthy: o.Call >= r.Healed, Error: o.Error,
			Refused: !o.Done && (o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS),
		})
	}
	return all
}

// summary returns one line for what the run exercised, and one for its goals, for each accepted problem, and for each
// gap that is no problem of the run.
func (r Result) summary() []string {
	lines := []string{"exercised: " + r.Exercised.String()}
	if goals := r.reachedGoals(); len(goals) > 0 {
		lines = append(lines, "goals reached: "+strings.Join(goals, ", "))
	}
	for _, p := range r.Problems {
		if p.isAccepted() {
			lines = append(lines, fmt.Sprintf("accepted (%s): %s", p.Accepted.Reason, shorten(p.Text)))
		}
	}
	for _, g := range r.Exercised.Gaps {
		if !slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.Text == g.Text }) {
			lines = append(lines, string(g.Severity)+": "+g.Text)
		}
	}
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
