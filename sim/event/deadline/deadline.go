// Package deadline implements the deadlines and condition variables on which simulated sockets and pipes wait.
package deadline

import (
	"time"

	"tribune/sim/detrt"
)

// Deadline closes a channel at a given time. Its timer runs on the clock of the goroutine that set
// it. The zero value never expires.
type Deadline struct {
	mu         detrt.Mutex
	timer      *time.Timer
	generation int           // incremented by In and Stop, so that a stale timer does nothing
	expired    chan struct{} // created by Wait; reset to nil when a passed deadline is set again
	passed     bool
}

// Set sets the time of the deadline. The zero time means never.
func (d *Deadline) Set(t time.Time) {
	if t.IsZero() {
		d.In(0)
		return
	}
	left := time.Until(t)
	if left == 0 {
		left = -1
	}
	d.In(left)
}

// In sets the time left until the deadline: 0 means never, and a negative value means that it has passed.
func (d *Deadline) In(left time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stop()
	if d.passed {
		d.passed = false
		d.expired = nil
	}
	if left < 0 {
		d.expire()
	}
	if left <= 0 {
		return
	}
	generation := d.generation
	d.timer = time.AfterFunc(left, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.generation == generation {
			d.expire()
		}
	})
}

func (d *Deadline) expire() {
	d.passed = true
	if d.expired != nil {
		close(d.expired)
	}
}

// Stop stops the timer. Call it when the socket or pipe is closed.
func (d *Deadline) Stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stop()
}

func (d *Deadline) stop() {
	d.generation++
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
}

// Wait returns a channel that closes when the deadline has passed.
func (d *Deadline) Wait() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.expired == nil {
		d.expired = make(chan struct{})
		if d.passed {
			close(d.expired)
		}
	}
	return d.expired
}

// Passed reports whether the deadline has passed.
func (d *Deadline) Passed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.passed
}
