package harness

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// This file has what Store, Log, Queue, Lock and Transactions share. Their generic methods do no more than call the user's
// functions, since they are compiled as a part of the user's package, where the race detector sees them.

// typedWorkload is a Workload that generates and checks operations of its own.
type typedWorkload interface {
	Workload
	configurer
	// connect opens a connection to c.At, and returns the function that closes it.
	connect(ctx context.Context, c *Client) (connection, func(), error)
	// begin returns the generator of a run. rng draws what the run emphasizes, so that cases differ in their mix of
	// operations: a bug that many operations reach would otherwise hide the rarer ones in every case.
	begin(r *run, rng *rand.Rand) generator
	check(run checker.Run) checker.Result
}

// connection is a value that the user's Connect has returned.
type connection any

// as converts a connection back to the user's type.
func as[C any](conn connection) C {
	c, _ := conn.(C) // the zero value if Connect has returned a nil interface
	return c
}

// connectWith implements typedWorkload.connect with the user's functions. closeConn may be nil.
func connectWith[C any](ctx context.Context, c *Client, open func(context.Context, *Client) (C, error),
	closeConn func(C) error) (connection, func(), error) {
	conn, err := open(ctx, c)
	return conn, func() {
		if closeConn != nil {
			_ = closeConn(conn) // the operations on the connection have their results already
		}
	}, err
}

// A generator generates the operations of all clients of a run.
type generator interface {
	carrier
	next(s *session) request
	// finish demands that everything works again, after the clients are done.
	finish(f *finalPhase)
	// ping sends a node a request that has no reason to wait, after finish.
	ping(f *finalPhase, node string) linearizability.Op
}

// A request is an operation, and the function that executes it and fills in its response.
type request struct {
	op     linearizability.Op
	detail checker.Detail
	send   func(ctx context.Context, conn connection, o *linearizability.Op, d *checker.Detail) error
}

// opKey identifies an operation before it has an ID. Only the responses of streams can have equal keys.
type opKey struct {
	Client int
	Call   time.Duration
	Kind   linearizability.Kind
}

func keyOf(o linearizability.Op) opKey { return opKey{o.Client, o.Call, o.Kind} }

// opDetail is the detail of an operation, as the run's process sends it to its parent.
type opDetail struct {
	Of     opKey
	Detail checker.Detail
}

// withTypedWorkload returns s with the fields filled in that its Workload implies.
func (s System) withTypedWorkload(w typedWorkload) (System, error) {
	if s.Generate != nil || s.Do != nil || s.Check != nil || s.Anomalies != nil || s.Consistency != Linearizable {
		return s, errors.New("the Workload generates, executes and checks its own operations: " +
			"leave out Generate, Do, Check, Anomalies and Consistency")
	}
	for i, key := range s.Keys {
		if key == "" || slices.Contains(s.Keys[:i], key) {
			return s, fmt.Errorf("field Keys has the key %q: keys must differ, and must not be empty", key)
		}
	}
	if err := w.configure(&s); err != nil {
		return s, fmt.Errorf("field Workload: %w", err)
	}
	s.Generate = func(c *Client) linearizability.Op { return c.session.generate() }
	s.Do = w.Do
	return s, nil
}

// configureOneKey configures a workload that needs only one log, queue or lock, and has no reads for Agree.
func (s *System) configureOneKey() error {
	if len(s.Agree) > 0 {
		return errors.New("a Log, Queue or Lock has no read for Agree: leave out Agree")
	}
	if len(s.Keys) == 0 {
		s.Keys = []string{"x"}
	}
	return nil
}

// outlast sets the default of Duration such that a workload's timeout can expire several times during the faults.
func (s *System) outlast(timeout time.Duration) {
	const (
		expiries = 10
		longest  = 10 * time.Minute // bounds the cost of a case
	)
	if s.Duration == 0 {
		s.Duration = min(max(expiries*timeout, defaultDuration), longest)
	}
}

