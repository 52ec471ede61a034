package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// Log is the [Workload] of an ordered log that all consumers read, such as a stream of NATS JetStream or a partition of
// Kafka. Its functions adapt the log's client, whose connections have the type C. Connect, Append and Subscribe are required.
//
// The [System]'s Keys are the names of the logs; by default there is one, x. A log is empty at first. Each message has an
// offset, which is not negative and is higher than those before it. Offsets need not be consecutive.
type Log[C any] struct {
	// Connect opens a connection to the node c.At. The connection must outlive ctx. After an error, the harness closes
	// it and opens another one. In a pipeline, Append and Subscribe may each go to a node of their own. The check stays
	// valid, but its findings still name c.At.
	Connect func(ctx context.Context, c *Client) (C, error)
	// Close may be nil.
	Close func(conn C) error

	// Append adds a message, and returns its offset when the log has acknowledged it, or -1 if the log does not report
	// the offset. After an error it is unknown whether the message was added, unless the error wraps ErrNotApplied.
	Append func(ctx context.Context, conn C, log, value string) (offset int64, err error)
	// Subscribe passes each message whose offset is at least from to deliver, one at a time, until the subscription
	// fails or ctx ends. deliver may block. Subscriptions have connections of their own, on which they overlap.
	Subscribe func(ctx context.Context, conn C, log string, from int64, deliver func(Message)) error

	// Duplicates allows a message to be stored at several offsets, and a subscription to deliver an offset again.
	Duplicates bool
	// Retention, if not zero, allows the log to discard its oldest messages when they reach a limit. A subscription that
	// needs one of them continues with the oldest that is left, or returns ErrCompacted.
	Retention Retention
	// DropsOldMessages stands for a Retention whose limits are not known. The log must then keep a message only for 1 s, or
	// until it is not among the last 5 messages or 256 bytes of all logs together.
	DropsOldMessages bool
	// MaxValueSize is the size in bytes up to which a third of the cases pad their values; 0: only LargeValues pads them.
	MaxValueSize int
}

// Retention has the limits of each log of a [Log]. The log may drop a message as soon as that reaches one of them, and
// may keep it longer. A field that is 0 means that the log has no such limit.
//
// State what the log keeps at least: leave a margin if it drops whole segments, or counts headers or entries of its own.
type Retention struct {
	// Age is the time from the call of Append. The check allows for the faults of the nodes' clocks.
	Age time.Duration
	// Messages is the number of the newest messages that the log keeps.
	Messages int
	// Bytes is the total size of the values of the newest messages that the log keeps.
	Bytes int
}

func (r Retention) validate() error {
	return errors.Join(
		notNegative("Retention.Age", r.Age),
		inRange("Retention.Messages", r.Messages, 0, math.MaxInt),
		inRange("Retention.Bytes", r.Bytes, 0, math.MaxInt))
}

// A Message is an entry of a [Log].
type Message struct {
	Offset int64
	Value  string
}

// Do implements [Workload]. It works only for the operations that the harness generates.
func (l Log[C]) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	return c.session.do(ctx, o)
}

func (l Log[C]) configure(s *System) error {
	if l.Connect == nil || l.Append == nil || l.Subscribe == nil {
		return errors.New("a Log needs Connect, Append and Subscribe")
	}
	s.loads.carry(noOldData, cmp.Or(l.MaxValueSize, maxValueSize))
	return errors.Join(s.configureOneKey(), l.Retention.validate(), inRange("MaxValueSize", l.MaxValueSize, 0, maxValueSize))
}

func (l Log[C]) connect(ctx context.Context, c *Client) (connection, func(), error) {
	return connectWith(ctx, c, l.Connect, l.Close)
}

func (l Log[C]) begin(r *run, rng *rand.Rand) generator {
	g := newLogGenerator(r, rng, l, l.MaxValueSize)
	g.dropsOld = l.dropsOld()
	return g
}

func (l Log[C]) check(run checker.Run) checker.Result {
	return checker.Log(run, checker.LogRules{
		Duplicates: l.Duplicates,
		DropsOld:   l.dropsOld(),
		Retention:  checker.Retention(l.Retention),
		Size:       paddedSize,
	})
}

