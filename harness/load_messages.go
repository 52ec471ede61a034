package harness

import (
	"tribune/linearizability"
)

// This file has the carriers of Log and Queue.

func (g *logGenerator) furtherWrite(c *Client) (linearizability.Op, bool) {
	return c.session.prepare(g.appendRequest(c, g.names[0])), true
}

// oldData has nothing to do: no client removes a message from a log, and the final phase reads them all.
func (g *logGenerator) oldData(*Client) (linearizability.Op, bool) {
	return linearizability.Op{}, false
}

// A backlog estimates the messages in the first queue. It counts each dequeue as a success, so that the further writes seldom
// wait at an empty queue.
type backlog struct {
	messages int
	isFull   bool // the last enqueue has failed
}

func (b *backlog) noteEnqueue(err error) {
	b.isFull = err != nil
	if err == nil {
		b.messages++
	}
}

func (b *backlog) noteDequeue() {
	b.messages = max(b.messages-1, 0)
	b.isFull = false
}

// needsMessage reports whether the first queue has no more than the messages that consumers leave in it until the end.
//
// That backlog grows throughout the further writes. So even a queue that gives out its oldest message first keeps some from
// before a compaction until the restarts.
func (g *queueGenerator) needsMessage() bool {
	l, c := g.run.load, g.run.c
	wanted := l.due(c.Once, 0, c.Duration.Duration)
	if c.Writes > 0 {
		wanted = c.Once * min(l.writes, c.Writes) / c.Writes
	}
	return g.backlog.messages <= wanted && !g.backlog.isFull // a bounded queue should still get to its compaction
}

// furtherWrite enqueues and dequeues in turn, since a queue compacts only if most of its records are obsolete.
func (g *queueGenerator) furtherWrite(c *Client) (linearizability.Op, bool) {
	if g.needsMessage() {
		return c.session.prepare(g.enqueueRequest(c, g.names[0])), true
	}
	return c.session.prepare(g.dequeueRequest(g.names[0], nil)), true
}

func (g *queueGenerator) oldData(c *Client) (linearizability.Op, bool) {
	if !g.run.load.inFaultPhase() || !g.needsMessage() {
		return linearizability.Op{}, false
	}
	return c.session.prepare(g.enqueueRequest(c, g.names[0])), true
}
