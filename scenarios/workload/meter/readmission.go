package meter

import (
	"time"

	"tribune/scenarios/spec/measure"
)

// followReadmissions begins to wait for the members that the catalog lists as failed although they are on the
// majority's side, and stops waiting for those that it no longer lists so, or that are lost again.
func (m *Meter) followReadmissions(now time.Duration) {
	for member := range m.catalog {
		entry := &m.catalog[member]
		switch {
		case entry.listing != Failed:
			m.endReadmission(now, member, finished)
		case m.truth.states[member].connectedSince == never:
			m.endReadmission(now, member, unfinished)
		case entry.shutOutSince == never:
			entry.shutOutSince = now
		}
	}
}

func (m *Meter) endReadmission(now time.Duration, member int, e ending) {
	entry := &m.catalog[member]
	if entry.shutOutSince == never {
		return
	}
	m.keepWorst(period(measure.Readmission, m.members[member].Name, entry.shutOutSince, now, e))
	entry.shutOutSince = never
}
