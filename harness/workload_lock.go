package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// Lock is the [Workload] of a lock or a lease. Its functions adapt the lock's client, whose connections have the type
// C. Connect and Acquire are required. The [System]'s Keys are the names of the locks; by default there is one, x.
//
// A client acquires a lock, holds it for a while, and releases it. Some holders are paused for longer than the lease. No
// other client may acquire the lock between an acquisition and its last successful renewal. Lease and Fenced say what
// the lock promises beyond that. If neither is set, the holder relies on the lock until it calls Release, or calls a
// Renew that fails; a lock that expires cannot keep that promise.
//
// A Renew may find the lock lost after the end of Lease, or after a fault during the grant or within System.Settle before it.
// Without a Lease it always may, but one renewal in the final phase must succeed. A client whose Release has an unknown outcome
// relies on nothing if it gets the same token again.
type Lock[C any] struct {
	// Connect opens a connection to the node c.At. The connection must outlive ctx. After an error other than ErrLocked,
	// the harness closes it and opens another one, but not while the client holds a lock.
	Connect func(ctx context.Context, c *Client) (C, error)
	// Close may be nil.
	Close func(conn C) error

	// Acquire takes a lock. If another client holds it, Acquire waits or returns ErrLocked. The grant must outlive ctx.
	Acquire func(ctx context.Context, conn C, lock string) (Grant, error)

	// Lease, if not 0, is the time for which a holder relies on the lock, from its call of Acquire or of the last
	// successful Renew. Leave a margin: generated faults let a node's clock run up to 10% fast or slow. Without a fault,
	// Renew must not find the lock lost within that time. After the faults, the harness waits five times as long for a lock
	// that was not released. A long Lease raises the default of System.Duration.
	Lease time.Duration
	// Fenced demands that the token of each grant is higher than those of earlier grants, except that a client may get
	// its own again. Without a Lease, a holder then does not rely on the lock: the resource that the lock protects would
	// refuse its old token.
	Fenced bool
}

// ErrLocked means that another client holds a [Lock]. It wraps [ErrNotApplied].
var ErrLocked = fmt.Errorf("%w: the lock is held", ErrNotApplied)

// A Grant is one acquisition of a [Lock].
type Grant struct {
	// Token is the fencing token, if the Lock is Fenced.
	Token int64
	// Renew extends the lease, if there is one, and reports whether the grant still holds the lock. It may be nil.
	Renew func(ctx context.Context) (held bool, err error)
	// Release gives up the grant. It must leave the lock alone if another grant holds it by now. After an error, the
	// harness calls it again, up to five times in all. If it is nil, the lock is left to expire.
	Release func(ctx context.Context) error
}

// Do implements [Workload]. It works only for the operations that the harness generates.
func (l Lock[C]) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	return c.session.do(ctx, o)
}

func (l Lock[C]) configure(s *System) error {
	s.loads.carry(oldLock, 0)
	if l.Connect == nil || l.Acquire == nil {
		return errors.New("a Lock needs Connect and Acquire")
	}
	s.outlast(l.Lease)
	return errors.Join(s.configureOneKey(), notNegative("Lease", l.Lease))
}

func (l Lock[C]) connect(ctx context.Context, c *Client) (connection, func(), error) {
	return connectWith(ctx, c, l.Connect, l.Close)
}

func (l Lock[C]) begin(r *run, rng *rand.Rand) generator {
	acquire := func(ctx context.Context, conn connection, lock string) (Grant, error) {
		return l.Acquire(ctx, as[C](conn), lock)
	}
	g := &lockGenerator{acquire: acquire, lease: l.Lease, fenced: l.Fenced, pauses: pick(rng, 0, 5, 20),
		longestPause: 3 * max(l.Lease, r.system.Timeout)}
	if r.c.Writes > 0 { // a holder that is paused would keep all others from writing
		g.pauses = 0
	}
	return g
}

func (l Lock[C]) check(run checker.Run) checker.Result {
	return checker.Lock(run, checker.LockRules{Lease: l.Lease, Fenced: l.Fenced})
}

// lockGenerator generates the operations of a Lock.
type lockGenerator struct {
	acquire      func(ctx context.Context, conn connection, lock string) (Grant, error)
	lease        time.Duration
	fenced       bool
	pauses       int // percentage of a holder's operations before which it is paused
	longestPause time.Duration
	keeping      keeping
}

// A tenure is the state of a client that holds a lock.
type tenure struct {
	Grant
	lock, node string
	lost       bool // a renewal has failed
	errors     int  // renewals in a row that got no answer
	releases   int  // calls of Release
}

