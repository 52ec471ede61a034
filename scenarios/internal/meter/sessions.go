package meter

import (
	"time"

	"tribune/scenarios/measure"
)

// SessionCreated records that a client holds a session on a member's node.
func (m *Meter) SessionCreated(member int) {
	m.keepWorstIn(m.members[member].Zone, measure.Value{Name: measure.SessionsLost})
}

// SessionEnded records that a client, which has lived and has tried to renew its session in time, found that the
// session had ended. confirmed is when it was last known to exist.
func (m *Meter) SessionEnded(now time.Duration, member int, confirmed time.Duration) {
	if !m.truth.blameless(member, confirmed) {
		return
	}
	m.count(key{name: measure.SessionsLost}, now, member)
	if zone := m.members[member].Zone; zone != "" {
		m.count(key{measure.SessionsLost, zone}, now, member)
	}
}
