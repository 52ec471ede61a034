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
	kept    []Item        // in a log that drops old messages: those that the node still had afterwards
}

// finalReads returns the final reads by log, or only those that show which messages a log must not have dropped.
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
			if read.kept = l.deliveredAfter(o); len(read.kept) == 0 {
				continue
			}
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

// mustHave reports whether a final read must have a message that an operation has shown.
func (l *log) mustHave(read finalRead, message Item, shownBy *Op) bool {
	switch {
	case shownBy.Return >= read.horizon:
		return false
	case !l.DropsOld:
		return true
	case message.Position >= 0:
		return message.Position > read.kept[0].Position
	case l.Duplicates: // an earlier append may have a copy after the message
		return false
	}
	call := l.appends[message.value()].Call
	return slices.ContainsFunc(read.kept, func(other Item) bool {
		writer := l.appends[other.value()]
		return writer != nil && writer.succeeded() && writer.Return < call
	})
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
	reads := l.finalReads()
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
			if len(reads[item.Key]) == 0 && !l.DropsOld {
				weakened = incompleteRead
			}
			i := slices.IndexFunc(reads[item.Key], func(read finalRead) bool { return l.mustHave(read, item, o) })
			if i < 0 {
				continue
			}
			l.void[item.value()] = true
			end := reads[item.Key][i].end
			if writer.succeeded() {
				lost.add(LostMessage, item.Key, []*Op{writer, end}, "%v was acknowledged, but %v reached the end without it",
					writer, end)
			} else {
				lost.add(LostMessage, item.Key, []*Op{o, writer, end}, "%v delivered %v, but %v reached the end without it",
					o, item, end)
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
