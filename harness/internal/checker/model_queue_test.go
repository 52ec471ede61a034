package checker

import (
	"slices"
	"testing"

	"tribune/linearizability"
)

// queueModel is a FIFO queue that hides a message from its receipt until it is acknowledged or offered again.
type queueModel struct {
	*recorder
	messages []string
	hidden   map[string]bool
	failures int // dequeues that failed without a value, each of which may excuse one message
}

func (m *queueModel) enqueue() string {
	outcome, applied := m.fate()
	value := m.newValue()
	if applied {
		m.messages = append(m.messages, value)
	}
	m.record(op(Enqueue, value, 0), outcome)
	return value
}

func (m *queueModel) dequeue() *Op {
	o := op(Dequeue, "", 0)
	outcome, removes := m.fate()
	if i := slices.IndexFunc(m.messages, func(value string) bool { return !m.hidden[value] }); i >= 0 {
		o.Seen = m.messages[i]
		m.hidden[o.Seen] = true
		if removes {
			m.messages = slices.Delete(m.messages, i, i+1)
		}
	}
	recorded := m.record(o, outcome)
	if recorded.succeeded() {
		return recorded
	}
	if recorded.Return < m.now || m.flip() { // the response came too late, or was lost
		recorded.Seen = ""
	}
	if recorded.Seen == "" {
		m.failures++
	}
	return recorded
}

func (m *queueModel) offerAgain() { clear(m.hidden) }

// drain empties the queue, and returns the dequeue that found it empty.
func (m *queueModel) drain() *Op {
	m.offerAgain()
	for len(m.messages) > 0 {
		m.dequeue()
	}
	return m.dequeue()
}

func TestQueueAgainstAModel(t *testing.T) {
	checkModel(t, map[string]defect[*queueModel]{
		"loses messages": {LostMessage, func(m *queueModel) {
			for range m.failures + 1 {
				m.enqueue()
			}
			m.messages = nil
		}},
		"never offers an abandoned message again": {LostMessage, func(m *queueModel) {
			for range m.failures + 1 {
				m.enqueue()
				m.dequeue().Outcome = linearizability.Failed
			}
		}},
		"delivers a message twice": {DuplicateMessage, func(m *queueModel) {
			m.messages = slices.Repeat([]string{m.enqueue()}, 2)
			m.dequeue()
		}},
		"takes the newest": {Overtaken, func(m *queueModel) {
			for range m.failures + 2 {
				m.enqueue()
			}
			slices.Reverse(m.messages)
		}},
		"invents a message": {linearizability.NeverWritten, func(m *queueModel) { m.messages = []string{"invented"} }},
	}, func(r *recorder, scene func(*queueModel)) Result {
		m := &queueModel{recorder: r, hidden: map[string]bool{}}
		m.repeat(func() { m.enqueue() }, func() { m.enqueue() }, func() { m.dequeue() }, func() { m.dequeue() }, m.offerAgain)
		m.alone(func() {
			m.drain()
			scene(m)
			m.drain().Complete = true
		})
		return Queue(m.run(), QueueRules{FIFO: true})
	})
}
