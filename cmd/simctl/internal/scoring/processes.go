package scoring

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"tribune/cmd/simctl/internal/mutate"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

// Processes is the Executor that executes each run in its own process, from a binary built with mutate.Schemata.
type Processes struct {
	// Binary returns the binary. It is called only to execute a run, so nothing is built if the journal has all trials.
	Binary func() (string, error)
	// Mutants is the number of mutants in the binary.
	Mutants int
}

// Baseline implements Executor.
func (p Processes) Baseline(ctx context.Context, r Run) (Trial, error) {
	var t Trial
	var result verdict.Result
	hits, err := mutate.Count(p.Mutants, func(env string) (err error) {
		t, result, err = p.run(ctx, r, env, 0)
		return err
	})
	t.Events = result.Events
	t.ClockJump = slices.ContainsFunc(result.Faults, func(f nemesis.FaultRecord) bool { return f.Kind == "clock-jump" })
	t.setHits(hits)
	return t, err
}

// Mutant implements Executor.
func (p Processes) Mutant(ctx context.Context, r Run, n int, limit time.Duration) (Trial, error) {
	t, _, err := p.run(ctx, r, mutate.Select(n), limit)
	return t, err
}

func (p Processes) run(ctx context.Context, r Run, env string, limit time.Duration) (Trial, verdict.Result, error) {
	binary, err := p.Binary()
	if err != nil {
		return Trial{}, verdict.Result{}, err
	}
	var end exit
	ctx = launch.WithProcessOptions(ctx, launch.ProcessOptions{Env: []string{env}, CPULimit: limit, Exited: end.record})
	result, err := runner.Run(ctx, binary, r.Order, launch.Perturb{}, runner.Listener{})
	if ctx.Err() != nil {
		return Trial{}, result, ctx.Err()
	}
	t, err := trialOf(result, err, end, limit)
	return t, result, err
}

// exit describes how a process ended.
type exit struct {
	cpu    time.Duration
	killed bool // by SIGKILL
}

func (e *exit) record(s *os.ProcessState) {
	status := s.Sys().(syscall.WaitStatus)
	*e = exit{s.UserTime() + s.SystemTime(), status.Signaled() && status.Signal() == syscall.SIGKILL}
}

// trialOf interprets the results of runner.Run.
func trialOf(result verdict.Result, err error, end exit, limit time.Duration) (Trial, error) {
	t := Trial{CPU: end.cpu, Fingerprint: result.Fingerprint}
	var exitErr *runner.ExitError
	switch {
	case err == nil:
		t.Passed = result.OK()
		// Whether a fault is injected can depend on goroutine scheduling, which even a harmless mutant may change.
		noneInjected := len(result.Faults) == 0 && len(result.Missed) > 0
		for _, v := range result.Verdicts {
			if !v.OK && v.Got == spec.Violated && !(noneInjected && v.Check == verdict.Exercised) {
				t.Violated = append(t.Violated, result.Names(v)...)
			}
		}
	case !errors.As(err, &exitErr):
		return t, err
	// Linux enforces the CPU limit with sampled times, so the reported time of a process that hit it may be lower.
	case end.killed && limit > 0 && end.cpu > limit/2,
		strings.Contains(exitErr.Output, "virtual time stands still"):
		t.Hung = true
	case end.killed && exitErr.Output == "": // killed from outside, probably by the OOM killer
		return t, fmt.Errorf("%w; if the machine is short of memory, repeat the command with a smaller -parallel", err)
	default:
		t.Violated = []string{verdict.Run}
	}
	return t, nil
}
