package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// A source opens the streams of a workload: watches, or subscriptions.
type source interface {
	// newStream chooses the key and the start of a stream.
	newStream(rng *rand.Rand) checker.Stream
	// describeStream returns the kind and the key of the stream's operations in the history.
	describeStream(checker.Stream) (linearizability.Kind, string)
	// stream passes the responses of a stream to deliver, until the stream fails or ctx ends.
	stream(ctx context.Context, conn connection, s checker.Stream, deliver func(items []checker.Item, progress int64)) error
}

// streamPlan says how the clients of a run use streams.
type streamPlan struct {
	source    source
	perClient int
	slow      bool                                    // some streams are read slowly
	poke      func(context.Context, connection) error // if not nil, is called now and then on the streams' connection
}

func newStreamPlan(rng *rand.Rand, from source) streamPlan {
	return streamPlan{source: from, perClient: pick(rng, 1, 2, 2, 4, 8), slow: rng.IntN(3) == 0}
}

// A follower reads one stream after the other. The streams of a client's followers share a connection.
type follower struct {
	rng   *rand.Rand
	brief bool // its streams are short, so that it often catches up; otherwise they last as long as the connection
	slow  bool
	next  *checker.Stream // resumes the last stream; nil: the next one is new
}

// startStreams starts the client's streams, unless they run already.
func (s *session) startStreams(plan streamPlan) {
	if s.streaming {
		return
	}
	s.streaming = true
	if s.run.load.isBulky() { // each stream delivers it all again, so one lasting and one brief stream must do
		if s.client.Number > 1 {
			return
		}
		plan.perClient = 2
	}
	followers := make([]*follower, plan.perClient)
	for i := range followers {
		rng := s.run.world.Stream(fmt.Sprintf("follower %d of %s", i, s.client.Name))
		followers[i] = &follower{rng: rng, brief: (i+s.client.Number)%2 == 0, slow: plan.slow && rng.IntN(2) == 0}
	}
	c := *s.client // Connect gets a client of its own, since the streams choose their node themselves
	c.Draws = s.run.world.Stream("streams of " + c.Name)
	s.streams.Go(func() {
		for sleep(s.ctx, s.run.load.every()) {
			c.At = pick(c.Rand(), c.Nodes...)
			s.streamFromNode(&c, plan, followers)
		}
	})
}

// streamFromNode runs the followers on one connection, until a stream fails or a random time has passed. That time is
// long enough for streams to stay open across most faults.
func (s *session) streamFromNode(c *Client, plan streamPlan, followers []*follower) {
	conn, closeConn, err := s.connectForStreams(c)
	if err != nil {
		return // the operations of the client report it
	}
	defer closeConn()
	every, phase := s.run.load.every(), s.run.system.Duration
	ctx, cancel := context.WithTimeout(s.ctx, phase/4+time.Duration(c.Rand().Float64()*float64(phase)))
	defer cancel()
	var wg sync.WaitGroup
	for _, f := range followers {
		wg.Go(func() {
			defer cancel()
			s.follow(ctx, reader{s, plan.source, conn, c.At}, f)
		})
	}
	for plan.poke != nil && sleep(ctx, logUniform(c.Rand(), every, 20*every)) {
		pokeCtx, cancelPoke := context.WithTimeout(ctx, s.run.system.Timeout)
		_ = plan.poke(pokeCtx, conn) // the streams notice a broken connection
		cancelPoke()
	}
	wg.Wait()
}

func (s *session) connectForStreams(c *Client) (connection, func(), error) {
	ctx, cancel := context.WithTimeout(s.ctx, s.run.system.Timeout)
	defer cancel()
	return s.workload.connect(ctx, c)
}

// follow reads streams until one fails for another reason than a compaction, or ctx ends.
func (s *session) follow(ctx context.Context, r reader, f *follower) {
	every := s.run.load.every()
	for sleep(ctx, logUniform(f.rng, every, 5*every)) {
		stream := r.source.newStream(f.rng)
		if f.next != nil {
			stream = *f.next
		}
		lifetime := 2 * s.run.system.Duration // longer than the connection
		if f.brief {
			lifetime = logUniform(f.rng, 2*every, 50*every)
		}
		streamCtx, cancel := context.WithTimeout(ctx, lifetime)
		resume, err := r.read(streamCtx, s.run.newStream(stream), func(*checker.Detail) {
			if f.slow {
				sleep(streamCtx, logUniform(f.rng, every, 10*every))
			}
		})
		cancel()
		f.next = &resume
		switch {
		case errors.Is(err, ErrCompacted):
			f.next = nil
		case err != nil:
			return
		case f.rng.IntN(4) > 0:
			f.next = nil
		}
	}
}

// A reader reads streams from one connection, and adds their responses to the history.
type reader struct {
	session *session
	source  source
	conn    connection
	node    string
}

// newStream returns a stream that is opened now, with a number of its own.
func (r *run) newStream(s checker.Stream) checker.Stream {
	r.streams++
	s.Number = r.streams
	s.Opened = r.world.Now()
	return s
}

// read reads a new stream until it fails or ctx ends; only the former is an error. It calls received after each response,
// and returns the stream that would resume this one.
func (r reader) read(ctx context.Context, stream checker.Stream, received func(*checker.Detail)) (checker.Stream, error) {
	run := r.session.run
	kind, key := r.source.describeStream(stream)
	run.record(r.session.client.Name, r.node, string(kind), key)
	resume, ended := stream, false
	err := r.source.stream(ctx, r.conn, stream, func(items []checker.Item, progress int64) {
		if ended || ctx.Err() != nil || len(items) == 0 && progress <= 0 {
			return
		}
		reached := progress
		for _, item := range items {
			reached = max(reached, item.Position)
		}
		resume.From, resume.Now = max(resume.From, reached+1), false
		received(r.record(checker.Delivery{Stream: stream, Items: items, Progress: progress}, nil))
	})
	ended = true
	if ctx.Err() != nil {
		return resume, nil
	}
	if err == nil {
		err = errors.New("the stream ended")
	}
	r.record(checker.Delivery{Stream: stream}, err)
	return resume, err
}

// record adds a response of a stream to the history, as an operation that takes no time. The result is valid until the
// next operation is added.
func (r reader) record(d checker.Delivery, err error) *checker.Detail {
	run, client := r.session.run, r.session.client
	o := linearizability.Op{Client: client.Number, ServedBy: r.node, Call: run.world.Now(), Outcome: linearizability.OK,
		Seen: describeDelivery(d)}
	o.Return = o.Call
	o.Kind, o.Key = r.source.describeStream(d.Stream)
	if err != nil {
		o.Outcome, o.Error = linearizability.Failed, err.Error()
	}
	run.record(client.Name, r.node, string(o.Kind), o.Key, "returns", string(o.Outcome), o.Seen, o.Error)
	run.appendHistory(o)
	run.addDetail(o, checker.Detail{Delivery: &d, Compacted: errors.Is(err, ErrCompacted)})
	return &run.result.Details[len(run.result.Details)-1].Detail
}

// describeDelivery lists the first and the last items of a response, and its progress.
func describeDelivery(d checker.Delivery) string {
	const atEachEnd = 4
	var parts []string
	for i, item := range d.Items {
		switch {
		case i < atEachEnd || i >= len(d.Items)-atEachEnd:
			parts = append(parts, item.String())
		case i == atEachEnd:
			parts = append(parts, fmt.Sprintf("%d more", len(d.Items)-2*atEachEnd))
		}
	}
	if d.Progress > 0 {
		parts = append(parts, fmt.Sprintf("progress to %d", d.Progress))
	}
	return strings.Join(parts, ", ")
}
