package checker

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"tribune/linearizability"
)

type logModel struct {
	*recorder
	LogRules
	offsets  bool // appends report their offset
	messages []Item
	storedAt map[Item]time.Duration
	next     int64
	keepsAll bool // from now on, so that a defect cannot pass for the loss of an old message
}

func (m *logModel) store(value string) Item {
	m.next += int64(m.number(1, 2))
	m.messages = append(m.messages, item(value, m.next))
	m.storedAt[item(value, m.next)] = m.now + tick // when the next operation takes effect
	return item(value, m.next)
}

func (m *logModel) add() (message Item) {
	outcome, applied := m.fate()
	o := op(Append, m.newValue(), -1)
	if applied {
		message = m.store(o.Value)
	}
	if outcome == linearizability.OK && m.offsets {
		o.Position = message.Position
	}
	m.record(o, outcome)
	if applied && m.Duplicates && m.flip() {
		m.store(o.Value)
	}
	return message
}

func (m *logModel) drop() {
	if m.DropsOld && !m.keepsAll {
		m.dropUpTo(m.number(0, len(m.messages)))
	}
}

// dropUpTo drops up to n of the oldest messages, as far as the retention allows.
func (m *logModel) dropUpTo(n int) {
	for range n {
		size := 0
		for _, message := range m.messages {
			size += len(message.Value)
		}
		age := m.now - m.storedAt[m.messages[0]]
		if !cmp.Or(m.Retention, leastRetention).isExceededBy(age, volume{len(m.messages), size}) {
			return
		}
		m.messages = m.messages[1:]
	}
}

// deliver delivers the first message from an offset on, and returns the offset after it.
func (m *logModel) deliver(s Stream, from int64) int64 {
	i := slices.IndexFunc(m.messages, func(message Item) bool { return message.Position >= from })
	if i < 0 {
		return from
	}
	m.respond(s, m.messages[i])
	return m.messages[i].Position + 1
}

// subscribe follows a stream for a while, during which the log changes.
func (m *logModel) subscribe() {
	s := m.open("x", int64(m.number(0, int(m.next))))
	next := s.From
	for range m.number(1, 4) {
		next = m.deliver(s, next)
		if m.flip() {
			m.add()
			m.drop()
		}
	}
}

// readToEnd is a final read, which the log may overtake.
func (m *logModel) readToEnd() {
	marker := m.add()
	s := m.open("x", 0)
	s.Final = true
	for next := s.From; next <= marker.Position; {
		next = m.deliver(s, next)
		if m.DropsOld && !m.keepsAll && len(m.messages) > 3 && m.flip() {
			m.dropUpTo(2)
		}
	}
	m.history[len(m.history)-1].Complete = true
}

func TestLogAgainstAModel(t *testing.T) {
	checkModel(t, map[string]defect[*logModel]{
		"loses a message": {LostMessage, func(m *logModel) {
			if m.DropsOld && m.Duplicates && !m.offsets {
				m.t.Skip("the message may be older than all copies of the others")
			}
			m.keepsAll = true
			m.add()
			lost := m.add()
			m.messages = slices.DeleteFunc(m.messages, func(message Item) bool { return message.Value == lost.Value })
		}},
		"stores a message twice": {DuplicateMessage, func(m *logModel) {
			if m.Duplicates {
				m.t.Skip("the log may")
			}
			m.keepsAll = true
			m.store(m.add().Value)
		}},
		"skips a message": {Gap, func(m *logModel) {
			m.keepsAll = true
			first := m.add()
			m.add()
			last := m.add()
			m.respond(m.open("x", first.Position), first, last)
		}},
		"starts late": {LateStart, func(m *logModel) {
			m.keepsAll = true
			first := m.add()
			last := m.add()
			m.respond(m.open("x", first.Position), last)
		}},
		"drops a message at once": {DroppedEarly, func(m *logModel) {
			if !m.DropsOld {
				m.t.Skip("the message is lost")
			}
			m.keepsAll = true
			m.Retention = Retention{Age: time.Hour}
			m.history = nil // the earlier messages were dropped by other limits
			first := m.add()
			last := m.add()
			m.messages = []Item{last}
			m.respond(m.open("x", first.Position), last)
		}},
		"has two orders": {TwoMessages, func(m *logModel) {
			m.keepsAll = true
			first := m.add()
			last := m.add()
			m.respond(m.open("x", first.Position), first)
			m.respond(m.open("x", first.Position), item(last.Value, first.Position))
		}},
	}, func(r *recorder, scene func(*logModel)) Result {
		m := &logModel{recorder: r, LogRules: LogRules{Duplicates: r.flip(), DropsOld: r.flip()}, offsets: r.flip()}
		m.storedAt = map[Item]time.Duration{}
		m.Size = valueSize
		m.Retention = Retention{Age: time.Duration(r.number(0, 3)) * 10 * tick, Messages: r.number(0, 6), Bytes: r.number(0, 15)}
		steps := []func(){func() { m.add() }, m.subscribe, m.drop}
		m.repeat(steps...)
		m.alone(func() { scene(m) })
		m.repeat(steps...)
		m.alone(m.readToEnd)
		m.alone(m.readToEnd)
		return Log(m.run(), m.LogRules)
	})
}
