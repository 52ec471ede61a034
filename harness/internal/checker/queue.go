package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"tribune/linearizability"
)

// QueueRules are the promises in which queues differ.
type QueueRules struct {
	Duplicates bool // a message may be dequeued more than once
	FIFO       bool // messages are first dequeued in the order in which they were enqueued
	// Visibility, if not 0, is the time after the call of a dequeue in which no other one may receive its message.
	Visibility time.Duration
}

// Queue checks the history of queues. The key of an operation is the name of its queue. Seen is the message of a
// dequeue, if it received one, even if it then failed.
func Queue(run Run, rules QueueRules) Result {
	var r Result
	var all findings
	var names []string
	byQueue := map[string][]*Op{}
	for _, o := range pointers(run.History) {
		if byQueue[o.Key] == nil {
			names = append(names, o.Key)
		}
		byQueue[o.Key] = append(byQueue[o.Key], o)
	}
	for _, name := range names {
		q := queue{name: name, ops: byQueue[name], first: map[string]*Op{}, last: map[string]*Op{}, removed: map[string]*Op{},
			findings: &all}
		q.checkDequeues(rules.Duplicates)
		if rules.Visibility > 0 {
			q.checkVisibility(rules.Visibility, run.Clocks)
		}
		if rules.FIFO {
			q.checkOrder()
		}
		if end := slices.IndexFunc(q.ops, func(o *Op) bool { return o.Complete }); end >= 0 {
			q.checkLosses(q.ops[end], stillHidden(run, rules, q.ops[end]))
		} else {
			r.Weakened = incompleteRead
		}
	}
	r.Anomalies = run.anomalies(all)
	return r
}

// queue is the state of the check of one queue.
type queue struct {
	name     string
	ops      []*Op
	first    map[string]*Op // by message: the first call of a dequeue that received it
	last     map[string]*Op // by message: the last dequeue that received it
	removed  map[string]*Op // by message: a dequeue that may have removed it; one that did, if there is one
	blind    []*Op          // dequeues that may have removed a message without receiving it
	failed   []*Op          // dequeues that may have hidden a message for a while without receiving it
	findings *findings
}

