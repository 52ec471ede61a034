package testbed

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"tribune/sim/detrt"
	"tribune/sim/detrt/deadlock"
	"tribune/sim/trace"
)

// This file lets a process run on after its tests have passed, and finds the goroutines that get stuck.

// The bounds of that. Processor time only ends computations that the simulation cannot interrupt.
const (
	runOnTime          = time.Minute
	runOnWork          = 30_000 // see detrt.Work
	runOnProcessorTime = 2 * time.Second
)

// The bounds of the further wait for a lock that a timer may still release.
const (
	lockTime = 24 * time.Hour
	lockWork = 20 * runOnWork
)

// mayLogLate implements Hooks.MayLogLate.
func (r *run) mayLogLate() bool {
	if r.exited {
		return true
	}
	r.result.LateLog = r.spec.Partial
	return r.spec.Partial
}

// exiting is called on the goroutine that calls os.Exit. It does not return if the process runs on.
func (r *run) exiting(status int) {
	if r.exited {
		r.exitLate(status)
	}
	if !r.spec.RunOn || status != 0 {
		return
	}
	r.writeResult() // whatever happens next, the tests have passed
	r.exited = true
	r.world.After(0, func() { r.world.Go(r.runOn) })
	select {}
}

// exitLate ends the run at an exit that would have cut the next test short.
func (r *run) exitLate(status int) {
	detrt.EndRecording()
	if r.result.Findings == nil { // otherwise runOnTime is over
		frame := caller()
		site := detrt.Site{File: frame.File, Line: frame.Line}
		r.result.Findings = []deadlock.Finding{{
			Kind: deadlock.Crash, Place: fmt.Sprintf("exit %s:%d", site.File, site.Line), Sites: []detrt.Site{site},
			Label: detrt.Label(), Summary: fmt.Sprintf("the process exits with status %d, at %v", status, site),
		}}
	}
	r.finish()
}

func (r *run) runOn() {
	seconds := uint64((processorTime()+runOnProcessorTime)/time.Second) + 1
	_ = syscall.Setrlimit(syscall.RLIMIT_CPU, &syscall.Rlimit{Cur: seconds, Max: seconds}) // fails if it is lower already
	w := r.world
	w.Recordf(trace.Life, Node, "", "the tests have passed, and the process runs on")
	process, paused := r.runFor(runOnTime, runOnWork)
	detrt.EndRecording()
	if process != nil {
		r.result.Findings = stuck(process, paused, r.spec.ListIdle)
		if paused || process.HasTimers() {
			r.awaitLocks(process)
		}
	}
	for _, f := range r.result.Findings {
		if f.Kind != deadlock.Idle {
			w.Recordf(trace.Check, Node, "", "%s", f.Summary)
		}
	}
	r.end()
}

// runFor lets the process run for a time, but pauses it after an amount of work. It returns nil if the process ends.
func (r *run) runFor(duration time.Duration, work uint64) (process *detrt.Node, paused bool) {
	w := r.world
	end := w.Now() + duration
	limit := detrt.Work() + work
	if r.spec.Steer.PauseAt == 0 {
		detrt.PauseAt(limit)
	}
	machine := w.Node(Node)
	for d := time.Millisecond; w.Now() < end && detrt.Work() < limit && machine.Running(); d *= 2 {
		time.Sleep(min(d, end-w.Now()))
		w.Reap()
	}
	return machine.Runtime(), detrt.Work() >= limit
}

// awaitLocks withdraws the findings about locks whose waiters continue if the process runs for longer.
func (r *run) awaitLocks(process *detrt.Node) {
	isLock := func(f deadlock.Finding) bool { return f.Kind == deadlock.Lock }
	if !slices.ContainsFunc(r.result.Findings, isLock) || r.spec.Steer.PauseAt != 0 {
		return
	}
	r.writeResult() // it stands if the process ends meanwhile
	process.Resume()
	start := r.world.Now()
	if process, _ = r.runFor(lockTime, lockWork); process == nil {
		return
	}
	unmoved := map[uint64]bool{}
	for _, w := range process.Waiters() {
		unmoved[w.ID] = w.Idle >= r.world.Now()-start
	}
	r.result.Findings = slices.DeleteFunc(r.result.Findings, func(f deadlock.Finding) bool {
		return isLock(f) && !unmoved[f.Goroutine]
	})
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
	unreachable := process.Unreachable()
	proven := slices.Clone(unreachable)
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
	findings := deadlock.Find(waiters, proven)
	for i, f := range findings {
		// A later test can reach it through a package-level variable, like the worker of a pool that offers its inbox.
		isLost := func(w detrt.Waiter) bool { return w.Site == f.Sites[0] && slices.Contains(unreachable, w.ID) }
		if f.Kind == deadlock.Leak && !slices.ContainsFunc(waiters, isLost) {
			findings[i].Kind = deadlock.Idle
		}
	}
	return slices.DeleteFunc(findings, func(f deadlock.Finding) bool {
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
