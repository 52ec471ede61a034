package testbed

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"tribune/sim/detrt"
	"tribune/sim/trace"
)

// MaxTimeout is the longest virtual time that a run may take.
const MaxTimeout = 366 * 24 * time.Hour

// busyWork is the detrt.Work from which a run counts as busy.
const busyWork = 200_000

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
		forever := false
		sleepUntil(began+r.spec.Timeout, func() bool {
			forever = !nextTest() && r.hangsForever()
			return forever || nextTest()
		})
		if nextTest() {
			continue
		}
		waiting := goroutines()
		stacks := r.stacks()
		deadlocks := r.deadlocks()
		w.Recordf(trace.Check, Node, "", "the test has not ended after %v", w.Now()-began)
		if start := processorTime(); r.spec.Overtime && !forever {
			sleepUntil(began+MaxTimeout, func() bool { return nextTest() || processorTime()-start > grace })
		}
		if !nextTest() {
			r.result.Waiting = waiting
			r.result.Stacks = stacks
			r.result.Findings = deadlocks
			r.result.Forever = forever
			r.result.Busy = detrt.Work() >= busyWork
			r.end()
		}
	}
}

// hangsForever reports whether the goroutine of a test waits for something that nothing else refers to. The proof takes
// a garbage collection, so it is tried only in a busy run, and ever more rarely.
func (r *run) hangsForever() bool {
	if detrt.Work() < max(r.nextProof, busyWork) {
		return false
	}
	r.nextProof = 4 * detrt.Work()
	process := r.world.Node(Node).Runtime()
	if process == nil {
		return false
	}
	proven := process.Unreachable()
	if len(proven) == 0 {
		return false
	}
	for stack := range strings.SplitSeq(goroutines(), "\n\n") {
		owns := func(id uint64) bool { return strings.HasPrefix(stack, fmt.Sprintf("goroutine %d ", id)) }
		if strings.Contains(stack, "\ntesting.tRunner(") && slices.ContainsFunc(proven, owns) {
			return true
		}
	}
	return false
}

// stacks returns Result.Stacks.
func (r *run) stacks() string {
	process := r.world.Node(Node).Runtime()
	if process == nil || !r.spec.Stacks {
		return ""
	}
	leave := process.Enter()
	defer leave()
	_, others, _ := strings.Cut(goroutines(), "\n\n") // the first is this goroutine
	return others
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
