package event

import (
	"context"
	"fmt"
	"reflect"
	"runtime"
	"time"

	"tribune/sim/detrt"
)

// Scheduler is the interface of the event queue for the network, the disks and the faults.
type Scheduler interface {
	// Now returns the true virtual time since the beginning of the world.
	Now() time.Duration
	// After runs f on the world's goroutine after d. A negative d counts as 0. f must not block.
	After(d time.Duration, f func()) *Event
}

// Event is a function that is scheduled to run at a virtual time.
type Event struct {
	at    time.Duration
	seq   uint64
	f     func()
	index int // position in the heap; -1: not in the event queue
	loop  *Loop
}

// Cancel removes the event from the event queue. It returns false if the event has already run or been canceled.
func (e *Event) Cancel() bool {
	l := e.loop
	l.mu.Lock()
	defer l.mu.Unlock()
	if e.index < 0 {
		return false
	}
	l.queue.remove(e.index)
	return true
}

// run calls the event's function. A panic ends the run with the name of that function.
func (e *Event) run() {
	defer func() {
		if r := recover(); r != nil {
			name := runtime.FuncForPC(reflect.ValueOf(e.f).Pointer()).Name()
			detrt.Abort(fmt.Sprintf("the event %s at %v", name, e.at), r)
		}
	}()
	e.f()
}

// Loop is the event queue, and runs its events.
type Loop struct {
	now   func() int64
	start int64
	timer *time.Timer // wakes Run
	reset func()      // resets the timer to the duration in wait

	mu     detrt.Mutex
	queue  eventQueue
	seq    uint64
	ran    uint64
	wakeAt time.Duration // the time at which Run next checks the queue
	wait   time.Duration
}

// New returns an empty event queue. The function now must return the true virtual time in nanoseconds
// since any fixed moment, on any goroutine.
func New(now func() int64) *Loop {
	l := &Loop{now: now, start: now(), timer: time.NewTimer(idleWait)}
	l.reset = func() { l.timer.Reset(l.wait) }
	return l
}

// Now returns the true virtual time since New.
func (l *Loop) Now() time.Duration { return time.Duration(l.now() - l.start) }

// Ran returns the number of events run so far.
func (l *Loop) Ran() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ran
}

// After implements [Scheduler].
func (l *Loop) After(d time.Duration, f func()) *Event {
	now := l.Now()
	e := &Event{at: now + max(d, 0), f: f, loop: l}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seq++
	e.seq = l.seq
	l.add(e, now)
	return e
}

// add puts an event into the queue. The caller holds l.mu.
func (l *Loop) add(e *Event, now time.Duration) {
	l.queue.add(e)
	if e.index == 0 && e.at < l.wakeAt {
		// Use detrt.OutOfBand, since the timer belongs to the world and not to the calling node.
		l.wakeAt = e.at
		l.wait = e.at - now
		detrt.OutOfBand(l.reset)
	}
}

// Run runs events at their times until the context ends. After each event it calls afterEach, if that
// is not nil.
func (l *Loop) Run(ctx context.Context, afterEach func()) {
	defer l.timer.Stop()
	for ctx.Err() == nil {
		if e := l.next(); e != nil {
			e.run()
			if afterEach != nil {
				afterEach()
			}
			continue
		}
		select {
		case <-ctx.Done():
		case <-l.timer.C:
		}
	}
}

// idleWait is the duration of the timer while the queue is empty.
const idleWait = time.Hour

// next removes and returns the first event if it is due. Otherwise it sets the timer and returns nil.
func (l *Loop) next() *Event {
	now := l.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wakeAt = now
	if len(l.queue) > 0 && l.queue[0].at <= now {
		l.ran++
		return l.queue.remove(0)
	}
	l.wait = idleWait
	if len(l.queue) > 0 {
		l.wait = l.queue[0].at - now
	}
	l.wakeAt = now + l.wait
	l.reset()
	return nil
}

// eventQueue is a 4-ary min-heap.
type eventQueue []*Event

const arity = 4

func (e *Event) before(o *Event) bool { return e.at < o.at || e.at == o.at && e.seq < o.seq }

func (q *eventQueue) add(e *Event) {
	*q = append(*q, e)
	q.up(len(*q)-1, e)
}

// remove removes and returns the event at index i.
func (q *eventQueue) remove(i int) *Event {
	e := (*q)[i]
	last := len(*q) - 1
	moved := (*q)[last]
	(*q)[last] = nil
	*q = (*q)[:last]
	if i < last && !q.up(i, moved) {
		q.down(i, moved)
	}
	e.index = -1
	return e
}

// up places e at i or above, and reports whether it moved up.
func (q eventQueue) up(i int, e *Event) bool {
	pos := i
	for pos > 0 && e.before(q[(pos-1)/arity]) {
		q.put(pos, q[(pos-1)/arity])
		pos = (pos - 1) / arity
	}
	q.put(pos, e)
	return pos < i
}

// down places e at i or below.
func (q eventQueue) down(i int, e *Event) {
	for {
		first := i*arity + 1
		if first >= len(q) {
			break
		}
		minChild := first
		for j := first + 1; j < min(first+arity, len(q)); j++ {
			if q[j].before(q[minChild]) {
				minChild = j
			}
		}
		if e.before(q[minChild]) {
			break
		}
		q.put(i, q[minChild])
		i = minChild
	}
	q.put(i, e)
}

func (q eventQueue) put(i int, e *Event) { q[i], e.index = e, i }
