package scenarios

import (
	"context"

	"tribune/scenarios/draw"
	"tribune/scenarios/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/look"
	"tribune/sim/nemesis"
)

// Deprecated: Use the types of package [spec].
type (
	Agent      = spec.Agent
	Checks     = spec.Checks
	Clocks     = spec.Clocks
	Disk       = spec.Disk
	Duration   = spec.Duration
	Explore    = spec.Explore
	Fault      = spec.Fault
	Features   = spec.Features
	Network    = spec.Network
	Plan       = spec.Plan
	Recovery   = spec.Recovery
	Schedule   = spec.Schedule
	ServerPlan = spec.ServerPlan
	Strike     = spec.Injection
	Topology   = spec.Topology
	Workload   = spec.Workload
)

// Deprecated: Use the types of package [verdict].
type (
	Counts    = verdict.Counts
	Detection = verdict.Detection
	Figures   = verdict.Figures
	Locking   = verdict.Locking
	Part      = verdict.Part
	Reached   = verdict.Reached
	Recovered = verdict.Recovered
	Violation = verdict.Violation
	FaultLog  = verdict.Fault
	Reign     = verdict.Leader
)

// Deprecated: Use [verdict.Run].
const RunCheck = verdict.Run

// Deprecated: Use [draw.Scenario].
func Draw(s Scenario, seed uint64) Scenario { return draw.Scenario(s, seed) }

// Deprecated: Use [draw.Plan].
func NewPlan(s Scenario, seed uint64) Plan { return draw.Plan(s, seed) }

// Deprecated: Use [draw.WithoutAgents].
func WithoutAgents(s Scenario) Scenario { return draw.WithoutAgents(s) }

// Deprecated: Use [spec.ParseSchedule].
func ParseSchedule(text string) (Schedule, error) { return spec.ParseSchedule(text) }

// Deprecated: Use [spec.Triggers].
func Points() []nemesis.Trigger { return spec.Triggers() }

// Deprecated: Use [format.Write].
func Write(s Scenario, comment string) []byte { return format.Write(s, comment) }

// Deprecated: Use [runner.LookAt].
func LookAt(ctx context.Context, binary string, o Order, at look.Stop, progress func(Progress)) (look.Snapshot, error) {
	return runner.LookAt(ctx, binary, o, at, progress)
}