// dropsOld reports whether the log may discard old messages.
func (l Log[C]) dropsOld() bool { return l.DropsOldMessages || l.Retention != Retention{} }

// paddedSize returns the size of the value that has a name.
func paddedSize(name string) int { return len(padded(name)) }

// logClient is a Log without its type parameter.
type logClient interface {
	append(ctx context.Context, conn connection, log, value string) (int64, error)
	subscribe(ctx context.Context, conn connection, log string, from int64, deliver func(Message)) error
}

func (l Log[C]) append(ctx context.Context, conn connection, log, value string) (int64, error) {
	return l.Append(ctx, as[C](conn), log, value)
}

func (l Log[C]) subscribe(ctx context.Context, conn connection, log string, from int64, deliver func(Message)) error {
	return l.Subscribe(ctx, as[C](conn), log, from, deliver)
}

// logGenerator generates the operations of a Log.
type logGenerator struct {
	log      logClient
	names    []string
	latest   []int64 // by log: the highest offset that a client knows
	values   values
	streams  streamPlan
	dropsOld bool
}

func newLogGenerator(r *run, rng *rand.Rand, log logClient, maxSize int) *logGenerator {
	names := r.system.Keys
	g := &logGenerator{log: log, names: names, latest: make([]int64, len(names)), values: newValues(rng, maxSize)}
	g.streams = newStreamPlan(rng, g)
	return g
}

func (g *logGenerator) next(s *session) request {
	s.startStreams(g.streams)
	return g.appendRequest(s.client, pick(s.client.Rand(), g.names...))
}

func (g *logGenerator) appendRequest(c *Client, log string) request {
	return request{
		op: linearizability.Op{Kind: checker.Append, Key: log, Value: g.values.name(c, "")},
		send: func(ctx context.Context, conn connection, o *linearizability.Op, d *checker.Detail) (err error) {
			d.Position, err = g.log.append(ctx, conn, log, padded(o.Value))
			if err == nil && d.Position >= 0 {
				o.Seen = fmt.Sprintf("offset %d", d.Position)
				g.observe(log, d.Position)
			}
			return err
		},
	}
}

func (g *logGenerator) observe(log string, offset int64) {
	latest := &g.latest[slices.Index(g.names, log)]
	*latest = max(*latest, offset)
}

// newStream prefers recent offsets, since a subscription from the start of a long log is expensive.
func (g *logGenerator) newStream(rng *rand.Rand) checker.Stream {
	i := rng.IntN(len(g.names))
	latest := g.latest[i]
	return checker.Stream{Key: g.names[i], From: max(0, latest+1-logUniform(rng, 1, 2*latest+2))}
}

func (g *logGenerator) describeStream(s checker.Stream) (linearizability.Kind, string) {
	return checker.Subscribe, fmt.Sprintf("%s from offset %d", s.Key, s.From)
}

func (g *logGenerator) stream(ctx context.Context, conn connection, s checker.Stream, deliver func([]checker.Item, int64)) error {
	return g.log.subscribe(ctx, conn, s.Key, s.From, func(m Message) {
		g.observe(s.Key, m.Offset)
		deliver([]checker.Item{{Position: m.Offset, Key: s.Key, Value: nameOf(m.Value)}}, 0)
	})
}

// finish reads each log from its start, on each node.
func (g *logGenerator) finish(f *finalPhase) {
	for i, log := range g.names {
		add := func() request { return g.appendRequest(f.client, log) }
		read := finalRead{
			finalPhase: f, source: g, stream: checker.Stream{Key: log},
			latest: func() int64 { return g.latest[i] }, mark: add, live: []func() request{add, add},
		}
		read.read()
		if g.dropsOld { // a second read shows which messages the log still had during the first
			read.read()
		}
	}
}

func (g *logGenerator) ping(f *finalPhase, node string) linearizability.Op {
	return f.perform(node, g.appendRequest(f.client, g.names[0]))
}
