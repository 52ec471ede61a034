package meter

import (
	"time"

	"tribune/scenarios/spec/measure"
)

// A Listing is what the catalog says about a member.
type Listing int

// The listings.
const (
	Unlisted Listing = iota
	Alive
	Failed
	// FailedElsewhere is Failed at an address that the member no longer has. The verdict is right even if it runs.
	FailedElsewhere
)

// catalogEntry follows a member in the leader's catalog.
type catalogEntry struct {
	listing         Listing
	undetectedSince time.Duration // since when it has been lost but listed as alive, or never
	shutOutSince    time.Duration // since when it has been on the majority's side but listed as failed, or never
}

// SetListing records what the leader's catalog says about a member.
func (m *Meter) SetListing(now time.Duration, member int, listing Listing) {
	moved := listing == FailedElsewhere
	if moved {
		listing = Failed
	}
	entry := &m.catalog[member]
	if entry.listing == listing || len(m.members) == 1 {
		return
	}
	entry.listing = listing
	m.keepWorst(measure.Value{Name: measure.FalseFailures})
	m.keepWorst(measure.Value{Name: measure.Readmission})
	if listing != Alive {
		m.endDetection(now, member, finished)
	}
	if listing == Failed && !moved && m.truth.blameless(member, now) {
		m.add(m.oneCase(measure.FalseFailures, now, member))
		m.falseFailures = append(m.falseFailures, FalseFailure{now, m.members[member].Name})
	}
}

// A FalseFailure is a case of measure.FalseFailures.
type FalseFailure struct {
	At     time.Duration
	Member string
}

// FalseFailures returns the false failures so far.
func (m *Meter) FalseFailures() []FalseFailure { return m.falseFailures }

// followDetections begins to wait for the members that are newly lost, and gives up on those that have returned.
func (m *Meter) followDetections(now time.Duration) {
	for member := range m.catalog {
		entry := &m.catalog[member]
		if !m.truth.lost(member) {
			m.endDetection(now, member, unfinished)
		} else if entry.listing == Alive && entry.undetectedSince == never {
			entry.undetectedSince = now
		}
	}
}

func (m *Meter) endDetection(now time.Duration, member int, e ending) {
	entry := &m.catalog[member]
	if entry.undetectedSince == never {
		return
	}
	m.keepWorst(period(measure.Detection, m.members[member].Name, entry.undetectedSince, now, e))
	entry.undetectedSince = never
}

// catalogIsRight reports whether the catalog lists no lost member as alive, and no running one as failed.
func (m *Meter) catalogIsRight() bool {
	for member, entry := range m.catalog {
		wronglyFailed := entry.listing == Failed && m.truth.states[member].up()
		if wronglyFailed || entry.undetectedSince != never {
			return false
		}
	}
	return true
}
