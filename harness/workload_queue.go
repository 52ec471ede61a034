package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// Queue is the [Workload] of a queue that gives each message to one of its consumers. Its functions adapt the queue's
// client, whose connections have the type C. Connect, Enqueue, and either Dequeue or Receive are required.
//
// The [System]'s Keys are the names of the queues; by default there is one, x. In the end a client dequeues until each
// queue has been empty for System.Settle, so a message that was not acknowledged must be offered again within that time.
type Queue[C any] struct {
	// Connect opens a connection to the node c.At. The connection must outlive ctx. After an error, the harness closes
	// it and opens another one.
	Connect func(ctx context.Context, c *Client) (C, error)
	// Close may be nil.
	Close func(conn C) error

	// Enqueue adds a message. After an error it is unknown whether the message was added, unless the error wraps
	// ErrNotApplied.
	Enqueue func(ctx context.Context, conn C, queue, value string) error
	// Dequeue receives a message and removes it, for example by an acknowledgment. It returns "" if the queue has none.
	// If the removal fails, Dequeue returns the value with the error. An error without a value excuses the loss of any one
	// message, unless it wraps ErrNotApplied. Dequeue may also wait for a message until ctx ends.
	Dequeue func(ctx context.Context, conn C, queue string) (value string, err error)
	// Receive is the alternative to Dequeue for a queue that keeps a message until it is acknowledged. It returns a
	// message, or "", and the function that acknowledges it. Consumers then abandon some messages: they do not call
	// acknowledge, and may close their connection. With [SlowConsumers] they also call it much later, and leave its connection
	// unused until then. It may then fail or do nothing, but must not remove another message.
	Receive func(ctx context.Context, conn C, queue string) (value string, acknowledge func(context.Context) error, err error)

	// Visibility, if not 0, is the time from a call of Receive in which the queue gives its message to no other consumer,
	// even if the connection is closed or a node restarts. The check allows for the faults of the nodes' clocks. A long
	// Visibility raises the defaults of System.Duration and System.Settle.
	Visibility time.Duration
	// Duplicates allows a message to be dequeued successfully more than once.
	Duplicates bool
	// FIFO demands that messages are first received in the order in which they were enqueued. Each dequeue that fails
	// without a value excuses one older message, which it may have held.
	FIFO bool
	// MaxValueSize is the size in bytes up to which a third of the cases pad their values; 0: only LargeValues pads them.
	MaxValueSize int
}

// Do implements [Workload]. It works only for the operations that the harness generates.
func (q Queue[C]) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	return c.session.do(ctx, o)
}

func (q Queue[C]) configure(s *System) error {
	s.loads.carry(oldMessages, cmp.Or(q.MaxValueSize, maxValueSize))
	s.loads.acknowledges = q.Receive != nil
	switch {
	case q.Connect == nil || q.Enqueue == nil || q.Dequeue == nil && q.Receive == nil:
		return errors.New("a Queue needs Connect, Enqueue and Dequeue, or Receive in place of Dequeue")
	case q.Dequeue != nil && q.Receive != nil:
		return errors.New("a Queue has both Dequeue and Receive: leave out one")
	case q.Visibility != 0 && q.Receive == nil:
		return errors.New("a Queue with a Visibility needs Receive in place of Dequeue")
	}
	s.outlast(q.Visibility)
	s.Settle = cmp.Or(s.Settle, max(defaultSettle, 2*q.Visibility)) // abandoned messages must come back within it
	return errors.Join(s.configureOneKey(), notNegative("Visibility", q.Visibility),
		inRange("MaxValueSize", q.MaxValueSize, 0, maxValueSize))
}

func (q Queue[C]) connect(ctx context.Context, c *Client) (connection, func(), error) {
	return connectWith(ctx, c, q.Connect, q.Close)
}

func (q Queue[C]) begin(r *run, rng *rand.Rand) generator {
	g := &queueGenerator{run: r, queue: q, names: r.system.Keys, values: newValues(rng, q.MaxValueSize),
		enqueues: pick(rng, 40, 50, 70), acknowledges: q.Receive != nil}
	if g.acknowledges {
		g.abandons = pick(rng, 0, 5, 5, mostAbandons)
	}
	if r.c.SlowConsumers { // a late acknowledgment does harm only if it meets a message that nobody else removes
		g.abandons = mostAbandons
	}
	return g
}

func (q Queue[C]) check(run checker.Run) checker.Result {
	return checker.Queue(run, checker.QueueRules{Duplicates: q.Duplicates, FIFO: q.FIFO, Visibility: q.Visibility})
}

// queueClient is a Queue without its type parameter.
type queueClient interface {
	enqueue(ctx context.Context, conn connection, queue, value string) error
	dequeue(ctx context.Context, conn connection, queue string) (string, error)
	receive(ctx context.Context, conn connection, queue string) (string, func(context.Context) error, error)
}

