package meter

import (
	"time"

	"tribune/scenarios/spec/measure"
)

// A holder is an application that wants to hold a lock of its own, with a session on its member's node.
type holder struct {
	running bool
	started bool // it has run before, perhaps until its machine lost power

	session   string        // empty if it has none, although the application may not know that yet
	listed    bool          // the session has been seen in the leader's state
	confirmed time.Duration // when the application created or last renewed the session

	locked       bool
	waitingSince time.Duration // since when it has lacked the lock, or never; the first acquisition does not count
}

// SessionCreated records that a client holds a session on a member's node.
func (m *Meter) SessionCreated(member int) {
	m.keepWorstAt(member, measure.Value{Name: measure.SessionsEnded})
	m.keepWorstAt(member, measure.Value{Name: measure.SessionsLost})
}

// SessionEnded records that a session ended against the will of its holder, which has lived and has tried to renew it in
// time. confirmed is when it was last known to exist.
func (m *Meter) SessionEnded(now time.Duration, member int, confirmed time.Duration) {
	m.countAt(member, measure.SessionsEnded, now)
	m.updateTruth(now) // the member may have left since the last call of Advance
	if m.truth.blameless(member, confirmed) {
		m.countAt(member, measure.SessionsLost, now)
	}
}

// SessionForfeited is like SessionEnded for a session whose end was due, such as one that its holder renewed too late.
func (m *Meter) SessionForfeited(now time.Duration, member int) {
	m.countAt(member, measure.SessionsEnded, now)
}

// StartHolder records that an application on a member's machine begins to want its lock.
func (m *Meter) StartHolder(now time.Duration, member int) {
	h := holder{running: true, started: true, waitingSince: never}
	if m.holders[member].started { // its predecessor's session may still have the lock
		h.waitingSince = now
	}
	m.holders[member] = h
}

// StopHolder records that a holder no longer wants its lock. The end of its session then harms nobody.
func (m *Meter) StopHolder(now time.Duration, member int) {
	h := &m.holders[member]
	if h.running {
		m.endLockOutage(now, member, unfinished)
		*h = holder{started: true}
	}
}

// OpenSession records the new session of a holder, which it requested at the given time.
func (m *Meter) OpenSession(requested time.Duration, member int, id string) {
	h := &m.holders[member]
	h.session = id
	h.listed = false
	h.confirmed = requested
	m.SessionCreated(member)
}

// RenewSession records that a holder has renewed its session, by a request at the given time.
func (m *Meter) RenewSession(requested time.Duration, member int) {
	m.holders[member].confirmed = requested
}

// AcquireLock records that a holder has learned that it has its lock.
func (m *Meter) AcquireLock(now time.Duration, member int) {
	h := &m.holders[member]
	if h.session == "" { // it ended while the response was on its way
		return
	}
	h.locked = true
	m.keepWorstAt(member, measure.Value{Name: measure.LockOutage})
	m.endLockOutage(now, member, finished)
}

// LoseSession records the end of a holder's session, unless that is already known.
func (m *Meter) LoseSession(now time.Duration, member int) {
	h := &m.holders[member]
	if h.session == "" {
		return
	}
	m.SessionEnded(now, member, h.confirmed)
	if h.locked {
		h.waitingSince = now
	}
	h.session = ""
	h.locked = false
}

// SetSessions finds the holders' sessions that have ended, by the leader's state. A holder that is cut off learns of
// the end much later, or never.
func (m *Meter) SetSessions(now time.Duration, exists func(id string) (bool, error)) error {
	for member := range m.holders {
		h := &m.holders[member]
		if h.session == "" {
			continue
		}
		found, err := exists(h.session)
		switch {
		case err != nil:
			return err
		case found:
			h.listed = true
		case h.listed: // otherwise a new leader may not have applied its creation yet
			m.LoseSession(now, member)
		}
	}
	return nil
}

func (m *Meter) endLockOutage(now time.Duration, member int, e ending) {
	h := &m.holders[member]
	if h.waitingSince != never {
		m.keepWorstAt(member, period(measure.LockOutage, m.members[member].Name, h.waitingSince, now, e))
	}
	h.waitingSince = never
}

func (m *Meter) locksAreHeld() bool {
	for _, h := range m.holders {
		if h.running && h.waitingSince != never {
			return false
		}
	}
	return true
}

// sampleLocks adds the present state of each holder to the plot of sessions.
func (m *Meter) sampleLocks(now time.Duration) {
	for member, h := range m.holders {
		if h.running {
			m.lockShares.add(m.members[member].Zone, now, h.locked)
		}
	}
}