// A session is the state of one client of a typedWorkload.
type session struct {
	ctx       context.Context // ends when the client is done
	run       *run
	client    *Client
	workload  typedWorkload
	generator generator
	links     []link   // by node
	pending   *request // generated, and not yet executed
	holding   *tenure  // the lock that the client holds, if any
	streaming bool     // the client's streams have been started
	streams   sync.WaitGroup
}

// A link is a client's connection for its operations on one node. close is nil if there is none.
type link struct {
	conn  connection
	close func()
}

func (l *link) drop() {
	if l.close != nil {
		l.close()
	}
	*l = link{}
}

// withSession adds a session to a client's work, if the system has a typedWorkload.
func (r *run) withSession(work func(context.Context, *Client)) func(context.Context, *Client) {
	w, ok := r.system.Workload.(typedWorkload)
	if !ok {
		return work
	}
	if r.generator == nil {
		r.generator = w.begin(r, r.world.Stream("workload"))
		r.load.carrier = r.generator
	}
	return func(ctx context.Context, c *Client) {
		ctx, cancel := context.WithCancel(ctx)
		s := &session{ctx: ctx, run: r, client: c, workload: w, generator: r.generator, links: make([]link, len(c.Nodes))}
		c.session = s
		work(ctx, c)
		cancel()
		s.streams.Wait()
		for i := range s.links {
			s.links[i].drop()
		}
	}
}

// takeLink removes the connection to c.At from the session, which will open another. The caller must drop it.
func (s *session) takeLink() link {
	i := slices.Index(s.client.Nodes, s.client.At)
	taken := s.links[i]
	s.links[i] = link{}
	return taken
}

// holdsLock reports whether the client has yet to release a lock. s may be nil.
func (s *session) holdsLock() bool { return s != nil && s.holding != nil }

func (s *session) generate() linearizability.Op {
	if s.client.Rand().IntN(20) == 0 { // otherwise all clients could stay with one node
		s.client.At = pick(s.client.Rand(), s.client.Nodes...)
	}
	return s.prepare(s.generator.next(s))
}

// prepare makes a request the one that Do executes next, and returns its operation.
func (s *session) prepare(next request) linearizability.Op {
	s.pending = &next
	return next.op
}

// errNoSession is the error of a typedWorkload's Do if something other than the harness calls it.
var errNoSession = fmt.Errorf("%w: this workload works only as the Workload of a System", ErrNotApplied)

// do executes the pending request. s may be nil.
func (s *session) do(ctx context.Context, o *linearizability.Op) error {
	if s == nil || s.pending == nil {
		return errNoSession
	}
	next := s.pending
	s.pending = nil
	defer func() { s.run.addDetail(*o, next.detail) }()
	l := &s.links[slices.Index(s.client.Nodes, s.client.At)]
	if l.close == nil {
		conn, closeConn, err := s.workload.connect(ctx, s.client)
		if err != nil {
			return fmt.Errorf("%w: connect: %w", ErrNotApplied, err)
		}
		*l = link{conn, closeConn}
	}
	err := next.send(ctx, l.conn, o, &next.detail)
	next.detail.Compacted = errors.Is(err, ErrCompacted)
	answered := next.detail.Compacted || errors.Is(err, ErrLocked) || errors.Is(err, errIgnored) || errors.Is(err, ErrAborted)
	if err != nil && !answered && s.holding == nil { // a Grant may need its connection
		l.drop()
	}
	return err
}

func (r *run) addDetail(o linearizability.Op, d checker.Detail) {
	r.result.Details = append(r.result.Details, opDetail{keyOf(o), d})
}

// sleep waits for d, and reports whether ctx is still alive.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// pick returns one of the choices.
func pick[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

// logUniform returns a number between two positive ones, such that each order of magnitude is equally likely.
func logUniform[T ~int | ~int64](rng *rand.Rand, lo, hi T) T {
	return T(float64(lo) * math.Pow(float64(hi)/float64(lo), rng.Float64()))
}
