package leader

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/restore"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
)

const (
	expiryInterval = time.Second // between the end of one round of sessionExpiry and the next
	// maxExpiryDelay is how late a round may begin before the server counts as having been paused.
	maxExpiryDelay = 2 * time.Second
	// maxDestructions is the number of expired sessions that are destroyed at a time. Their commits share syncs, as those
	// that created them did. One commit at a time could fall behind the clients without limit.
	maxDestructions = 256
)

// sessionExpiry ends the sessions that were not renewed in time, unless a restore's grace period protects them.
type sessionExpiry struct {
	*Duties
	due time.Time // when the next round should begin; zero if that round must not be skipped
}

// run is one round. It skips a round that begins late, as on a machine that was frozen: renewals that were sent in time are
// then waiting in the server's sockets, and must come first. It never skips two in a row.
func (e *sessionExpiry) run(ctx context.Context) (done bool) {
	now := time.Now()
	if !e.due.IsZero() && now.Sub(e.due) > maxExpiryDelay {
		e.due = time.Time{}
		return true
	}
	done = e.expireAll(ctx, now)
	e.due = time.Now().Add(expiryInterval)
	return done
}

// expireAll ends the sessions whose leases have expired by now. After a failure it begins no further destruction.
func (e *sessionExpiry) expireAll(ctx context.Context, now time.Time) (done bool) {
	if err := e.leases.track(e.State.Read(), time.Now()); err != nil {
		e.Logger.Error("could not read the sessions", "error", err)
		return false
	}
	destructions, untilFailure := errgroup.WithContext(ctx)
	destructions.SetLimit(maxDestructions)
	for _, id := range e.leases.expired(now) {
		if untilFailure.Err() != nil {
			break
		}
		// A failure must not cancel the other commits: their sessions could then be neither renewed nor known to have ended.
		destructions.Go(func() error { return e.expire(ctx, id) })
	}
	err := destructions.Wait()
	if err != nil && ctx.Err() == nil {
		e.Logger.Warn("could not destroy an expired session", "error", err)
	}
	return err == nil
}

// expire ends a session whose lease has expired, unless it has been renewed meanwhile.
func (e *sessionExpiry) expire(ctx context.Context, id string) error {
	if s, err := session.Find(e.State.Read(), id); err == nil && s == nil {
		e.leases.drop(id)
		return nil
	}
	if !e.leases.beginDestroy(id, time.Now()) {
		return nil
	}
	e.Logger.Info("session TTL expired", "session", id)
	destroy := api.SessionApplyRequest{Op: api.SessionDestroy, Session: api.Session{ID: id}}
	err := e.commit(ctx, fsm.SessionType, destroy)
	if err == nil {
		return nil
	}
	if fault.Of(err) != fault.Unknown {
		e.leases.abortDestroy(id, time.Now())
	}
	return fmt.Errorf("session %s: %w", id, err)
}

// RenewSession restarts the TTL of a session and returns the session, or nil if it has ended. While an
// expired session is being destroyed, and briefly afterwards, it returns a fault.Unknown error instead.
func (d *Duties) RenewSession(id string) (*api.Session, error) {
	find := func() (*api.Session, error) { return session.Find(d.State.Read(), id) }
	return d.leases.renew(strings.ToLower(id), find, time.Now())
}

// Sessions returns the number of sessions whose leases this server tracks, or tracked in its last term. It may include
// some that ended recently; see sweepTimePerLease.
func (d *Duties) Sessions() int { return d.leases.count() }

// leases hold the times at which sessions end without a renewal. Only the leader keeps them; a new
// leader restarts the lease of every session. A session lasts for twice its TTL, so that a slow
// network or a new leader does not end a session that is renewed in time (Consul documentation:
// Sessions).
type leases struct {
	mu  sync.Mutex
	due map[string]time.Time // by session ID, which is in lower case; zero: its destruction has begun

	earliest  time.Time      // no lease expires before
	index     uint64         // sessions that were created up to this index have their leases
	restore   restore.Record // the last restore, as of the last sweep
	unswept   bool           // sessions may have ended since the last sweep
	nextSweep time.Time
}

