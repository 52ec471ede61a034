package checker

import (
	"slices"
	"time"

	"tribune/linearizability"
)

// QueueRules are the promises in which queues differ.
type QueueRules struct {
	Duplicates bool // a message may be dequeued more than once
	FIFO       bool // messages are first dequeued in the order in which they were enqueued
}

// Queue checks the history of queues. The key of an operation is the name of its queue. Seen is the message of a
// dequeue, if it received one, even if it then failed.
func Queue(history []Op, rules QueueRules) Result {
	var r Result
	var all findings
	var names []string
	byQueue := map[string][]*Op{}
	for _, o := range pointers(history) {
		if byQueue[o.Key] == nil {
			names = append(names, o.Key)
		}
		byQueue[o.Key] = append(byQueue[o.Key], o)
	}
	for _, name := range names {
		q := queue{name: name, ops: byQueue[name], first: map[string]*Op{}, removed: map[string]*Op{}, findings: &all}
		q.checkDequeues(rules.Duplicates)
		if rules.FIFO {
			q.checkOrder()
		}
		if end := slices.IndexFunc(q.ops, func(o *Op) bool { return o.Complete }); end >= 0 {
			q.checkLosses(q.ops[end])
		} else {
			r.Weakened = incompleteRead
		}
	}
	r.Anomalies = all.anomalies()
	return r
}

// queue is the state of the check of one queue.
type queue struct {
	name     string
	ops      []*Op
	first    map[string]*Op // by message: the first call of a dequeue that received it
	removed  map[string]*Op // by message: a dequeue that may have removed it; one that did, if there is one
	blind    []*Op          // dequeues that may have removed a message without receiving it
	findings *findings
}

func (q *queue) checkDequeues(duplicates bool) {
	enqueues := writesOf(q.ops, Enqueue)
	for _, o := range q.ops {
		if o.Kind != Dequeue {
			continue
		}
		if o.Seen == "" {
			if o.Outcome == linearizability.Unknown {
				q.blind = append(q.blind, o)
			}
			continue
		}
		q.findings.checkOrigin(q.name, o.Seen, o, enqueues[keyValue{q.name, o.Seen}])
		if first := q.first[o.Seen]; first == nil || o.Call < first.Call {
			q.first[o.Seen] = o
		}
		earlier := q.removed[o.Seen]
		switch {
		case o.Outcome == linearizability.Failed:
		case earlier == nil || !earlier.succeeded():
			q.removed[o.Seen] = o
		case o.succeeded() && !duplicates:
			q.findings.add(DuplicateMessage, q.name, []*Op{o, earlier}, "%v got %s, and so did %v", o, o.Seen, earlier)
		}
	}
}

// checkOrder reports a message that left the queue before one that was enqueued earlier was even requested.
func (q *queue) checkOrder() {
	var requested highWater // for the acknowledged messages: when their first dequeue was called
	for _, o := range q.ops {
		if first := q.first[o.Value]; o.Kind == Enqueue && o.succeeded() && first != nil {
			requested.raise(int64(first.Call), o)
		}
	}
	for _, o := range q.ops {
		dequeue := q.first[o.Value]
		if o.Kind != Enqueue || dequeue == nil {
			continue
		}
		older, ok := requested.before(o.Call)
		if !ok || time.Duration(older.number) <= dequeue.Return {
			continue
		}
		// A dequeue without a response may have held the older message, until the queue offered it again.
		mayHold := func(b *Op) bool { return b.Call <= dequeue.Return }
		if !slices.ContainsFunc(q.blind, mayHold) {
			q.findings.add(Overtaken, q.name, []*Op{dequeue, o, older.op, q.first[older.op.Value]},
				"%v got %s, while the queue held the older message of %v", dequeue, o.Value, older.op)
		}
	}
}

// checkLosses reports the acknowledged messages that no dequeue removed, unless the dequeues without a response can
// account for all of them.
func (q *queue) checkLosses(end *Op) {
	var missing []*Op
	for _, o := range q.ops {
		if o.Kind == Enqueue && o.succeeded() && q.removed[o.Value] == nil {
			missing = append(missing, o)
		}
	}
	if len(missing) <= len(q.blind) {
		return
	}
	for _, o := range missing {
		q.findings.add(LostMessage, q.name, []*Op{o, end},
			"%v was acknowledged and never dequeued, but %v found the queue empty (messages missing: %d, dequeues "+
				"without a response: %d)", o, end, len(missing), len(q.blind))
	}
}
