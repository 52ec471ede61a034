package checker

import (
	"slices"

	"tribune/linearizability"
)

// The anomalies of logs and queues, besides those of streams.
const (
	LostMessage      linearizability.AnomalyKind = "lost message"
	DuplicateMessage linearizability.AnomalyKind = "duplicate message"
	TwoMessages      linearizability.AnomalyKind = "two messages at one offset"
	OffsetWentBack   linearizability.AnomalyKind = "offset that went back"
	Overtaken        linearizability.AnomalyKind = "message out of order"
	TwoConsumers     linearizability.AnomalyKind = "two consumers of a message"
)

// incompleteRead is Result.Weakened if lost messages cannot be told from those that were not read yet.
const incompleteRead = "the final read did not reach the end, so lost messages may go unnoticed"

// LogRules are the promises in which logs differ.
type LogRules struct {
	Duplicates bool // a message may have several offsets, and a stream may deliver an offset again
	DropsOld   bool // a node may discard its oldest messages
	// With DropsOld: when it may, and the size of a value in bytes. A zero Retention stands for very low limits.
	Retention Retention
	Size      func(value string) int
}

// log is the state of the check of logs.
type log struct {
	Run
	LogRules
	ops     []*Op
	appends map[keyValue]*Op
	void    map[keyValue]bool      // the messages that are lost, and those that have taken their place
	reads   map[string][]finalRead // by log
	oldest  map[nodeLog]int64      // the first offset in the final read of a node

	contradictions findings // in the log's data
	others         findings
}

// nodeLog identifies a node's replica of a log.
type nodeLog struct{ node, log string }

// nodeLogOf returns the source of a response of a stream.
func nodeLogOf(o *Op) nodeLog { return nodeLog{o.ServedBy, o.Delivery.Key} }

// Log checks the history of logs. The key of an operation or item is the name of its log.
func Log(r Run, rules LogRules) Result {
	l := &log{Run: r, LogRules: rules, ops: pointers(r.History), void: map[keyValue]bool{}}
	l.appends = writesOf(l.ops, Append)
	l.reads = l.finalReads()
	l.oldest = l.oldestOffsets()
	lost, weakened := l.findLost()
	if !r.acceptsAll(lost) { // the run fails anyway, and the loss probably explains the other anomalies
		return Result{Anomalies: r.anomalies(lost)}
	}
	l.findDisplaced()
	l.checkSubscriptions(l.checkMessages())
	anomalies := append(r.anomalies(lost), r.withoutConsequences(l.contradictions, l.others)...)
	return Result{Anomalies: dropsLast(anomalies), Weakened: weakened}
}

// checkMessages checks the value and the offset of each message, and returns those that have a valid place in a log.
func (l *log) checkMessages() (facts []fact) {
	checked := map[Item]bool{}
	byOffset := map[slot]fact{}
	byValue := map[keyValue]fact{}
	ends := map[string]highWater{}
	for _, o := range l.ops {
		for _, item := range messages(o) {
			writer := l.appends[item.value()]
			if checked[item] || !l.contradictions.checkOrigin(item.Key, item.Value, o, writer) {
				continue
			}
			checked[item] = true
			f := fact{item, o}
			if other, stored := byValue[item.value()]; stored && !l.Duplicates {
				l.others.add(DuplicateMessage, item.Key, []*Op{o, other.source, writer}, "%v shows %v, but %v showed it at offset %d",
					o, item, other.source, other.Position)
			}
			byValue[item.value()] = f
			if l.void[item.value()] {
				continue
			}
			if other, taken := byOffset[item.slot()]; taken {
				l.contradictions.add(TwoMessages, item.Key, []*Op{o, other.source}, "%v shows %v, but %v showed %v",
					o, item, other.source, other.Item)
				continue
			}
			end := ends[item.Key]
			if m, ok := end.before(writer.Call); ok && item.Position < m.number {
				l.contradictions.add(OffsetWentBack, item.Key, []*Op{o, writer, m.op},
					"%v has offset %d, but %v had shown offset %d", writer, item.Position, m.op, m.number)
			}
			facts = append(facts, f)
			byOffset[item.slot()] = f
			end.raise(item.Position, o)
			ends[item.Key] = end
		}
	}
	return facts
}

func (l *log) checkSubscriptions(facts []fact) {
	var streams []*streamCheck
	rules := streamRules{redelivers: l.Duplicates, void: l.void}
	rules.hint = func(f fact, next *Op) string { return l.hintIfOld(f.Item, next) }
	if l.DropsOld {
		// By response: the streams that were opened after it, and yet got an older message.
		witnesses := map[*Op][]*streamCheck{}
		rules.maySkipAll = func(next *Op) bool {
			if _, known := witnesses[next]; !known {
				witnesses[next] = olderStreams(streams, next)
			}
			return len(witnesses[next]) == 0
		}
		rules.maySkip = func(_ *streamCheck, f fact, next *Op) bool {
			return !slices.ContainsFunc(witnesses[next], func(w *streamCheck) bool { return w.showsKept(f) })
		}
	}
	streams = readStreams(l.Run, l.ops, rules)
	l.others = append(l.others, checkStreams(streams, facts)...)
	if l.DropsOld {
		l.others = append(l.others, l.checkRetention(streams, facts)...)
		return
	}
	for _, o := range l.ops {
		if o.Compacted && len(l.void) == 0 { // otherwise it is a consequence of the loss
			l.others.add(UnfoundedRefusal, o.Key, []*Op{o}, "%v was refused as compacted, but the log must keep all messages%s",
				o, retentionHint)
		}
	}
}

// olderStreams returns the streams of the same node and log that were opened after a response, and begin before its last
// message. Those of other nodes show nothing: a replica that lags has older messages than the others, and may never get
// those that its leader drops meanwhile.
func olderStreams(streams []*streamCheck, o *Op) (older []*streamCheck) {
	last := o.Delivery.Items[len(o.Delivery.Items)-1]
	for _, s := range streams {
		isLater := s.Opened > o.Return && s.node == o.ServedBy && s.Key == last.Key
		if isLater && len(s.items) > 0 && s.items[0].number < last.Position {
			older = append(older, s)
		}
	}
	return older
}

// showsKept reports whether the stream shows that a message was not yet due to be dropped when it was opened, although
// an earlier stream from its node has skipped it.
func (s *streamCheck) showsKept(message fact) bool {
	if s.items[0].number > message.Position {
		return false
	}
	if s.Final {
		return true
	}
	// Before the end, a node may get older messages back, as after a crash. But it would have this one, too.
	_, passed := s.items.above(message.Position)
	return passed && s.delivered[message.slot()] == nil
}

// writesOf indexes the operations of a kind by their key and value.
func writesOf(ops []*Op, kind linearizability.Kind) map[keyValue]*Op {
	writes := map[keyValue]*Op{}
	for _, o := range ops {
		if o.Kind == kind {
			writes[keyValue{o.Key, o.Value}] = o
		}
	}
	return writes
}

// messages returns the messages whose offsets an operation shows.
func messages(o *Op) []Item {
	switch {
	case o.Delivery != nil:
		return o.Delivery.Items
	case o.Kind == Append && o.succeeded() && o.Position >= 0:
		return []Item{{Position: o.Position, Key: o.Key, Value: o.Value}}
	}
	return nil
}
