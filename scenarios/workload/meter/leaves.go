package meter

import "time"

// RemovalTime is the time after the exit of a member that has left in which the catalog may still list it as alive. A leader
// that has missed serf's part of the leave takes the member for failed, and its probes confirm that only after the exit.
const RemovalTime = 3 * time.Second

// A Lapse is a moment at which the catalog was wrong about a member that had left.
type Lapse struct {
	At     time.Duration
	Member string
}

// leaver follows a member through its leaves and returns.
type leaver struct {
	hasLeft    bool          // in any of its processes
	hasJoined  bool          // its current process has joined its retry_join
	hasNode    bool          // the catalog has its node, with or without serfHealth
	registered bool          // that node was created after that join
	staleSince time.Duration // since when it has been listed as alive although it has left and exited, or never
	reported   bool          // that period is among the late removals
}

// restart forgets what held for the member's last process.
func (l *leaver) restart() {
	l.hasJoined = false
	l.registered = false
}

// LateRemovals returns the cases so far in which a member was listed as alive RemovalTime after it had left and exited.
func (m *Meter) LateRemovals() []Lapse { return m.lateRemovals }

// Evictions returns the cases so far in which a member had left, joined again and then got its node back, and lost it.
func (m *Meter) Evictions() []Lapse { return m.evictions }

// Join records that the current process of a member has joined the addresses in its retry_join.
func (m *Meter) Join(member int) { m.leavers[member].hasJoined = true }

// SetNode records whether the leader's catalog has the node of a member. Its agent may create that before the leader adds
// serfHealth, so the member can still be Unlisted.
func (m *Meter) SetNode(now time.Duration, member int, exists bool) {
	l := &m.leavers[member]
	if l.hasNode == exists {
		return
	}
	isUp := m.truth.states[member].up()
	if l.hasLeft && l.registered && isUp {
		m.evictions = append(m.evictions, Lapse{now, m.members[member].Name})
	}
	l.hasNode = exists
	l.registered = exists && l.hasJoined
}

// followRemovals records the members that are listed as alive for too long after they have left and exited.
func (m *Meter) followRemovals(now time.Duration) {
	for member := range m.leavers {
		l := &m.leavers[member]
		state := m.truth.states[member]
		isStale := state.left && state.halted && m.catalog[member].listing == Alive
		switch {
		case !isStale:
			l.staleSince = never
			l.reported = false
		case l.staleSince == never:
			l.staleSince = now
		case now-l.staleSince > RemovalTime && !l.reported:
			l.reported = true
			m.lateRemovals = append(m.lateRemovals, Lapse{now, m.members[member].Name})
		}
	}
}
