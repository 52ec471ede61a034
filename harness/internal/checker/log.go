package checker

import "tribune/linearizability"

// The anomalies of logs and queues, besides those of streams.
const (
	LostMessage      linearizability.AnomalyKind = "lost message"
	DuplicateMessage linearizability.AnomalyKind = "duplicate message"
	TwoMessages      linearizability.AnomalyKind = "two messages at one offset"
	OffsetWentBack   linearizability.AnomalyKind = "offset that went back"
	Overtaken        linearizability.AnomalyKind = "message out of order"
)

// incompleteRead is Result.Weakened if lost messages cannot be told from those that were not read yet.
const incompleteRead = "the final read did not reach the end, so lost messages may go unnoticed"

// Log checks the history of logs. The key of an operation or item is the name of its log. With duplicates, a message may
// have several offsets, and a stream may deliver an offset again.
func Log(history []Op, duplicates bool) Result {
	ops := pointers(history)
	appends := writesOf(ops, Append)
	var (
		contradictions, others findings
		facts                  []fact
		byOffset               = map[slot]fact{}
		byValue                = map[keyValue]fact{}
		ends                   = map[string]highWater{}
	)
	for _, o := range ops {
		for _, item := range messages(o) {
			writer := appends[keyValue{item.Key, item.Value}]
			if !contradictions.checkOrigin(item.Key, item.Value, o, writer) {
				continue
			}
			if other, taken := byOffset[item.slot()]; taken {
				if other.Value != item.Value {
					contradictions.add(TwoMessages, item.Key, []*Op{o, other.source}, "%v shows %v, but %v showed %v",
						o, item, other.source, other.Item)
				}
				continue
			}
			end := ends[item.Key]
			if m, ok := end.before(writer.Call); ok && item.Position < m.number {
				contradictions.add(OffsetWentBack, item.Key, []*Op{o, writer, m.op},
					"%v has offset %d, but %v had shown offset %d", writer, item.Position, m.op, m.number)
			}
			if other, stored := byValue[keyValue{item.Key, item.Value}]; stored && !duplicates {
				others.add(DuplicateMessage, item.Key, []*Op{o, other.source, writer}, "%v shows %v, but %v showed it at offset %d",
					o, item, other.source, other.Position)
			}
			f := fact{item, o}
			facts = append(facts, f)
			byOffset[item.slot()] = f
			byValue[keyValue{item.Key, item.Value}] = f
			end.raise(item.Position, o)
			ends[item.Key] = end
		}
	}
	lost, weakened := lostFromLog(ops, appends)
	if len(lost) > 0 { // the offsets of lost messages are often used again, which explains the other anomalies
		return Result{Anomalies: lost.anomalies()}
	}
	others = append(others, checkStreams(ops, facts, duplicates)...)
	return Result{Anomalies: withoutConsequences(contradictions, others), Weakened: weakened}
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

// lostFromLog finds the messages that were acknowledged or delivered, but are in no complete final read of their log.
func lostFromLog(ops []*Op, appends map[keyValue]*Op) (lost findings, weakened string) {
	finalStreams := map[int]bool{}
	finalRead := map[string]*Op{} // by log
	for _, o := range ops {
		if o.Complete {
			finalStreams[o.Delivery.Number] = true
			finalRead[o.Delivery.Key] = o
		}
	}
	settled := map[keyValue]bool{} // kept by the log, or reported already
	for _, o := range ops {
		if o.Delivery != nil && finalStreams[o.Delivery.Number] {
			for _, item := range o.Delivery.Items {
				settled[keyValue{item.Key, item.Value}] = true
			}
		}
	}
	for _, o := range ops {
		shown := messages(o)
		if o.Kind == Append && o.succeeded() {
			shown = []Item{{Key: o.Key, Value: o.Value}} // even without an offset
		}
		for _, item := range shown {
			message := keyValue{item.Key, item.Value}
			writer, read := appends[message], finalRead[item.Key]
			switch {
			case settled[message] || writer == nil || writer.Outcome == linearizability.Failed:
			case read == nil:
				weakened = incompleteRead
			case writer.succeeded():
				lost.add(LostMessage, item.Key, []*Op{writer, read}, "%v was acknowledged, but %v reached the end without it",
					writer, read)
			default:
				lost.add(LostMessage, item.Key, []*Op{o, writer, read}, "%v delivered %v, but %v reached the end without it",
					o, item, read)
			}
			settled[message] = true
		}
	}
	return lost, weakened
}
