package isolation

import "fmt"

// validateSessions returns an error if sessions matter, and two transactions of one overlap. That is also how a history without
// sessions shows.
func (c *check) validateSessions() error {
	if c.Order != SessionOrder {
		return nil
	}
	last := map[int]*txn{} // by session
	for i := range c.txns {
		t := &c.txns[i]
		if before := last[t.Session]; before != nil && before.Return > t.Call && !t.hasFailed() {
			return malformed(int(t.position), fmt.Errorf("it begins before transaction %d of its session %d has returned: "+
				"give each connection a Session of its own", before.position, t.Session))
		}
		if t.isAcknowledged() {
			last[t.Session] = t
		}
	}
	return nil
}

// A floor is the version of a key that a session has last read or written. Its later transactions must not see an older one.
type floor struct {
	version *version
	by      *txn
}

// checkSessions demands that each transaction sees what the earlier ones of its session have read or written. The graph of read
// committed could not show that, since it has no edges for missed writes.
func (c *check) checkSessions() {
	if c.Order != SessionOrder {
		return
	}
	type place struct {
		session int
		key     *key
	}
	floors := map[place]floor{}
	for i := range c.txns {
		t := &c.txns[i]
		for j := range t.reads {
			if r := &t.reads[j]; r.of != nil {
				c.checkFloor(r, floors[place{t.Session, r.key}])
			}
		}
		if !t.isAcknowledged() { // it may commit after its successors
			continue
		}
		for j := range t.reads {
			if v := t.reads[j].of; v != nil && v.writer != nil {
				floors[place{t.Session, v.key}] = floor{v, t}
			}
		}
		for j := range t.writes {
			if v := &t.writes[j]; v.isFinal {
				floors[place{t.Session, v.key}] = floor{v, t}
			}
		}
	}
}

// checkFloor reports a read of a version that evidently precedes the floor. Any other version must follow it.
func (c *check) checkFloor(r *read, f floor) {
	if f.version == nil || f.version == r.of {
		return
	}
	switch {
	case r.of.writer == nil || f.version.hasReplaced(r.of):
		c.reportMissedInSession(r, f)
		r.of = nil
	case r.of.hasReplaced(f.version): // the graph has that order anyway
	case !c.mayDoNothing(f.version) && !c.mayDoNothing(r.of):
		c.orders = append(c.orders, order{first: f.version, second: r.of, reader: r.by, predecessor: f.by})
	}
}

// hasReplaced reports whether the writer of v has read old just before it wrote the key.
func (v *version) hasReplaced(old *version) bool { return v.basis != nil && v.basis.of == old }
