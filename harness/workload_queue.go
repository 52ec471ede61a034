package harness

import (
	"context"
	"errors"
	"math/rand/v2"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// Queue is the [Workload] of a queue that gives each message to one of its consumers. Its functions adapt the queue's
// client, whose connections have the type C. All but Close are required.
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
	// message, unless it wraps ErrNotApplied.
	Dequeue func(ctx context.Context, conn C, queue string) (value string, err error)

	// Duplicates allows a message to be dequeued successfully more than once.
	Duplicates bool
	// FIFO demands that messages are first received in the order in which they were enqueued.
	FIFO bool
	// MaxValueSize is the size in bytes up to which some cases pad their values; 0: values have about 15 bytes.
	MaxValueSize int
}

// Do implements [Workload]. It works only for the operations that the harness generates.
func (q Queue[C]) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	return c.session.do(ctx, o)
}

func (q Queue[C]) configure(s *System) error {
	if q.Connect == nil || q.Enqueue == nil || q.Dequeue == nil {
		return errors.New("a Queue needs Connect, Enqueue and Dequeue")
	}
	return errors.Join(s.configureOneKey(), inRange("MaxValueSize", q.MaxValueSize, 0, maxValueSize))
}

func (q Queue[C]) connect(ctx context.Context, c *Client) (connection, func(), error) {
	return connectWith(ctx, c, q.Connect, q.Close)
}

func (q Queue[C]) begin(r *run, rng *rand.Rand) generator {
	return &queueGenerator{queue: q, names: r.system.Keys, values: newValues(rng, q.MaxValueSize),
		enqueues: pick(rng, 40, 50, 70)}
}

func (q Queue[C]) check(history []checker.Op) checker.Result {
	return checker.Queue(history, checker.QueueRules{Duplicates: q.Duplicates, FIFO: q.FIFO})
}

// queueClient is a Queue without its type parameter.
type queueClient interface {
	enqueue(ctx context.Context, conn connection, queue, value string) error
	dequeue(ctx context.Context, conn connection, queue string) (string, error)
}

func (q Queue[C]) enqueue(ctx context.Context, conn connection, queue, value string) error {
	return q.Enqueue(ctx, as[C](conn), queue, value)
}

func (q Queue[C]) dequeue(ctx context.Context, conn connection, queue string) (string, error) {
	return q.Dequeue(ctx, as[C](conn), queue)
}

// queueGenerator generates the operations of a Queue.
type queueGenerator struct {
	queue    queueClient
	names    []string
	values   values
	enqueues int // percentage of the operations; above 50, the queues grow
}

func (g *queueGenerator) next(s *session) request {
	rng := s.client.Rand()
	queue := pick(rng, g.names...)
	if rng.IntN(100) >= g.enqueues {
		return g.dequeueRequest(queue, false)
	}
	return request{
		op: linearizability.Op{Kind: checker.Enqueue, Key: queue, Value: g.values.name(s.client, "")},
		send: func(ctx context.Context, conn connection, o *linearizability.Op, _ *checker.Detail) error {
			return g.queue.enqueue(ctx, conn, queue, padded(o.Value))
		},
	}
}

// dequeueRequest returns a dequeue. If last is set, an empty response completes the final read.
func (g *queueGenerator) dequeueRequest(queue string, last bool) request {
	return request{
		op: linearizability.Op{Kind: checker.Dequeue, Key: queue},
		send: func(ctx context.Context, conn connection, o *linearizability.Op, d *checker.Detail) error {
			value, err := g.queue.dequeue(ctx, conn, queue)
			o.Seen, o.Found = nameOf(value), value != ""
			d.Complete = last && err == nil && !o.Found
			return err
		},
	}
}

// finalRead drains each queue. It takes the nodes in turn, since each may hold messages of its own.
func (g *queueGenerator) finalRead(s *session) {
	nodes, system := s.client.Nodes, s.run.system
	for _, queue := range g.names {
		// The queue counts as empty after so many responses without a message, which take at least Settle.
		enough := finalOperations * len(nodes)
		pause := system.Settle / (finalOperations - 1)
		// The limit ends the read if a queue keeps failing, or repeats its messages forever.
		limit := 2*len(s.run.result.History) + 10*enough
		node := 0
		for empty := 0; empty < enough && limit > 0 && sleep(s.ctx, system.Every/10+1); limit-- {
			s.client.At = nodes[node]
			o := s.perform(g.dequeueRequest(queue, empty == enough-1))
			if o.Found {
				empty = 0
				continue
			}
			if o.Outcome == linearizability.OK {
				empty++
			}
			if node = (node + 1) % len(nodes); node == 0 {
				sleep(s.ctx, pause)
			}
		}
	}
}
