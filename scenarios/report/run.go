package report

import (
	"time"

	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/likelihood"
)

// Made holds the inputs of a run, which a replay needs.
type Made struct {
	runner.Order
	Mutant  string `json:",omitempty"` // the deliberate bug that the agents had, if any
	Program string // the launch.Identity of the program that ran it
}

// Run holds everything that a report says about a run, except its trace.
type Run struct {
	Made
	Plan   spec.Plan
	Result verdict.Result
	Took   time.Duration // wall-clock time
	File   string        // path of the scenario file, for the suggested commands
	Flags  []string      // flags besides -seed and -mutant that simctl run needs to repeat the run
	// Died is the error of a run that ended without a result. The report then derives Result from the trace.
	Died *runner.ExitError
	// Likelihood shows how likely the failure was over time; it may be empty.
	Likelihood likelihood.Curve
}
