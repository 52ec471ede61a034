package checker

import (
	"slices"
	"time"

	"tribune/linearizability"
)

// UnfoundedRefusal means that the history has no possible cause for a request that was refused as compacted, or for a
// renewal that found its lock lost.
const UnfoundedRefusal linearizability.AnomalyKind = "refusal without a cause"

// checkConditions reports the operations whose conditions failed, although all of them certainly held.
func (s *store) checkConditions() {
	for _, o := range s.ops {
		if o.Txn != nil {
			s.checkFailedCondition(o)
		}
	}
}

func (s *store) checkFailedCondition(o *Op) {
	at, held := s.evaluatedAt(o)
	exact := at >= 0
	if held || !exact && !o.succeeded() {
		return
	}
	if !exact { // it was evaluated at this revision or a later one
		m, _ := s.known.before(o.Call)
		at = m.number
	}
	by := s.evaluatedBy(o)
	ops := []*Op{o, s.commits[o].source}
	for _, c := range o.Txn.If {
		last := latest(s.keys[c.Key].changes, at)
		holds := last.Deleted && c.Revision == 0 || !last.Deleted && c.Revision == last.Position
		if !holds {
			return
		}
		ops = append(ops, last.source)
		if read := s.readAfter(by, c); read != nil { // no write came between, whatever its outcome
			ops = append(ops, read)
			continue
		}
		if s.mayBeReplaced(c.Key, last, by) || !exact && s.isReplaced(c.Key, last, by) {
			return
		}
	}
	s.contradictions.add(WrongCondition, "", ops,
		"%v was refused, although its conditions held at revision %d, and no write can have come between", o, at)
}

// readAfter returns a linearizable read that began after a time, and still found the entry that a condition names; or nil.
func (s *store) readAfter(at time.Duration, c Condition) *Op {
	if read := s.lastReads[c]; read != nil && read.Call > at {
		return read
	}
	return nil
}

// isReplaced reports whether a change of a key is followed by a known one, whose write was called by a given time.
func (s *store) isReplaced(key string, change fact, by time.Duration) bool {
	changes := s.keys[key].changes
	return slices.ContainsFunc(changes[countUpTo(changes, change.Position):], func(next fact) bool {
		c, known := s.byRevision[next.Position]
		return known && c.writer.Call <= by // otherwise the write is uncertain
	})
}

// mayBeReplaced reports whether a write at an unknown revision may follow a change of a key, by a given time.
func (s *store) mayBeReplaced(key string, change fact, by time.Duration) bool {
	c, known := s.byRevision[change.Position]
	mayFollow := func(w *Op) bool {
		precedes := known && w.succeeded() && w.Return < c.writer.Call
		return w.Call <= by && !precedes
	}
	return slices.ContainsFunc(s.uncertain[access{linearizability.Put, key}], mayFollow) ||
		slices.ContainsFunc(s.uncertain[access{linearizability.Delete, key}], mayFollow)
}

// checkCompactions reports the requests that were refused as compacted, although no compaction explains that.
func (s *store) checkCompactions() {
	var compactions []*Op
	for _, o := range s.ops {
		if o.Kind == Compact && o.Outcome != linearizability.Failed {
			compactions = append(compactions, o)
		}
	}
	reached := map[int]int64{} // by stream: the position of its last item
	for _, o := range s.ops {
		if d := o.Delivery; d != nil && len(d.Items) > 0 {
			reached[d.Number] = d.Items[len(d.Items)-1].Position
		}
		if !o.Compacted {
			continue
		}
		least, needsHistory := leastCompaction(o, reached)
		explains := func(c *Op) bool { return c.Call <= o.Return && c.Revision >= least }
		switch {
		case !needsHistory:
			s.others.add(UnfoundedRefusal, "", []*Op{o}, "%v was refused as compacted, but needs no past revision", o)
		case s.CompactsItself:
			s.checkOwnCompaction(o, least)
		case !slices.ContainsFunc(compactions, explains):
			s.others.add(UnfoundedRefusal, "", []*Op{o},
				"%v was refused as compacted, but no client had requested a compaction at revision %d or later", o, least)
		}
	}
}

// leastCompaction returns the lowest revision at which a compaction explains the refusal of an operation, and whether
// there is one. reached has the position of each stream's last item.
func leastCompaction(o *Op, reached map[int]int64) (revision int64, exists bool) {
	switch {
	case o.Kind == Compact:
		return o.Revision, true
	case o.Delivery != nil: // the event of a revision may need the state before it
		return max(o.Delivery.From, reached[o.Delivery.Number]+1), true
	}
	oldest := oldestRead(slices.Concat(o.Txn.Then, o.Txn.Else))
	return oldest + 1, oldest > 0
}

// oldestRead returns the lowest revision at which one of the steps reads, or 0 if all use the latest state.
func oldestRead(steps []Step) (oldest int64) {
	for _, step := range steps {
		if step.At > 0 && (oldest == 0 || step.At < oldest) {
			oldest = step.At
		}
	}
	return oldest
}

// checkOwnCompaction reports a refusal that implies a compaction at a revision, if the same node later serves a request
// that such a compaction rules out. Only a fault, such as a power failure, can undo a compaction.
func (s *store) checkOwnCompaction(refused *Op, revision int64) {
	for _, o := range s.ops {
		if o.Kind != refused.Kind || o.ServedBy != refused.ServedBy || !o.succeeded() {
			continue
		}
		// A store may keep a number of changes for each key, so only requests for the same key are compared.
		var call time.Duration
		var from int64
		switch {
		case o.Kind == Watch && o.Delivery.Key == refused.Delivery.Key:
			call, from = o.Delivery.Opened, o.Delivery.From
		case o.Kind == linearizability.Get && sameKeys(o.Txn.Then, refused.Txn.Then):
			call, from = o.Call, oldestRead(o.Txn.Then)
		}
		ruledOut := from > 0 && from < revision && call > refused.Return
		if ruledOut && !s.disturbed(refused.Call, o.Return) {
			s.others.add(UnfoundedRefusal, "", []*Op{refused, o}, "%v was refused as compacted, but %v succeeded", refused, o)
			return
		}
	}
}

func sameKeys(a, b []Step) bool {
	return slices.EqualFunc(a, b, func(x, y Step) bool { return x.Key == y.Key })
}
