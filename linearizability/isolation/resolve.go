package isolation

import "slices"

// This file finds the transactions that have committed, and the version that each of their reads has seen.

// resolveValues resolves the reads that found a value.
func (c *check) resolveValues() {
	for i := range c.txns {
		if t := &c.txns[i]; t.isAcknowledged() {
			c.commit(t)
			c.resolveCommitted()
		}
	}
}

// commit notes that a transaction has committed.
func (c *check) commit(t *txn) {
	if !t.isCommitted {
		t.isCommitted = true
		c.unresolved = append(c.unresolved, t)
	}
}

// resolveCommitted resolves the values that newly committed transactions have read, whose writers have then committed too.
func (c *check) resolveCommitted() {
	for len(c.unresolved) > 0 {
		last := len(c.unresolved) - 1
		t := c.unresolved[last]
		c.unresolved = c.unresolved[:last]
		if t.wrongScan != nil {
			c.reportWrongScan(t)
		}
		for i := range t.reads {
			c.resolveValue(&t.reads[i])
		}
	}
}

func (c *check) resolveValue(r *read) {
	if r.own != nil && !c.mayOutliveDeletion(r) {
		c.reportOwnWrite(r)
		return
	}
	if r.earlier != nil {
		c.reportUnrepeatable(r)
	}
	if r.value == "" {
		return
	}
	v := r.key.byValue[r.value]
	if v == nil || v.writer == r.by || !v.isFinal {
		c.reportInvisible(r, v)
		return
	}
	c.resolve(r, v)
}

// mayOutliveDeletion reports whether a read may find a value although its transaction has deleted the key. Under read committed
// the key may have been gone already, and the deletion then does nothing and holds no lock.
func (c *check) mayOutliveDeletion(r *read) bool {
	deletion := r.own
	if c.Level > ReadCommitted || deletion.value != "" || deletion.basis == nil {
		return false
	}
	if v := r.key.byValue[r.value]; v == nil || v.writer == r.by {
		return false
	}
	// The value may even be the one that it meant to delete: MariaDB deletes from the latest state, but reads from a snapshot.
	hasRival := slices.ContainsFunc(r.key.deletes, func(d *version) bool { return d.writer != r.by })
	return r.value != deletion.basis.value || hasRival
}

// resolve notes the version that a read has seen.
func (c *check) resolve(r *read, v *version) {
	r.of = v
	v.successor = firstKnown(v.successor, r.write)
	writer, reader := v.writer, r.by
	if writer == nil {
		return
	}
	// A read from the future dates nothing. If the order forbids it, it makes a cycle.
	if reader.isAcknowledged() && writer.Call <= reader.Return && reader.Return < writer.known {
		writer.known = reader.Return
		writer.witness = reader
	}
	c.commit(writer)
}

// resolveAbsences resolves the reads that found nothing.
func (c *check) resolveAbsences() {
	for _, k := range c.keys {
		k.absences = append([]*version{&k.initial}, k.deletes...)
	}
	for _, t := range c.byFreshness {
		for i := range t.reads {
			if r := &t.reads[i]; t.isCommitted && r.value == "" && r.own == nil {
				c.findAbsence(r)
			}
		}
	}
}

// findAbsence resolves a read that found nothing, if it has only one explanation. It saw the key before its creation, or
// after one of its deletions.
//
// key.absences has these candidates by call. The reads come in the order of txn.fresh, so a candidate that is too old for one
// read can leave that list for good. That keeps the time linear for a key with many deletions.
func (c *check) findAbsence(r *read) {
	k, t := r.key, r.by
	// A commit without a response may take its place after later deletions, in a database that validates only the absence.
	hasEnded := t.isAcknowledged() && c.Order == RealTime

	const enough = 2 // candidates, to know that the read is ambiguous
	var candidate *version
	var candidates int
	kept := make([]*version, 0, enough+1)
	rest := k.absences
	for ; len(rest) > 0 && candidates < enough; rest = rest[1:] {
		v := rest[0]
		if hasEnded && v.writer != nil && v.writer.Call > t.Return {
			break
		}
		v.overwriter = c.findOverwriter(v)
		switch {
		case v.writer == t:
			kept = append(kept, v)
		case c.hasLostItsRace(v):
		case !v.isOutdatedFor(t):
			kept = append(kept, v)
			candidate = v
			candidates++
		case k.outdated == nil || v.replacement().known() > k.outdated.replacement().known():
			k.outdated = v
		}
	}
	k.absences = k.absences[len(k.absences)-len(rest)-len(kept):]
	copy(k.absences, kept)

	switch candidates {
	case 0:
		r.of = k.outdated // for checkFreshness to report
	case 1:
		c.resolve(r, candidate)
		c.resolveCommitted()
	}
}

// hasLostItsRace reports whether a version is a deletion with an unknown outcome that cannot have committed, since another
// transaction has replaced the value that it read.
func (c *check) hasLostItsRace(d *version) bool {
	if d.writer == nil || d.writer.isCommitted || d.basis == nil || c.Level == ReadCommitted {
		return false
	}
	deleted := d.key.byValue[d.basis.value]
	return deleted != nil && deleted.successor != nil
}