func (q Queue[C]) enqueue(ctx context.Context, conn connection, queue, value string) error {
	return q.Enqueue(ctx, as[C](conn), queue, value)
}

func (q Queue[C]) dequeue(ctx context.Context, conn connection, queue string) (string, error) {
	return q.Dequeue(ctx, as[C](conn), queue)
}

func (q Queue[C]) receive(ctx context.Context, conn connection, queue string) (string, func(context.Context) error, error) {
	return q.Receive(ctx, as[C](conn), queue)
}

// queueGenerator generates the operations of a Queue.
type queueGenerator struct {
	run          *run
	queue        queueClient
	names        []string
	values       values
	enqueues     int  // percentage of the operations; above 50, the queues grow
	acknowledges bool // the queue has Receive
	abandons     int  // percentage of the dequeues that do not acknowledge their message
	backlog      backlog
	kept         []*keptMessage // by slow consumers
}

// mostAbandons is the highest value of queueGenerator.abandons.
const mostAbandons = 30

// The ways in which a consumer abandons a message. Some queues offer it again after a timeout, and others when the
// connection is closed.
var (
	errIgnored      = fmt.Errorf("%w: the consumer does not acknowledge", ErrNotApplied)
	errDisconnected = fmt.Errorf("%w: the consumer disconnects and does not acknowledge", ErrNotApplied)
)

func (g *queueGenerator) next(s *session) request {
	g.acknowledgeLate(s)
	rng := s.client.Rand()
	queue := pick(rng, g.names...)
	switch {
	case rng.IntN(100) < g.enqueues:
		return g.enqueueRequest(s.client, queue)
	case g.abandons > 0 && !g.run.draining && rng.IntN(100) < g.abandons:
		if g.mayKeep(s) && rng.IntN(2) == 0 {
			return g.keepRequest(s, queue)
		}
		return g.dequeueRequest(queue, pick(rng, errIgnored, errDisconnected))
	}
	return g.dequeueRequest(queue, nil)
}

func (g *queueGenerator) enqueueRequest(c *Client, queue string) request {
	return request{
		op: linearizability.Op{Kind: checker.Enqueue, Key: queue, Value: g.values.name(c, "")},
		send: func(ctx context.Context, conn connection, o *linearizability.Op, _ *checker.Detail) error {
			err := g.queue.enqueue(ctx, conn, queue, padded(o.Value))
			if queue == g.names[0] {
				g.backlog.noteEnqueue(err)
			}
			return err
		},
	}
}

// An acknowledgment is the function that Queue.Receive returns with a message.
type acknowledgment = func(context.Context) error

// A consumer handles a message that it has received, and returns the error of the dequeue.
type consumer func(ctx context.Context, value string, acknowledge acknowledgment) error

// dequeueRequest returns a dequeue. If abandon is not nil, the dequeue fails with it instead of acknowledging a message.
func (g *queueGenerator) dequeueRequest(queue string, abandon error) request {
	return g.consumeRequest(queue, func(ctx context.Context, value string, acknowledge acknowledgment) error {
		if abandon != nil {
			return fmt.Errorf("%w %s", abandon, nameOf(value))
		}
		return acknowledge(ctx)
	})
}

// consumeRequest returns a dequeue that passes its message to consume, if the queue has Receive.
func (g *queueGenerator) consumeRequest(queue string, consume consumer) request {
	return request{
		op: linearizability.Op{Kind: checker.Dequeue, Key: queue},
		send: func(ctx context.Context, conn connection, o *linearizability.Op, _ *checker.Detail) error {
			if queue == g.names[0] {
				g.backlog.noteDequeue()
			}
			value, err := g.take(ctx, conn, queue, consume)
			o.Seen, o.Found = nameOf(value), value != ""
			return err
		},
	}
}

// take receives a message and has it consumed, with the result of Queue.Dequeue.
func (g *queueGenerator) take(ctx context.Context, conn connection, queue string, consume consumer) (string, error) {
	if !g.acknowledges {
		return g.queue.dequeue(ctx, conn, queue)
	}
	value, acknowledge, err := g.queue.receive(ctx, conn, queue)
	switch {
	case err != nil: // only an acknowledgment removes a message
		return "", fmt.Errorf("%w: %w", ErrNotApplied, err)
	case value == "":
		return "", nil
	case acknowledge == nil:
		g.run.result.Broken = "the Queue's Receive returned a message without a function that acknowledges it: " +
			"return one, or set Dequeue instead"
		return value, nil
	}
	g.noteReceipt(nameOf(value))
	return value, consume(ctx, value, acknowledge)
}
