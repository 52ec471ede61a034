// Package scenarios loads and runs scenarios: Tribune's agents in a simulated world, with clients, faults and checks.
// It also holds the scenario files that come with simctl.
//
// Each run is a child process with the deterministic runtime, so main or TestMain must begin with
//
//	launch.ChildMain(scenarios.Children())
//	launch.Ensure("example.com/this/package", false) // true in TestMain
//
// README.md names files to begin with, and lists the parts below this package.
package scenarios

import (
	"context"
	"io/fs"

	"tribune"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
)

// Shipped returns the embedded scenario files, in one flat directory.
func Shipped() fs.FS { return tribune.Scenarios() }

type (
	// A Scenario is the content of a scenario file.
	Scenario = spec.Scenario
	// An Order is a scenario with the seed and the options of one run.
	Order = runner.Order
	// A Listener receives the progress, logs and trace of a run. The zero value discards them.
	Listener = runner.Listener
	// Progress is the state of a run that has not ended.
	Progress = runner.Progress
	// A Result has the verdicts, the history and the measurements of a run.
	Result = verdict.Result
	// A Verdict is the outcome of one check.
	Verdict = verdict.Verdict
	// Death is the error of a run whose process ended without a result.
	Death = runner.ExitError
)

// Load reads and validates a scenario file.
func Load(file string) (*Scenario, error) { return format.Load(file) }

// Parse is like [Load] for the text of a file.
func Parse(file string, text []byte) (*Scenario, error) { return format.Parse(file, text) }

// Children returns the entry points of child processes, for [launch.ChildMain].
func Children() map[string]launch.Main { return runner.Children() }

// Run runs a scenario in a child process of binary, or of this program if binary is empty.
// A check that fails is not an error: the result's OK method reports it.
func Run(ctx context.Context, binary string, o Order, perturb launch.Perturb, l Listener) (Result, error) {
	return runner.Run(ctx, binary, o, perturb, l)
}