func (g *lockGenerator) next(s *session) request {
	t, rng := s.holding, s.client.Rand()
	if t == nil {
		return g.acquireRequest(s, pick(rng, s.run.load.busy(s.run.system.Keys)...))
	}
	s.client.At = t.node
	if t.lost || t.releases > 0 {
		return releaseRequest(s, t)
	}
	if rng.IntN(100) < g.pauses {
		s.pause(logUniform(rng, g.longestPause/10, g.longestPause))
	}
	if t.Renew != nil && !s.run.draining && rng.IntN(3) > 0 {
		return renewRequest(t)
	}
	return releaseRequest(s, t)
}

// pause pauses the client's whole process, so that goroutines that renew a lease in the background stop too. The pause ends
// with the faults at the latest, so that the lock is free for the final operations.
func (s *session) pause(d time.Duration) {
	world := s.run.world
	if d = min(d, s.run.c.end()-world.Now()); d <= 0 {
		return
	}
	period := checker.Period{From: world.Now(), Until: world.Now() + d}
	s.run.result.Pauses = append(s.run.result.Pauses, checker.Pause{Client: s.client.Number, Period: period})
	node := world.Node(s.client.Name)
	world.After(0, func() { world.After(d, node.Pause()) }) // a process cannot pause itself
	sleep(s.ctx, d)
}

func (g *lockGenerator) acquireRequest(s *session, lock string) request {
	return request{
		op: linearizability.Op{Kind: checker.Acquire, Key: lock},
		send: func(ctx context.Context, conn connection, o *linearizability.Op, d *checker.Detail) error {
			grant, err := g.acquire(ctx, conn, lock)
			if err != nil {
				return err
			}
			s.holding = &tenure{Grant: grant, lock: lock, node: o.ServedBy}
			g.noteGrant(s, lock)
			if d.Position = grant.Token; g.fenced {
				o.Seen = fmt.Sprintf("token %d", grant.Token)
			}
			return nil
		},
	}
}

func renewRequest(t *tenure) request {
	return request{
		op: linearizability.Op{Kind: checker.Renew, Key: t.lock},
		send: func(ctx context.Context, _ connection, o *linearizability.Op, _ *checker.Detail) error {
			held, err := t.Renew(ctx)
			o.Done = held && err == nil
			t.lost = !o.Done
			t.errors++
			if err == nil {
				t.errors = 0
			}
			if !held && err == nil {
				o.Seen = "the lock is lost"
			}
			return err
		},
	}
}

func releaseRequest(s *session, t *tenure) request {
	return request{
		op: linearizability.Op{Kind: checker.Release, Key: t.lock},
		send: func(ctx context.Context, _ connection, _ *linearizability.Op, _ *checker.Detail) (err error) {
			if t.Release != nil {
				err = t.Release(ctx)
			}
			if t.releases++; err == nil || t.releases == finalOperations {
				s.holding = nil
			}
			return err
		},
	}
}

// finish acquires, renews and releases each lock.
func (g *lockGenerator) finish(f *finalPhase) {
	for _, lock := range f.run.system.Keys {
		acquire := f.sending(func() request { return g.acquireRequest(f.session, lock) })
		if _, acquired := f.demand(checker.Acquire, lock, acquire); !acquired {
			continue
		}
		// holding returns a probe that uses the client's grant, after getting a new one if that is gone.
		holding := func(use func(t *tenure) (linearizability.Op, bool)) probe {
			return func(node string) (linearizability.Op, bool) {
				if f.holding == nil {
					if o, acquired := acquire(node); !acquired {
						return o, false
					}
				}
				return use(f.holding)
			}
		}
		f.demand(checker.Renew, lock, holding(f.renew))
		f.demand(checker.Release, lock, holding(f.release))
	}
}

func (g *lockGenerator) ping(f *finalPhase, node string) linearizability.Op {
	o := f.perform(node, g.acquireRequest(f.session, f.run.system.Keys[0]))
	if f.holdsLock() {
		f.release(f.holding)
	}
	return o
}

// renew renews a grant, and reports whether it still holds the lock. If not, it releases the grant.
func (f *finalPhase) renew(t *tenure) (linearizability.Op, bool) {
	if t.Renew == nil {
		return linearizability.Op{}, true
	}
	o := f.perform(t.node, renewRequest(t))
	if !o.Done {
		f.release(t) // the next attempt shows whether the lock is free
	}
	return o, o.Done
}

// release releases a grant, with as many calls as any client makes, and reports whether one succeeded.
func (f *finalPhase) release(t *tenure) (o linearizability.Op, released bool) {
	for f.holding != nil {
		o = f.perform(t.node, releaseRequest(f.session, t))
	}
	return o, o.Outcome == linearizability.OK
}
