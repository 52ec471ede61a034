// Package debug opens runs of scenarios in the debugger (package debugger).
//
//   - record.go: a run with its trace, executed now or read from a report.
//   - agent.go: the commands that show the state of agents.
package debug

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"tribune/scenarios/report"
	"tribune/scenarios/runner"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
	"tribune/sim/runs/debugger"
	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// Recorded is a run with its complete trace.
type Recorded struct {
	report.Made
	Binary string // the executable that replays the run, or "" for the current one
	Result verdict.Result
	Events []trace.Event
}

// Record executes a run and keeps its trace, and the hits of triggers.
func Record(ctx context.Context, binary string, o runner.Order, l runner.Listener) (Recorded, error) {
	var recording bytes.Buffer
	o.Trace = true
	o.Passages = debugger.MaxHits
	l.Trace = &recording
	r, err := runner.Run(ctx, binary, o, launch.Perturb{}, l)
	if err != nil {
		return Recorded{}, err
	}
	events, err := debugger.ReadAll(&recording)
	return Recorded{Made: report.Made{Order: o}, Binary: binary, Result: r, Events: events}, err
}

// Open reads the run and the trace of a report.
func Open(dir string) (Recorded, error) {
	inputs, r, err := report.Read(dir)
	if err != nil {
		return Recorded{}, err
	}
	name := filepath.Join(dir, report.TraceFile)
	in, err := os.Open(name)
	if err != nil {
		return Recorded{}, err
	}
	defer func() { _ = in.Close() }() // read-only
	events, err := debugger.ReadAll(in)
	if err != nil {
		return Recorded{}, fmt.Errorf("%s: %w", name, err)
	}
	return Recorded{Made: inputs, Result: r, Events: events}, nil
}

// New begins a session at the first event of a run. It writes to out. The caller must close the session.
func New(r Recorded, out io.Writer) *debugger.Session { return debugger.New(r.run(), agents(), out) }

// run returns the run for the debugger, which replays it to inspect a moment.
func (r Recorded) run() debugger.Run {
	viewer := runner.NewViewer(r.Binary, r.Order)
	run := debugger.Run{
		Close:    viewer.Close,
		Events:   r.Events,
		Faults:   r.Result.Faults,
		Passages: r.Result.Passages,
		Look: func(ctx context.Context, stop snapshots.Stop) (snapshots.Snapshot, error) {
			return viewer.LookAt(ctx, stop, r.Events[stop.Event].At)
		},
	}
	for _, l := range r.Result.Leaders {
		run.Terms = append(run.Terms, debugger.Term{At: l.At, Role: "leader", Node: l.Server, Number: l.Term})
	}
	return run
}
