package testbed

import (
	"slices"
	"syscall"
	"time"

	"tribune/internal/deadlock"
	"tribune/sim/detrt"
	"tribune/sim/trace"
)

// This file lets a process run on after its tests have passed, and finds the goroutines that get stuck.

// The bounds of that. Processor time only ends computations that the simulation cannot interrupt.
const (
	runOnTime          = time.Minute
	runOnWork          = 30_000 // see detrt.Work
	runOnProcessorTime = 2 * time.Second
)

// exiting is called on the goroutine that calls os.Exit. It does not return if the process runs on.
func (r *run) exiting(status int) {
	if !r.spec.RunOn || status != 0 || r.exited {
		return
	}
	r.writeResult() // whatever happens next, the tests have passed
	r.exited = true
	r.world.After(0, func() { r.world.Go(r.runOn) })
	select {}
}

func (r *run) runOn() {
	seconds := uint64((processorTime()+runOnProcessorTime)/time.Second) + 1
	_ = syscall.Setrlimit(syscall.RLIMIT_CPU, &syscall.Rlimit{Cur: seconds, Max: seconds}) // fails if it is lower already
	w := r.world
	w.Recordf(trace.Life, Node, "", "the tests have passed, and the process runs on")
	end, limit := w.Now()+runOnTime, detrt.Work()+runOnWork
	if r.spec.Steer.PauseAt == 0 {
		detrt.PauseAt(limit)
	}
	machine := w.Node(Node)
	for d := time.Millisecond; w.Now() < end && detrt.Work() < limit && machine.Running(); d *= 2 {
		time.Sleep(min(d, end-w.Now()))
		w.Reap()
	}
	detrt.EndRecording()
	if process := machine.Runtime(); process != nil {
		r.result.Findings = stuck(process, detrt.Work() >= limit, r.spec.ListIdle)
	}
	for _, f := range r.result.Findings {
		if f.Kind != deadlock.Idle {
			w.Recordf(trace.Check, Node, "", "%s", f.Summary)
		}
	}
	r.end()
}

// stuck describes the goroutines of a process that can never continue.
func stuck(process *detrt.Node, paused, listIdle bool) []deadlock.Finding {
	waiters := process.Waiters()
	active, suspects := 0, 0
	sinceLastTurn := runOnTime
	for _, w := range waiters {
		sinceLastTurn = min(sinceLastTurn, w.Idle)
		if kind, blocked := deadlock.KindOf(w); !blocked {
			active++
		} else if w.Site.File != "" && (kind != deadlock.Idle || listIdle) {
			suspects++
		}
	}
	if suspects == 0 { // saves a garbage collection
		return nil
	}
	proven := process.Unreachable()
	atRest := active == 1 && !process.HasTimers() // one goroutine is in os.Exit
	for i, w := range waiters {
		// Nothing will happen any more, but the goroutines of initializers may be waiting to serve the next test.
		if atRest && w.Label != "" {
			proven = append(proven, w.ID)
		}
		if paused {
			waiters[i].Idle -= sinceLastTurn
		}
	}
	return slices.DeleteFunc(deadlock.Find(waiters, proven), func(f deadlock.Finding) bool {
		return f.Kind == deadlock.Idle && !listIdle
	})
}

// deadlocks describes the goroutines of a test that hangs on a lock.
func (r *run) deadlocks() []deadlock.Finding {
	process := r.world.Node(Node).Runtime()
	if process == nil {
		return nil
	}
	return deadlock.Find(process.Waiters(), nil)
}
