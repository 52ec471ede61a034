package runs

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"tribune/sim"
	"tribune/sim/launch"
)

// pause describes the moment at which the process of a run has paused.
type pause struct {
	At     time.Duration
	Memory uint64 // its peak RSS in bytes
}

// pauseIfDue pauses the process at the last pulse before input.PauseBefore. It returns in each copy of the process,
// where the run then follows the input of that copy.
func (r *run) pauseIfDue(now time.Duration) {
	for r.in.PauseBefore > 0 && now > 0 && r.world.LastPulseBefore(r.in.PauseBefore) {
		if err := r.out.json(framePause, pause{now, peakMemory()}); err != nil {
			exit(err)
		}
		if err := r.resume(launch.Pause()); err != nil {
			_, _ = r.out.write(frameRefusal, []byte(err.Error())) // without it the run has no result either
			os.Exit(0)
		}
	}
}

// resume makes the run in a new copy follow another input.
func (r *run) resume(encoded []byte) error {
	var in input
	if err := json.Unmarshal(encoded, &in); err != nil {
		return err
	}
	if in.Trace != r.in.Trace || in.Passages != r.in.Passages || in.Blocks != r.in.Blocks {
		return errors.New("the copy has recorded other data")
	}
	if string(in.Input) != string(r.in.Input) {
		if err := r.replan(in.Input); err != nil {
			return err
		}
	}
	r.in = in
	return r.world.Resume(r.plan.World.Branches, r.stop())
}

func (r *run) replan(in []byte) error {
	p, err := r.makePlan(in, r.out)
	if err != nil {
		return err
	}
	if p.Adopt == nil {
		return errors.New("the system cannot change its plan")
	}
	if err := r.system.Nemesis().Replan(p.Injections, r.recorder); err != nil {
		return fmt.Errorf("change the faults: %w", err)
	}
	if p.Duration != r.plan.Duration {
		r.endOfFaults.Reset(r.faultsBegan + p.Duration - r.world.Now())
	}
	p.Adopt(r.system)
	r.plan = p
	return nil
}

// stop returns the value of sim.Options.Stop.
func (r *run) stop() *sim.Stop {
	if stop := r.in.Look; stop != nil {
		return &sim.Stop{Event: stop.Event, After: stop.After, Do: r.sendSnapshot}
	}
	return nil
}

// refusalError is the error of a copy that cannot continue as the run that was asked for.
type refusalError struct{ reason string }

func (e *refusalError) Error() string { return "cannot continue from a copy: " + e.reason }

func isRefusal(err error) bool {
	_, refused := errors.AsType[*refusalError](err)
	return refused
}
