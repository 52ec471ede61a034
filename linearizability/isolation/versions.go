package isolation

import (
	"cmp"
	"slices"
	"sort"
)

// This file orders the versions of each key, and reports the reads that contradict that order. A read that has been reported
// loses its version, so that one defect does not come back as cycles.

// neighbors limits the versions that the check relates to one version by time alone. More would seldom add a constraint, and
// would make the graph quadratic.
const neighbors = 8

// An order says that one version of a key precedes another, since a transaction had to see the first but read the second.
type order struct {
	first, second *version
	reader        *txn
	// predecessor is the earlier transaction of the reader's session that wrote or read first. If it is nil, first was known
	// before the reader's txn.fresh.
	predecessor *txn
}

// firstKnown returns the version that was known first. Either may be nil.
func firstKnown(a, b *version) *version {
	if a == nil || b != nil && b.known() < a.known() {
		return b
	}
	return a
}

// replacement returns the version that was known first, of those that must follow v. It returns nil if there is none.
func (v *version) replacement() *version { return firstKnown(v.successor, v.overwriter) }

// isOutdatedFor reports whether a transaction had to see a later version than v.
func (v *version) isOutdatedFor(t *txn) bool {
	w := v.replacement()
	return w != nil && w.known() < t.fresh
}

// findOverwriter returns the committed version that was known first, of those that follow v by time alone, or nil.
func (c *check) findOverwriter(v *version) *version {
	if v.writer != nil && c.Order != RealTime {
		return nil
	}
	k := v.key
	if k.earliest == nil { // earliest[i] is the answer among versions[i:]
		k.earliest = make([]*version, len(k.versions)+1)
		for i, w := range slices.Backward(k.versions) {
			k.earliest[i] = k.earliest[i+1]
			if w.writer.isCommitted {
				k.earliest[i] = firstKnown(k.earliest[i], w)
			}
		}
	}
	known := v.known()
	return k.earliest[sort.Search(len(k.versions), func(i int) bool { return k.versions[i].writer.Call > known })]
}

// checkFreshness reports the reads that miss a commit which was known in time.
func (c *check) checkFreshness() {
	for _, k := range c.keys {
		k.earliest = nil // more transactions may have committed meanwhile
		k.initial.overwriter = c.findOverwriter(&k.initial)
		for _, v := range k.versions {
			v.overwriter = c.findOverwriter(v)
		}
	}
	c.findLastSeen()

	var outdated []*read
	for i := range c.reads {
		if r := &c.reads[i]; r.of != nil && r.of.isOutdatedFor(r.by) {
			c.reportMissed(r, r.of.replacement())
			outdated = append(outdated, r)
		}
	}
	for _, r := range outdated {
		r.of = nil
	}
}

// findLastSeen fills in version.lastSeen, lastFound and txn.survivor, which tell a lost commit from a stale read.
func (c *check) findLastSeen() {
	for i := len(c.reads) - 1; i >= 0; i-- {
		r := &c.reads[i]
		if r.of == nil {
			continue
		}
		r.of.lastSeen = max(r.of.lastSeen, r.by.Call)
		if r.write != nil {
			r.of.lastSeen = max(r.of.lastSeen, r.write.lastSeen)
		}
		if r.value == "" {
			continue
		}
		r.of.lastFound = max(r.of.lastFound, r.by.Call)
		if r.write != nil {
			r.of.lastFound = max(r.of.lastFound, r.write.lastFound)
		}
	}
	for i := range c.versions {
		v := &c.versions[i]
		if t := v.writer; t.survivor == nil || v.lastFound > t.survivor.lastFound {
			t.survivor = v
		}
	}
}

// checkForks reports the versions that two transactions have read and replaced. Each version then has one successor at most.
func (c *check) checkForks() {
	if c.Level == ReadCommitted {
		return
	}
	for _, k := range c.keys {
		k.initial.successor = nil
		for _, v := range k.versions {
			v.successor = nil
		}
	}
	for i := range c.reads {
		r := &c.reads[i]
		if r.of == nil || r.write == nil {
			continue
		}
		if r.of.successor == nil {
			r.of.successor = r.write
			continue
		}
		c.reportFork(r, r.of.successor)
		r.of = nil
	}
}

// orderVersions finds the versions that follow others without having read them.
func (c *check) orderVersions() {
	for i := range c.reads {
		r := &c.reads[i]
		if v := r.of; v != nil && (v.lastReader == nil || r.by.fresh > v.lastReader.fresh) {
			v.lastReader = r.by
		}
	}
	var byKnown []*version
	for _, k := range c.keys {
		// Each write follows the time before the first one. For those that have read a version, the graph implies that.
		for _, v := range k.versions[:min(neighbors, len(k.versions))] {
			if v.writer.isCommitted && (v.basis == nil || v.basis.of == nil) {
				k.initial.later = append(k.initial.later, v)
			}
		}
		byKnown = append(byKnown[:0], k.versions...)
		slices.SortStableFunc(byKnown, func(a, b *version) int { return cmp.Compare(a.known(), b.known()) })
		for _, v := range k.versions {
			c.orderBefore(v, byKnown)
		}
	}
}

// orderBefore finds the versions that v has outlived: a transaction had to see them, but read v.
func (c *check) orderBefore(v *version, byKnown []*version) {
	if v.lastReader == nil || c.mayDoNothing(v) {
		return
	}
	end := sort.Search(len(byKnown), func(i int) bool { return byKnown[i].known() >= v.lastReader.fresh })
	for _, old := range byKnown[max(0, end-neighbors):end] {
		isImplied := old.successor != nil // whose own order then counts
		if c.Level == ReadCommitted {
			isImplied = old.known() < v.writer.fresh
		}
		if old == v || isImplied || c.mayDoNothing(old) {
			continue
		}
		c.orders = append(c.orders, order{first: old, second: v, reader: v.lastReader})
		if len(old.later) < neighbors {
			old.later = append(old.later, v)
		}
	}
}

// mayDoNothing reports whether a version is a deletion that may have found no value of another transaction.
func (c *check) mayDoNothing(v *version) bool {
	return v.value == "" && (c.Level == ReadCommitted || v.basis == nil)
}
