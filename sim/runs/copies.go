package runs

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"time"

	"tribune/sim/launch"
	"tribune/sim/runs/snapshots"
)

// Copies keeps paused copies of the process of a run. Another run that is the same up to some moment (Spec.Shared)
// continues from the latest copy before it, instead of repeating the beginning, and has the same fingerprint either
// way. Each copy has its own simulated disks and mapped files.
//
// If a process cannot be copied (see detrt.Fork and kernel.Process.Unshare), runs start from the beginning. That is so if:
//
//   - the build has -race, -asan or -msan, or the machine refuses the system call;
//   - a goroutine of the program is locked to its thread;
//   - the program has a private mapping of a file, or shared anonymous memory;
//   - the run is a test of simctl test.
//
// Its methods may be called concurrently.
type Copies struct {
	spec Spec

	mu      sync.Mutex
	all     []*pausedRun // the most recently used last
	useless bool         // a copy has failed, so no more are kept
}

// pausedRun is a copy, with what the run has sent before it paused.
type pausedRun struct {
	pause
	process *launch.Paused
	trace   []byte
	stderr  string
}

// Copies are dropped while there are more than maxCopies, or their processes have more than maxCopiesMemory bytes
// together. The latest one always stays.
const (
	maxCopies       = 12
	maxCopiesMemory = 2 << 30
)

// NewCopies returns an empty set of copies of a run. The caller must close it.
func NewCopies(spec Spec) *Copies {
	spec.Look, spec.Copies = nil, nil
	return &Copies{spec: spec}
}

// Close ends the processes of the copies. Runs that have continued from them are not affected.
func (c *Copies) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.all {
		p.process.Close()
	}
	c.all, c.useless = nil, true
}

// keepWithin is the age, in virtual time, up to which a copy serves for a moment as well as a new one would.
const keepWithin = 100 * time.Millisecond

// Keep makes sure that there is a copy from shortly before the time at, if that is possible. Failures are left to the
// runs that then start earlier.
func (c *Copies) Keep(ctx context.Context, at time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keep(ctx, at)
}

// approach leaves copies at shrinking distances before the time at. Returning to an earlier moment then takes time in
// proportion to its distance from at, and not from the beginning.
func (c *Copies) approach(ctx context.Context, at time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	const ratio, nearEnough = 3, 500 * time.Millisecond
	for distance := (at - c.latestTime(at)) / ratio; distance > nearEnough; distance /= ratio {
		c.keep(ctx, at-distance)
	}
}

func (c *Copies) keep(ctx context.Context, at time.Duration) {
	if c.useless || at-c.latestTime(at) <= keepWithin {
		return
	}
	p := &pausedRun{}
	var trace bytes.Buffer
	l := Listener[any]{Trace: &trace, onPause: func(reached pause) { p.pause = reached }}
	start := func(s launch.Spec) (*launch.Child, *pausedRun, error) { return c.start(ctx, s, at) }
	process, facts, err := execute(c.spec, at, start, l, new(any))
	if process == nil {
		c.useless = ctx.Err() == nil && isRefusal(err)
		return
	}
	p.process, p.trace, p.stderr = process, trace.Bytes(), facts.Stderr
	c.all = append(c.all, p)
	for len(c.all) > maxCopies || len(c.all) > 1 && c.memory() > maxCopiesMemory {
		c.all[0].process.Close()
		c.all = slices.Delete(c.all, 0, 1)
	}
}

func (c *Copies) memory() (total uint64) {
	for _, p := range c.all {
		total += p.Memory
	}
	return total
}

// latest returns the index of the latest copy before the time at, or -1.
func (c *Copies) latest(at time.Duration) int {
	best := -1
	for i, p := range c.all {
		if p.At < at && (best < 0 || p.At > c.all[best].At) {
			best = i
		}
	}
	return best
}

// latestTime returns the time of the latest copy before the time at, or 0.
func (c *Copies) latestTime(at time.Duration) time.Duration {
	if i := c.latest(at); i >= 0 {
		return c.all[i].At
	}
	return 0
}

// start starts a child from the latest copy before the time at, which it also returns, or else from the beginning.
// The caller holds c.mu.
func (c *Copies) start(ctx context.Context, s launch.Spec, at time.Duration) (*launch.Child, *pausedRun, error) {
	if i := c.latest(at); i >= 0 && !c.useless {
		p := c.all[i]
		c.all = append(slices.Delete(c.all, i, i+1), p)
		child, err := p.process.Copy(ctx, s)
		if err == nil {
			return child, p, nil
		}
		c.useless = ctx.Err() == nil
	}
	child, err := launch.Spawn(ctx, s)
	return child, nil, err
}

// A Viewer takes snapshots of one run at many moments. Unlike [LookAt], it seldom repeats the run from its beginning.
type Viewer struct{ copies *Copies }

// NewViewer returns a viewer of a run. The caller must close it.
func NewViewer(spec Spec) *Viewer { return &Viewer{NewCopies(spec)} }

// LookAt is like func LookAt. The event stop.Event happens at the time at.
func (v *Viewer) LookAt(ctx context.Context, stop snapshots.Stop, at time.Duration) (snapshots.Snapshot, error) {
	v.copies.approach(ctx, at)
	spec := v.copies.spec
	spec.Copies, spec.Shared = v.copies, at
	return LookAt(ctx, spec, stop, Listener[any]{})
}

// Close ends the processes that the viewer keeps.
func (v *Viewer) Close() { v.copies.Close() }
