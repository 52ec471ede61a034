package isolation

import (
	"fmt"
	"slices"
	"sort"
	"time"
)

// This file names and explains the anomalies. A text must be clear to a reader who knows no theory, and must name each
// transaction that its proof needs.

func (c *check) reportWrongScan(t *txn) {
	f := c.newFinding(WrongScan, t.wrongScan, t)
	f.headline = fmt.Sprintf("a scan of A returned the key %q twice, or outside its range", t.wrongScan.name)
}

func (c *check) reportOwnWrite(r *read) {
	f := c.newFinding(OwnWrite, r.key, r.by)
	f.headline = fmt.Sprintf("A %v, and then read %v", r.own, r)
}

func (c *check) reportUnrepeatable(r *read) {
	f := c.newFinding(UnrepeatableRead, r.key, r.by)
	if r.earlier.isMissingFromScan() {
		f.kind = Phantom
	}
	f.headline = fmt.Sprintf("A read %v and then %v, without a write of its own in between", r.earlier, r)
}

// reportInvisible reports a read of a value that nobody may see. v is its version, or nil if it has none.
func (c *check) reportInvisible(r *read, v *version) {
	f := c.newFinding(NeverWritten, r.key, r.by)
	switch {
	case v == nil:
		f.headline = fmt.Sprintf("A read %v, which no client had written", r)
	case v.writer == r.by:
		f.headline = fmt.Sprintf("A read %v before it wrote that value itself", r)
	case v.writer.hasFailed():
		f.kind = AbortedRead
		f.headline = fmt.Sprintf("A read %v from %s, which did not commit", r, f.name(v.writer))
	default:
		f.kind = IntermediateRead
		f.headline = fmt.Sprintf("A read %v from %s, which changed that key again before its end", r, f.name(v.writer))
	}
}

// reportFork reports a read whose transaction has replaced what it read, as the writer of rival has done too.
func (c *check) reportFork(r *read, rival *version) {
	f := c.newFinding(LostUpdate, r.key, r.by, rival.writer)
	f.cycle = []string{c.explainMiss(f, r, rival), c.explainMiss(f, rival.basis, r.write)}
	switch {
	case rival.known() < r.by.Call && rival.lastSeen < r.by.Call: // the two did not even overlap, so the rival is lost
		f.nameByFate(rival, r.by)
	case r.isMissingFromScan() || rival.basis.isMissingFromScan():
		f.kind = Phantom
		f.headline = fmt.Sprintf("A and B both found that %s did not exist, both created it, and both committed", r.key.name)
	default:
		f.headline = fmt.Sprintf("A and B both changed %s without seeing the other's change, and both committed", r.key.name)
	}
}

// reportMissed reports a read that misses a version which was known in time.
func (c *check) reportMissed(r *read, missed *version) {
	reader := r.by
	if d := c.deletionAfter(missed, r); d != nil {
		missed = d
	}
	f := c.newFinding(StaleRead, r.key, reader, missed.writer)
	f.cycle = []string{
		c.explainMiss(f, r, missed),
		"B had committed before A began" + f.evidence(missed.writer, reader.fresh),
	}
	f.nameByFate(missed, reader)
	switch d := c.suspectedDeletion(r, missed); {
	case d != nil:
		f.note("If %s has deleted the key, that is a lost update, since it had read an older state", f.name(d.writer))
	case c.Order != RealTime:
		f.note("A is a final read, which must see all commits before %.3f s", reader.fresh.Seconds())
	case f.kind == StaleRead && reader.Settled == 0:
		f.note("If the database may serve old data, choose a weaker Order")
	}
}

// nameByFate sets the kind and the headline by what became of a version of B, which the reader A has missed.
func (f *finding) nameByFate(missed *version, reader *txn) {
	writer, name := missed.writer, missed.key.name
	switch {
	case missed.lastSeen >= reader.Call:
		f.kind = StaleRead
		f.headline = fmt.Sprintf("A missed a change of %s that B had committed before A began", name)
	case missed.value == "":
		f.kind = DeletedKey
		f.headline = fmt.Sprintf("B had deleted %s and committed, but A found the key, and no later transaction found it missing", name)
	case writer.survivor.lastFound >= reader.Call:
		f.kind = HalfApplied
		f.headline = fmt.Sprintf("B's change of %s stayed, but neither A nor a later transaction saw its change of %s",
			writer.survivor.key.name, name)
	case !writer.isAcknowledged():
		f.kind = SeenAndLost
		f.headline = fmt.Sprintf("B got no response and was seen, but neither A nor a later transaction saw its change of %s", name)
	default:
		f.kind = LostTransaction
		f.headline = fmt.Sprintf("B had committed, but neither A nor a later transaction saw its change of %s", name)
	}
	writer.isLost = writer.isLost || f.kind != StaleRead
}

