package raftsafety

// A leader may send an entry while it stores it (Ongaro's thesis, section 10.2.1). If its write then fails, or its power, a
// follower has an entry that the leader never stored. That is safe as long as the leader commits only what it has stored.

// leadership is what the monitor knows about the entries of a server's last term as leader.
type leadership struct {
	id       string // of the leader
	term     uint64
	stored   uint64 // the highest index that it was seen to have, also after that term
	received uint64 // the last index of this term that another server was seen to have beyond that
}

// Unstored returns how many leaders were seen to restart without an entry that a follower had received from them. It is an
// estimate: a successor may change a leader's log before that is observed again.
func (m *Monitor) Unstored() int { return m.unstored }

// checkStored checks that a leader has its committed entries in its own log.
func (m *Monitor) checkStored(o Observation) {
	// The log seems empty if it has been closed or replaced since the other fields were read.
	if o.Last > 0 && o.Committed > o.Last {
		leaderStoresFirst.Violate(m.reporter, "%s leads in term %d and has committed entry %d, but has stored its log only up to %d",
			o.Server, o.Term, o.Committed, o.Last)
	}
}

// recordReceived records the last entry of a follower, if its leader was not seen to have it.
func (m *Monitor) recordReceived(o Observation) {
	leader := m.incarnations[m.leaders[o.Term]]
	if leader == nil || leader.led.term != o.Term || o.Last <= max(leader.led.stored, leader.led.received) {
		return
	}
	if e, ok := o.Entry(o.Last); ok && e.Term == o.Term {
		leader.led.received = o.Last
	}
}

// countUnstored compares a server that has restarted with what its followers had received.
func (m *Monitor) countUnstored(led leadership, restarted Observation) {
	hasItsDisk := restarted.ID == led.id
	if hasItsDisk && led.received > max(led.stored, restarted.End) {
		m.unstored++
	}
}
