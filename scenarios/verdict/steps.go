package verdict

import (
	"tribune/scenarios/spec"
	"tribune/sim/exercise"
)

// Stepped is the part of a result that only stepwise runs have.
type Stepped struct {
	Steps    []spec.Step // all that were taken; as Scenario.Steps they repeat a failure
	Shell    []string    // the last ones as lines for the shell
	Requests int         // of steps and checks
}

// CheckSteps is like Check and CheckExercised, for a stepwise run.
func (r *Result) CheckSteps(c spec.Checks) {
	r.Ops.OK = r.Stepped.Requests
	r.invariants(c.Invariants)
	if r.Recovery.Converge.Asked {
		r.recovery(c.Recovery)
	}
	r.Exercised.Operations = []exercise.Count{{Kind: "steps", N: len(r.Stepped.Steps)}, {Kind: "requests", N: r.Ops.OK}}
	r.verdict("exercised", spec.Holds, spec.Holds, r.Exercised.String())
}