// deletionAfter returns a deletion that a read has missed too, if a value has returned from long before it. Otherwise it returns nil.
func (c *check) deletionAfter(missed *version, r *read) *version {
	if c.Order != RealTime || r.value == "" || missed.lastSeen >= r.by.Call {
		return nil
	}
	for _, d := range slices.Backward(lastBegun(r.key.deletes, r.by.Call)) {
		if d.writer.Call > missed.known() && d.known() < r.by.fresh {
			return d
		}
	}
	return nil
}

// suspectedDeletion returns a deletion that the promise rules out, but that a person would take for the cause of a missing key.
// It returns nil if there is none.
func (c *check) suspectedDeletion(r *read, missed *version) *version {
	if r.value != "" {
		return nil
	}
	for _, d := range slices.Concat(lastBegun(r.key.idle, r.by.Return), lastBegun(r.key.deletes, r.by.Return)) {
		t := d.writer
		isTooOld := t.isAcknowledged() && t.Return < missed.writer.Call
		isRuledOut := !d.isFinal || c.hasLostItsRace(d)
		if t != r.by && !isTooOld && isRuledOut {
			return d
		}
	}
	return nil
}

// lastBegun returns the last few of the versions whose writers had begun by some time. The versions are sorted by call.
func lastBegun(versions []*version, at time.Duration) []*version {
	end := sort.Search(len(versions), func(i int) bool { return versions[i].writer.Call > at })
	return versions[max(0, end-neighbors):end]
}

// reportMissedInSession reports a read of a version that precedes the floor of its session.
func (c *check) reportMissedInSession(r *read, fl floor) {
	f := c.newFinding(StaleRead, r.key, r.by, fl.version.writer)
	f.headline = fmt.Sprintf("A missed a change of %s that its own connection had made or seen", r.key.name)
	f.cycle = []string{c.explainMiss(f, r, fl.version), f.explainFloor(fl, r.by)}
}

// reportCycle reports a cycle of the graph.
func (c *check) reportCycle(cycle []*edge) {
	txns := make([]*txn, len(cycle))
	for i, e := range cycle {
		txns[i] = &c.txns[e.from/2]
		if txns[i].isLost { // the cycle is probably a consequence, and the loss says more
			return
		}
	}
	f := c.newFinding("", c.keyOf(cycle[0]), txns...)
	f.headline = fmt.Sprintf("no order of these %d transactions explains what the clients saw", len(cycle))
	for i, e := range cycle {
		f.cycle = append(f.cycle, c.explainEdge(f, e, txns[i], txns[(i+1)%len(cycle)]))
	}
	c.nameCycle(f, cycle)
}

// keyOf returns the key that an edge is about, or nil.
func (c *check) keyOf(e *edge) *key {
	switch e.reason {
	case sawWrite, missed:
		return c.reads[e.cause].key
	case overwrote:
		return c.orders[e.cause].first.key
	}
	return nil
}