// sweepTimePerLease spaces the sweeps that drop the leases of ended sessions, so that their cost in a second does not
// grow with the number of sessions.
const sweepTimePerLease = 10 * time.Millisecond

// leaseDuration returns the time for which a session lasts without a renewal; 0: no limit.
func leaseDuration(s api.Session) time.Duration {
	ttl, _ := time.ParseDuration(s.TTL) // validated at its creation
	return 2 * ttl
}

// renew restarts the lease of a session that find reads from the state. It calls find under the lock, since due
// and the state must be read together: while an expired session is being destroyed, its due time is zero;
// afterwards the state lacks the session.
func (l *leases) renew(id string, find func() (*api.Session, error), now time.Time) (*api.Session, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if due, ok := l.due[id]; ok && due.IsZero() {
		return nil, fault.New(fault.Unknown, "session '%s' was not renewed in time, and may have ended", id)
	}
	s, err := find()
	if err != nil || s == nil {
		return nil, err
	}
	if d := leaseDuration(*s); d > 0 {
		l.set(id, now.Add(d))
	}
	return s, nil
}

// beginDestroy blocks renewals of a session if its lease is still expired, and reports whether it is. The lease may
// have been renewed while other sessions were being destroyed.
func (l *leases) beginDestroy(id string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.due[id].After(now) {
		return false
	}
	l.set(id, time.Time{})
	return true
}

// abortDestroy makes a session renewable again after its destruction failed to commit.
func (l *leases) abortDestroy(id string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.set(id, now)
}

// set records when a lease expires. The caller holds mu.
func (l *leases) set(id string, due time.Time) {
	l.due[id] = due
	if due.Before(l.earliest) {
		l.earliest = due
	}
}

// drop forgets the lease of a session that has ended.
func (l *leases) drop(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.due, id)
}

func (l *leases) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.due)
}

// reset discards the leases of an earlier term. When it is called, the destructions that were pending in that
// term have been applied, or never will be.
func (l *leases) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.due = map[string]time.Time{}
	l.index, l.nextSweep = 0, time.Time{}
}

// track starts a lease for each new session with a TTL. From time to time it sweeps: it reads all such sessions, and
// drops the other leases. A restore needs a sweep at once, and its grace period one in each call, so that the
// renewal of a protected session starts no lease.
func (l *leases) track(tx *store.Txn, now time.Time) error {
	index, err := session.Index(tx)
	if err != nil {
		return err
	}
	status, err := restore.Read(tx)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unswept = l.unswept || index != l.index
	sweep := status.Last != l.restore || status.Last.Grace > 0 || l.unswept && !now.Before(l.nextSweep)
	from, known := l.index+1, l.due
	if sweep {
		from = graceIndexOf(status.Last)
	}
	found, err := session.WithTTL(tx, from)
	if err != nil {
		return err
	}
	if sweep {
		l.due = make(map[string]time.Time, len(found))
		l.restore, l.unswept = status.Last, false
		l.nextSweep = now.Add(time.Duration(len(found)) * sweepTimePerLease)
	}
	for _, s := range found {
		if due, ok := known[s.ID]; ok {
			l.set(s.ID, due)
		} else if d := leaseDuration(*s); d > 0 {
			l.set(s.ID, now.Add(d))
		}
	}
	l.index = index
	return nil
}

// expired returns the sorted IDs of the sessions whose leases have expired. Some of them may have ended already.
func (l *leases) expired(now time.Time) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.earliest.After(now) {
		return nil
	}
	var ids []string
	l.earliest = now.Add(time.Hour)
	for id, due := range l.due {
		if due.Before(l.earliest) {
			l.earliest = due
		}
		if !due.After(now) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}