func (q *queue) checkDequeues(duplicates bool) {
	enqueues := writesOf(q.ops, Enqueue)
	for _, o := range q.ops {
		if o.Kind != Dequeue {
			continue
		}
		if o.Seen == "" {
			if !o.succeeded() {
				q.failed = append(q.failed, o)
			}
			if o.Outcome == linearizability.Unknown && !o.Idle {
				q.blind = append(q.blind, o)
			}
			continue
		}
		q.findings.checkOrigin(q.name, o.Seen, o, enqueues[keyValue{q.name, o.Seen}])
		if first := q.first[o.Seen]; first == nil || o.Call < first.Call {
			q.first[o.Seen] = o
		}
		q.last[o.Seen] = o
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

// checkVisibility reports two dequeues that received one message within the visibility timeout.
func (q *queue) checkVisibility(timeout time.Duration, clocks Clocks) {
	previous := map[string]*Op{} // by message
	for _, o := range q.ops {
		if o.Kind != Dequeue || o.Seen == "" {
			continue
		}
		other := previous[o.Seen]
		previous[o.Seen] = o
		if other == nil {
			continue
		}
		// Either may have been served first, but both were served within this time.
		apart := o.Return - min(o.Call, other.Call)
		if apart+clocks.maxError(o.Return) < timeout {
			q.findings.add(TwoConsumers, q.name, []*Op{o, other}, "%v got %s, and so did %v, at most %.3f s apart, but Visibility is %v",
				o, o.Seen, other, apart.Seconds(), timeout)
		}
	}
}

// An overtaking is a message that was received before an older one was even requested. Both are given by their enqueues.
type overtaking struct{ older, newer *Op }

// overtakings returns the first overtaking of each acknowledged message, in the order in which they happened.
func (q *queue) overtakings() (all []overtaking) {
	var received []*Op // the enqueues whose messages were received, in the order of their calls
	for _, o := range q.ops {
		if o.Kind == Enqueue && q.first[o.Value] != nil {
			received = append(received, o)
		}
	}
	slices.SortStableFunc(received, func(a, b *Op) int { return cmp.Compare(a.Call, b.Call) })
	byReceipt := func(a, b *Op) int { return cmp.Compare(q.first[a.Value].Return, q.first[b.Value].Return) }
	earliest := slices.Clone(received) // at i: the one of received[i:] that was received first
	for i := len(earliest) - 2; i >= 0; i-- {
		earliest[i] = slices.MinFunc(earliest[i:i+2], byReceipt)
	}
	for _, older := range received {
		i := sort.Search(len(received), func(i int) bool { return received[i].Call > older.Return })
		if !older.succeeded() || i == len(received) {
			continue
		}
		if newer := earliest[i]; q.first[newer.Value].Return < q.first[older.Value].Call {
			all = append(all, overtaking{older, newer})
		}
	}
	slices.SortStableFunc(all, func(a, b overtaking) int { return byReceipt(a.newer, b.newer) })
	return all
}

// checkOrder reports the messages that were overtaken. Each dequeue that failed excuses one: it may have held that
// message until the queue offered it again.
func (q *queue) checkOrder() {
	holders := slices.SortedFunc(slices.Values(q.failed), func(a, b *Op) int { return cmp.Compare(a.Call, b.Call) })
	for _, o := range q.overtakings() {
		dequeue := q.first[o.newer.Value]
		if len(holders) > 0 && holders[0].Call <= dequeue.Return {
			holders = holders[1:]
			continue
		}
		q.findings.add(Overtaken, q.name, []*Op{dequeue, o.newer, o.older, q.first[o.older.Value]},
			"%v got %s, while the queue held the older message of %v", dequeue, o.newer.Value, o.older)
	}
}

// stillHidden returns a function that reports whether the message of a dequeue may have been hidden until the end of the
// final read. A queue must offer it again within Settle, but the faults of clocks can extend a visibility timeout.
func stillHidden(run Run, rules QueueRules, end *Op) func(dequeue *Op) bool {
	emptySince := end.Call - run.Settle
	extension := run.Clocks.maxError(end.Return)
	return func(dequeue *Op) bool {
		return rules.Visibility > 0 && emptySince-extension < dequeue.Return && dequeue.Return < emptySince
	}
}

// checkLosses reports the acknowledged messages that no dequeue removed and that cannot be hidden, unless the dequeues
// without a response can account for all of them.
func (q *queue) checkLosses(end *Op, hides func(dequeue *Op) bool) {
	var missing []*Op
	for _, o := range q.ops {
		if o.Kind != Enqueue || !o.succeeded() || o.Return >= end.Call || q.removed[o.Value] != nil {
			continue
		}
		if receipt := q.last[o.Value]; receipt == nil || !hides(receipt) {
			missing = append(missing, o)
		}
	}
	excused := len(q.blind)
	for _, o := range q.failed {
		if o.Outcome == linearizability.Failed && hides(o) { // the others are blind
			excused++
		}
	}
	if len(missing) <= excused {
		return
	}
	empty := fmt.Sprintf("%v found the queue empty for Settle (messages missing: %d, dequeues without a response: %d)",
		end, len(missing), excused)
	for _, o := range missing {
		receipt := q.last[o.Value]
		if receipt == nil {
			q.findings.add(LostMessage, q.name, []*Op{o, end}, "%v was acknowledged and never dequeued, but %s", o, empty)
			continue
		}
		q.findings.add(LostMessage, q.name, []*Op{o, end, receipt},
			"%v was acknowledged, and %v received the message without removing it, but %s; if the queue offers it again later, "+
				"raise System.Settle; if it has become a dead letter, let the adapter receive those too", o, receipt, empty)
	}
}
