package checker

import (
	"slices"
	"time"

	"tribune/linearizability"
)

// A finalRead has read a log up to a message that was appended after the clients were done.
type finalRead struct {
	end     *Op
	horizon time.Duration // the call of that append: the read must have all messages that were shown before
	// In a log that drops old messages, kept has those that the node still had afterwards. firstKept is the earliest
	// acknowledged append of any of them, or nil.
	kept      []Item
	firstKept *Op
}

// finalReads returns the final reads by log.
func (l *log) finalReads() map[string][]finalRead {
	reads := map[string][]finalRead{}
	for _, o := range l.ops {
		if !o.Complete {
			continue
		}
		read := finalRead{end: o}
		for _, item := range o.Delivery.Items {
			if writer := l.appends[item.value()]; writer != nil {
				read.horizon = max(read.horizon, writer.Call)
			}
		}
		if l.DropsOld {
			read.kept = l.deliveredAfter(o)
			read.firstKept = l.firstAcknowledged(read.kept)
		}
		reads[o.Delivery.Key] = append(reads[o.Delivery.Key], read)
	}
	return reads
}

// deliveredAfter returns the messages of the streams that were opened after a response, on the same node and log.
func (l *log) deliveredAfter(end *Op) (items []Item) {
	for _, o := range l.ops {
		d := o.Delivery
		if d != nil && d.Opened > end.Return && o.ServedBy == end.ServedBy && d.Key == end.Delivery.Key {
			items = append(items, d.Items...)
		}
	}
	return items
}

// firstAcknowledged returns the append of one of the messages that was acknowledged first, or nil if none was.
func (l *log) firstAcknowledged(messages []Item) (first *Op) {
	for _, message := range messages {
		writer := l.appends[message.value()]
		if writer != nil && writer.succeeded() && (first == nil || writer.Return < first.Return) {
			first = writer
		}
	}
	return first
}

// oldestOffsets returns the offsets at which the final reads begin.
func (l *log) oldestOffsets() map[nodeLog]int64 {
	oldest := map[nodeLog]int64{}
	for _, o := range l.ops {
		if o.Delivery == nil || !o.Delivery.Final || len(o.Delivery.Items) == 0 {
			continue
		}
		if _, begun := oldest[nodeLogOf(o)]; !begun {
			oldest[nodeLogOf(o)] = o.Delivery.Items[0].Position
		}
	}
	return oldest
}

// hintIfOld returns retentionHint if a retention would explain that a response lacks a message, and otherwise "".
func (l *log) hintIfOld(message Item, response *Op) string {
	oldest, wasRead := l.oldest[nodeLogOf(response)]
	hasOlder := wasRead && oldest <= message.Position
	if l.DropsOld || hasOlder {
		return ""
	}
	return retentionHint
}

// mustHave reports whether a final read must have a message that an operation has shown.
func (l *log) mustHave(read finalRead, message Item, shownBy *Op) bool {
	switch {
	case shownBy.Return >= read.horizon:
		return false
	case !l.DropsOld:
		return true
	case len(read.kept) == 0:
		return false
	case message.Position >= 0:
		return message.Position > read.kept[0].Position
	case l.Duplicates: // an earlier append may have a copy after the message
		return false
	}
	return read.firstKept != nil && read.firstKept.Return < l.appends[message.value()].Call
}

// findLost finds the messages that were acknowledged or delivered, but are in no final read of their log. It adds them to
// l.void.
func (l *log) findLost() (lost findings, weakened string) {
	kept := map[keyValue]bool{}
	for _, o := range l.ops {
		if o.Delivery != nil && o.Delivery.Final {
			for _, item := range o.Delivery.Items {
				kept[item.value()] = true
			}
		}
	}
	for _, o := range l.ops {
		shown := messages(o)
		if o.Kind == Append && o.succeeded() {
			shown = []Item{{Position: o.Position, Key: o.Key, Value: o.Value}} // even without an offset
		}
		for _, item := range shown {
			writer := l.appends[item.value()]
			if kept[item.value()] || l.void[item.value()] || writer == nil || writer.Outcome == linearizability.Failed {
				continue
			}
			if len(l.reads[item.Key]) == 0 && !l.DropsOld {
				weakened = incompleteRead
			}
			i := slices.IndexFunc(l.reads[item.Key], func(read finalRead) bool { return l.mustHave(read, item, o) })
			if i < 0 {
				continue
			}
			l.void[item.value()] = true
			end := l.reads[item.Key][i].end
			hint := l.hintIfOld(item, end)
			if writer.succeeded() {
				lost.add(LostMessage, item.Key, []*Op{writer, end}, "%v was acknowledged, but %v reached the end without it%s",
					writer, end, hint)
			} else {
				lost.add(LostMessage, item.Key, []*Op{o, writer, end}, "%v delivered %v, but %v reached the end without it%s",
					o, item, end, hint)
			}
		}
	}
	return lost, weakened
}

// findDisplaced adds to l.void the messages that may have taken the place of lost ones, whose offsets are often used
// again: those that first showed up after the append of a lost message, at its offset or before.
func (l *log) findDisplaced() {
	var lost, others []fact
	shown := map[Item]bool{}
	for _, o := range l.ops {
		for _, item := range messages(o) {
			switch {
			case shown[item]:
			case l.void[item.value()]:
				lost = append(lost, fact{item, o})
			default:
				others = append(others, fact{item, o})
			}
			shown[item] = true
		}
	}
	for _, f := range others {
		displaces := func(old fact) bool {
			return old.Key == f.Key && old.Position >= f.Position && l.appends[old.value()].Call < f.source.Return
		}
		if slices.ContainsFunc(lost, displaces) {
			l.void[f.value()] = true
		}
	}
}
