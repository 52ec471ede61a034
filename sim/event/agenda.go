package event

import "time"

// An Agenda is a list of events that are planned ahead, such as the faults of a run, and that can be replaced. Among
// events of the same time, they run as if they had been scheduled when the agenda was created. So the order of events
// does not depend on when the list was set.
type Agenda struct {
	loop   *Loop
	seq    uint64 // the first of the sequence numbers that are reserved for it
	events []*Event
}

// An Item is an event of an Agenda.
type Item struct {
	At time.Duration // since the beginning of the world
	Do func()
}

// maxItems is more than the length of any agenda.
const maxItems = 1 << 32

// NewAgenda returns an empty agenda.
func (l *Loop) NewAgenda() *Agenda {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := &Agenda{loop: l, seq: l.seq + 1}
	l.seq += maxItems
	return a
}

// Set cancels the pending events of the agenda, and schedules those items that are due at the time from or later.
func (a *Agenda) Set(items []Item, from time.Duration) {
	for _, e := range a.events {
		e.Cancel()
	}
	a.events = nil
	l, now := a.loop, a.loop.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, item := range items {
		if item.At >= from {
			e := &Event{at: max(item.At, now), seq: a.seq + uint64(i), f: item.Do, loop: l}
			l.add(e, now)
			a.events = append(a.events, e)
		}
	}
}
