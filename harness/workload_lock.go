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
type Lock[C any] struct {
	// Connect opens a connection to the node c.At. The connection must outlive ctx. After an error other than ErrLocked,
	// the harness closes it and opens another one, but not while the client holds a lock.
	Connect func(ctx context.Context, c *Client) (C, error)
	// Close may be nil.
	Close func(conn C) error

	// Acquire takes a lock. If another client holds it, Acquire waits or returns ErrLocked. The grant must outlive ctx.
	Acquire func(ctx context.Context, conn C, lock string) (Grant, error)

	// Lease, if not 0, is the time for which a holder relies on the lock, from its call of Acquire or of the last
	// successful Renew. Leave a margin for the drift of the nodes' clocks.
	Lease time.Duration
	// Fenced demands that the token of each grant is higher than those of earlier grants. Without a Lease, a holder then
	// does not rely on the lock: the resource that the lock protects would refuse its old token.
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
	if l.Connect == nil || l.Acquire == nil {
		return errors.New("a Lock needs Connect and Acquire")
	}
	return errors.Join(s.configureOneKey(), notNegative("Lease", l.Lease))
}

func (l Lock[C]) connect(ctx context.Context, c *Client) (connection, func(), error) {
	return connectWith(ctx, c, l.Connect, l.Close)
}

func (l Lock[C]) begin(r *run, rng *rand.Rand) generator {
	acquire := func(ctx context.Context, conn connection, lock string) (Grant, error) {
		return l.Acquire(ctx, as[C](conn), lock)
	}
	return &lockGenerator{acquire: acquire, fenced: l.Fenced, pauses: pick(rng, 0, 5, 20),
		longestPause: 3 * max(l.Lease, r.system.Timeout)}
}

func (l Lock[C]) check(history []checker.Op) checker.Result {
	return checker.Lock(history, checker.LockRules{Lease: l.Lease, Fenced: l.Fenced})
}

// lockGenerator generates the operations of a Lock.
type lockGenerator struct {
	acquire      func(ctx context.Context, conn connection, lock string) (Grant, error)
	fenced       bool
	pauses       int // percentage of a holder's operations before which it is paused
	longestPause time.Duration
}

// A tenure is the state of a client that holds a lock.
type tenure struct {
	Grant
	lock, node string
	lost       bool // a renewal has failed
	releases   int  // calls of Release
}

func (g *lockGenerator) next(s *session) request {
	t, rng := s.holding, s.client.Rand()
	if t == nil {
		return g.acquireRequest(s, pick(rng, s.run.system.Keys...))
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

// finalRead does nothing, since a lock has no data.
func (*lockGenerator) finalRead(*session) {}
