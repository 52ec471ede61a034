package testbed

import (
	"runtime"
	"syscall"
	"time"

	"tribune/sim/trace"
)

// MaxTimeout is the longest virtual time that a run may take.
const MaxTimeout = 366 * 24 * time.Hour

// watch ends the machine's process soon after a panic, and the run if it times out. Its steps grow with the time, so
// that a year passes in a few hundred.
func (r *run) watch() {
	const grace = time.Second // of processor time
	w := r.world
	sleepUntil := func(end time.Duration, stop func() bool) {
		for w.Now() < end && !stop() {
			time.Sleep(min(w.Now()/16+time.Millisecond, end-w.Now()))
			w.Reap()
		}
	}
	for !r.exited {
		began := r.began
		nextTest := func() bool { return r.began != began || r.exited }
		if sleepUntil(began+r.spec.Timeout, nextTest); nextTest() {
			continue
		}
		waiting, deadlocks := goroutines(), r.deadlocks()
		w.Recordf(trace.Check, Node, "", "the test has not ended after %v", r.spec.Timeout)
		if start := processorTime(); r.spec.Overtime {
			sleepUntil(began+MaxTimeout, func() bool { return nextTest() || processorTime()-start > grace })
		}
		if !nextTest() {
			r.result.Waiting, r.result.Findings = waiting, deadlocks
			r.end()
		}
	}
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// goroutines returns a dump of all goroutines.
func goroutines() string {
	for size := 1 << 20; ; size *= 2 {
		b := make([]byte, size)
		if n := runtime.Stack(b, true); n < size {
			return string(b[:n])
		}
	}
}
