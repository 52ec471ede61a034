package harness

import (
	"slices"
	"strings"

	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// Allow lists the gaps that a run may have: nodes that stay down, kinds of operations that never succeed, faults that
// are never injected, and checks that are weakened.
type Allow = exercise.Allow

// checkExercised fills in r.Exercised. If the run has no problem yet, the first gap of severity
// Failure becomes its problem.
func (r *Result) checkExercised(s System) {
	allow := s.Allow.Union(r.Case.Allow)
	e := &r.Exercised
	r.checkRecovery(s, allow)
	e.AddOperations(r.attempts(), allow)
	e.AddFaults(r.Faults, r.missed, Allow{MissedFaults: allow.MissedFaults || r.Case.generated})
	if keys := r.verdict.Relaxed; len(keys) > 0 {
		e.Add(exercise.Warning, allow.Weakened, "the check was weakened: the search for a linearization of %s reached its "+
			"limit, and was repeated without the conditional writes whose condition failed", strings.Join(keys, ", "))
	}
	if node := r.unresponsiveAfterFaults(); node != "" {
		e.Add(exercise.Warning, allow.Weakened || slices.Contains(allow.Down, node),
			"the check was weakened: %s did not respond successfully when the nodes were compared after the faults",
			node)
	}
	if s.Strict {
		e.Strict()
	}
	if failures := e.Texts(exercise.Failure); r.Problem == "" && len(failures) > 0 {
		r.Problem = failures[0]
	}
}

// attempts returns the clients' operations. The system counts as healthy once the faults have ended.
func (r *Result) attempts() []exercise.Attempt {
	var all []exercise.Attempt
	for _, o := range r.generatedOps() {
		all = append(all, exercise.Attempt{
			Kind: string(o.Kind), Succeeded: o.Outcome == linearizability.OK, Healthy: o.Call >= r.Healed, Error: o.Error,
			Refused: !o.Done && (o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS),
		})
	}
	return all
}

// summary returns one line for what the run exercised, and one for each gap not already reported as r.Problem.
func (r Result) summary() []string {
	lines := []string{"exercised: " + r.Exercised.String()}
	for _, g := range r.Exercised.Gaps {
		if g.Text != r.Problem {
			lines = append(lines, string(g.Severity)+": "+g.Text)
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
