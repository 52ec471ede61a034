package harness

import (
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// finish demands a dequeue from each queue, drains it, and demands an enqueue.
func (g *queueGenerator) finish(f *finalPhase) {
	for _, queue := range g.names {
		enqueue := func() request { return g.enqueueRequest(f.client, queue) }
		dequeue := func() request { return g.dequeueRequest(queue, nil) }
		_, responds := f.demand(checker.Dequeue, queue, func(node string) (linearizability.Op, bool) {
			// A dequeue that waits needs a message, and so may one that has timed out, if the node has not noticed that.
			// The enqueues may fail, since the queue may be full.
			f.perform(node, enqueue())
			f.perform(node, enqueue())
			return f.sending(dequeue)(node)
		})
		if responds {
			d := drain{finalPhase: f, queue: queue, dequeue: dequeue, received: map[string]bool{}, failures: failures{}}
			d.read()
		}
		f.demand(checker.Enqueue, queue, f.sending(enqueue))
	}
}

func (g *queueGenerator) ping(f *finalPhase, node string) linearizability.Op {
	return f.perform(node, g.enqueueRequest(f.client, g.names[0]))
}

// A drain is the final read of a queue. It asks each node in each round, since each may hold messages of its own.
type drain struct {
	*finalPhase
	queue   string
	dequeue func() request

	received     map[string]bool
	since, until time.Duration // the time of the last new message, and the deadline for the next
	emptyRounds  int           // since the last message
	lastEmpty    int           // the index in observations.Details of the last dequeue that found the queue empty
	failures     failures
}

// read dequeues until the queue has been empty for Settle.
func (d *drain) read() {
	run := d.run
	d.since, d.until = d.now(), d.deadline()
	for setbacks := 0; ; {
		start := d.now()
		switch {
		case d.round():
			d.emptyRounds++
		case d.now() >= d.until:
			setbacks++
		}
		switch {
		case d.emptyRounds == finalOperations:
			run.result.Details[d.lastEmpty].Detail.Complete = true
			return
		case setbacks == finalAttempts:
			d.giveUp(linearizability.AnomalyKind(KindFinalReadFails),
				"queue "+d.queue+" has neither delivered a new message nor stayed empty", d.since, d.failures)
			return
		}
		time.Sleep(start + run.system.Settle/(finalOperations-1) - d.now())
	}
}

// round takes the messages of each node. It reports whether a node found the queue empty, and none had a message.
func (d *drain) round() (empty bool) {
	run := d.run
	hadMessage := false
	for _, node := range d.client.Nodes {
		o := d.perform(node, d.dequeue())
		for ; o.Found; o = d.perform(node, d.dequeue()) {
			hadMessage = true
			d.emptyRounds = 0
			d.failures[node] = o
			if !d.noteMessage(o.Seen) {
				break
			}
		}
		// A dequeue may wait for a message until its context ends, or nearly as long.
		waited := o.Return-o.Call >= run.system.Timeout/2
		switch {
		case o.Found:
		case o.Outcome == linearizability.OK || waited:
			empty = true
			d.lastEmpty = len(run.result.Details) - 1
			run.result.Details[d.lastEmpty].Detail.Idle = d.emptyRounds > 0
		default:
			d.failures[node] = o
		}
	}
	return empty && !hadMessage
}

// noteMessage extends the deadline if a message is new, and reports whether there is time for another one.
func (d *drain) noteMessage(value string) bool {
	if d.received[value] || len(d.received) >= d.maxSteps {
		return d.now() < d.until
	}
	d.received[value] = true
	d.since, d.until = d.now(), d.now()+d.timeout
	return true
}