// nameCycle sets the kind of a finding by the edges of its cycle, and notes Adya's name for it.
func (c *check) nameCycle(f *finding, cycle []*edge) {
	counts := map[reason]int{}
	var hasAdjacentMisses, hasPhantom, hasFloor bool
	for i, e := range cycle {
		counts[e.reason]++
		next := cycle[(i+1)%len(cycle)]
		hasAdjacentMisses = hasAdjacentMisses || e.reason == missed && next.reason == missed
		hasPhantom = hasPhantom || e.isPhantom
		hasFloor = hasFloor || e.reason == overwrote && c.orders[e.cause].predecessor != nil
	}
	isOnOneKey := len(cycle) == 2 && c.keyOf(cycle[0]) == c.keyOf(cycle[1])

	var name string
	switch {
	case counts[missed] == 0 && hasFloor: // Adya has no name for it
		f.kind = StaleRead
		return
	case counts[missed] == 0 && counts[sawWrite] == 0:
		f.kind, name = MixedWrites, "G0"
	case counts[missed] == 0:
		f.kind, name = CircularReads, "G1c"
	case counts[missed] == 1 && counts[inTime]+counts[inSession] > 0:
		f.kind, name = StaleRead, "G-single"
	case counts[overwrote] == 1 && isOnOneKey:
		f.kind, name = LostUpdate, "G-single"
	case counts[missed] == 1:
		f.kind, name = ReadSkew, "G-single"
	case !hasAdjacentMisses:
		f.kind, name = LongFork, "G-nonadjacent"
	case hasPhantom:
		f.kind, name = Phantom, "G2"
	default:
		f.kind, name = WriteSkew, "G2-item"
	}
	if hasPhantom && f.kind != StaleRead { // a database that guards no ranges has cycles of each shape
		f.kind = Phantom
	}
	switch {
	case counts[inTime] > 0:
		name += " in real time"
	case counts[inSession] > 0:
		name += " in a session"
	}
	if hasAdjacentMisses {
		name += ". Snapshot isolation allows such a cycle"
	}
	f.note("Adya calls this %s", name)
}

// explainEdge says why one transaction must come before another.
func (c *check) explainEdge(f *finding, e *edge, before, after *txn) string {
	a, b := f.name(before), f.name(after)
	switch e.reason {
	case sawWrite:
		r := &c.reads[e.cause]
		if r.value == "" {
			return fmt.Sprintf("%s deleted %s, and %s found it missing", a, r.key.name, b)
		}
		return fmt.Sprintf("%s read %v, which %s had written", b, r, a)
	case missed:
		r := &c.reads[e.cause]
		i := slices.IndexFunc(after.writes, func(w version) bool { return w.key == r.key && w.isFinal })
		return c.explainMiss(f, r, &after.writes[i])
	case overwrote:
		o := c.orders[e.cause]
		return fmt.Sprintf("both changed %s, and %s", o.first.key.name, f.explainOrder(o))
	case inSession:
		return fmt.Sprintf("%s preceded %s on the same connection", a, b)
	}
	return fmt.Sprintf("%s had committed before %s began", a, b)
}

// explainMiss says that a read has missed a version. If it is not evident that this version follows the one that was read, it
// notes why.
func (c *check) explainMiss(f *finding, r *read, missed *version) string {
	reader, writer := f.name(r.by), f.name(missed.writer)
	switch old := r.of; {
	case old.writer == nil || missed.hasReplaced(old):
	case c.Order == RealTime && missed.writer.Call > old.known():
		f.note("%s %v before %s began%s", f.name(old.writer), old, writer, f.evidence(old.writer, missed.writer.Call))
	case missed.lastReader != nil:
		f.note("%s %v, and %s", f.name(old.writer), old, f.explainOrder(order{first: old, second: missed, reader: missed.lastReader}))
	}

	change := "changed it to " + missed.value
	switch {
	case missed.value == "":
		change = "deleted it"
	case r.value == "":
		change = "created it"
	}
	return fmt.Sprintf("%s read %v, and %s %s", reader, r, writer, change)
}

// explainOrder says why one version precedes another.
func (f *finding) explainOrder(o order) string {
	text := fmt.Sprintf("%s saw the change of %s, although ", f.name(o.reader), f.name(o.second.writer))
	if o.predecessor != nil {
		return text + f.explainFloor(floor{o.first, o.predecessor}, o.reader)
	}
	first := o.first.writer
	return text + fmt.Sprintf("it began after %s had committed%s", f.name(first), f.evidence(first, o.reader.fresh))
}

// explainFloor says why a transaction had to see the floor of its session.
func (f *finding) explainFloor(fl floor, t *txn) string {
	if writer := fl.version.writer; writer != fl.by {
		return fmt.Sprintf("%s had seen the change of %s, and preceded %s on the same connection", f.name(fl.by), f.name(writer), f.name(t))
	}
	return fmt.Sprintf("%s preceded %s on the same connection", f.name(fl.by), f.name(t))
}

// evidence returns a clause on the reader that shows that a transaction had committed before some time. It returns "" if the
// transaction's own response shows that.
func (f *finding) evidence(t *txn, before time.Duration) string {
	if t.isAcknowledged() && t.Return < before {
		return ""
	}
	return fmt.Sprintf(", as a read of %s shows", f.name(t.witness))
}
