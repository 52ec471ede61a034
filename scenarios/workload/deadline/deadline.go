// Package deadline bounds all that follows the fault phase of a run with one limit, so that every run ends with a verdict.
//
// Each wait of the recovery has a limit of its own, but that is tested only between two looks at the agents. If an agent
// deadlocks, such a look may never return, while virtual time goes on.
package deadline

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"time"
)

// FinalReads is the time for the final reads of all keys, if the network or the servers do not respond.
const FinalReads = 30 * time.Minute

// A Deadline is the time by which a sequence of phases must end. Each phase adds its own time as it begins. So a run that
// hangs early does not wait for the time of the later phases.
type Deadline struct {
	began time.Time
	limit time.Duration // counted from began
	timer *time.Timer

	phase      string // the current one
	phaseBegan time.Time
	passed     atomic.Bool
}

// Run calls phases in a new goroutine, and waits until it returns or the deadline passes. The deadline begins at margin.
// If it passes, Run abandons that goroutine, and returns an error that says what it waits for.
func Run(margin time.Duration, phases func(*Deadline)) error {
	inTime := make(chan bool, 2) // a select would draw a random number
	d := &Deadline{began: time.Now(), limit: margin}
	d.timer = time.AfterFunc(margin, func() { inTime <- false })
	defer d.timer.Stop()
	go func() {
		phases(d)
		inTime <- true
	}()
	if <-inTime {
		return nil
	}
	d.passed.Store(true)
	return fmt.Errorf("the run did not end within %v after the faults: it has waited %v for %s",
		d.limit, time.Since(d.phaseBegan).Round(time.Second), d.phase)
}

// Begin begins a phase, and postpones the deadline by the time that the phase may take. The text completes "has waited for".
// Only the goroutine of Run's function may call Begin. If that goroutine has been abandoned, Begin ends it.
func (d *Deadline) Begin(waitsFor string, limit time.Duration) {
	if d.passed.Load() {
		runtime.Goexit()
	}
	d.phase = waitsFor
	d.phaseBegan = time.Now()
	d.limit += limit
	d.timer.Reset(d.limit - time.Since(d.began))
}
