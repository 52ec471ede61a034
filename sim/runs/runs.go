package runs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// Spec is the specification of a run.
type Spec struct {
	Name string // name of the system or scenario, for error messages
	Seed uint64 // for error messages only

	Binary  string // the program that executes the run; "": the running program
	Child   string // the key in the binary's table for launch.ChildMain; see func Child
	Input   any    // sent as JSON to the plan function of func Child
	Perturb launch.Perturb
	Watch   time.Duration // maximum real time without progress of virtual time; 0: a minute

	// Copies, if not nil, are copies of a run that is the same as this one before the time Shared. The two may differ in
	// their branches, faults and duration from then on (see Plan.Adopt), and in Options.Look.
	Copies *Copies
	Shared time.Duration

	Options
}

// Options select data for a run to send. They do not change its events, but Look ends it early.
type Options struct {
	Trace    bool            // send all events
	Passages int             // maximum number of hits to record per trigger and node; see nemesis.NewRecorder
	Look     *snapshots.Stop `json:",omitempty"` // ends the run at a moment, to take a snapshot
	Blocks   bool            `json:",omitempty"` // record when each block of code first ran; needs coverage counters
}

// Facts are the part of a result that all systems have in common.
type Facts struct {
	Fingerprint string
	Virtual     time.Duration // virtual time at the end of the run
	Healed      time.Duration // when the fault phase ended and all faults were healed
	Events      uint64        // number of events that the world's queue ran
	Carried     uint64        // bytes that the network delivered
	PeakMemory  uint64        // peak RSS in bytes of the run's process, or of its parent before the run if higher
	Faults      []nemesis.FaultRecord
	Missed      []nemesis.Miss // faults that were never injected, or had no effect
	Deadlocks   []string       // see sim.World.Deadlocks
	Passages    []nemesis.Hit  // hits of triggers
	Blocks      []trace.Moment `json:",omitempty"` // with Options.Blocks
	Violations  []sim.Violation
	Turns       sim.Turns
	Stderr      string // standard error of the run's process, with the stacks of nodes that panicked
}

// ExitError is the error of a run whose process failed or ended without a result, for example after a panic, for
// lack of memory, because its virtual time did not advance, or by a signal.
type ExitError struct {
	Name   string // Spec.Name
	Seed   uint64
	Err    error  // such as the exit error of the process, or a system call that is not simulated
	Output string // the process's standard error, such as a panic with the stacks of goroutines
}

// Error implements error.
func (e *ExitError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("%s, seed %d: %v\n%s", e.Name, e.Seed, e.Err, e.Output))
}

// Unwrap returns e.Err.
func (e *ExitError) Unwrap() error { return e.Err }

// Cause returns the cause in one line: the first line of the output, or else that of e.Err.
func (e *ExitError) Cause() string {
	first, _, _ := strings.Cut(e.Output, "\n")
	if first = strings.TrimSpace(first); first == "" {
		first, _, _ = strings.Cut(e.Err.Error(), "\n")
	}
	return first
}

// Run executes a run, and decodes the system's result into result, a pointer. If the process ends without a result,
// the error is an *ExitError. An error of the listener, such as a full disk for the trace, also ends the run.
// A run with spec.Look has no result, so Run rejects it; use [LookAt].
func Run[P any](ctx context.Context, spec Spec, l Listener[P], result any) (Facts, error) {
	if spec.Look != nil && l.onSnapshot == nil {
		return Facts{}, fmt.Errorf("%s, seed %d: a run with Spec.Look has no result; use LookAt", spec.Name, spec.Seed)
	}
	if c := spec.Copies; c != nil {
		_, facts, err := execute(spec, 0, func(s launch.Spec) (*launch.Child, *pausedRun, error) {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.start(ctx, s, spec.Shared)
		}, l, result)
		if !isRefusal(err) {
			return facts, err
		}
	}
	_, facts, err := execute(spec, 0, func(s launch.Spec) (*launch.Child, *pausedRun, error) {
		child, err := launch.Spawn(ctx, s)
		return child, nil, err
	}, l, result)
	return facts, err
}

// A starter starts the process of a run. If that is a copy, it also returns the original.
type starter func(launch.Spec) (*launch.Child, *pausedRun, error)

// execute executes a run to its end or, if pauseBefore is positive, until it pauses. Then it returns the paused process.
func execute[P any](spec Spec, pauseBefore time.Duration, start starter, l Listener[P],
	result any) (*launch.Paused, Facts, error) {
	in := input{Options: spec.Options, PauseBefore: pauseBefore}
	var err error
	if in.Input, err = json.Marshal(spec.Input); err != nil {
		return nil, Facts{}, err
	}
	encoded, err := json.Marshal(in)
	if err != nil {
		return nil, Facts{}, err
	}
	var stderr bytes.Buffer
	child, original, err := start(launch.Spec{Binary: spec.Binary, Main: spec.Child, Input: encoded,
		Perturb: spec.Perturb, Stderr: &stderr, Watch: spec.Watch})
	if err != nil {
		return nil, Facts{}, err
	}
	var earlierStderr string
	if original != nil {
		earlierStderr, l.traceSoFar = original.stderr, original.trace
	}
	facts, err := receive(child, l, result)
	switch {
	case errors.Is(err, errPaused):
		process := child.Paused()
		return process, Facts{Stderr: earlierStderr + stderr.String()}, nil
	case err != nil:
		child.Kill()
	}
	werr := child.Wait()
	facts.Stderr = strings.TrimSpace(earlierStderr + stderr.String())
	unsupported := (*unsupportedCallError)(nil)
	switch {
	case errors.As(err, &unsupported):
	case err != nil && !errors.Is(err, errNoResult): // the reason why the child was killed
		return nil, facts, fmt.Errorf("%s, seed %d: %w", spec.Name, spec.Seed, err)
	case werr != nil:
		err = werr
	}
	if err != nil {
		return nil, facts, &ExitError{spec.Name, spec.Seed, err, facts.Stderr}
	}
	return nil, facts, nil
}

// LookAt executes a run up to a moment, and returns a snapshot of the world. Up to that moment the run is the
// same as a complete one. If the run ends earlier, the snapshot shows its end.
func LookAt[P any](ctx context.Context, spec Spec, stop snapshots.Stop, l Listener[P]) (snapshots.Snapshot, error) {
	var snapshot snapshots.Snapshot
	spec.Look = &stop
	l.onSnapshot = func(s snapshots.Snapshot) { snapshot = s }
	_, err := Run(ctx, spec, l, nil)
	return snapshot, err
}
