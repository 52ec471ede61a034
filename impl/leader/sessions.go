package leader

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/fault"
	"tribune/impl/fsm"
	"tribune/impl/session"
)

// expireSessions ends the sessions that were not renewed in time, unless a restore's grace period protects them.
func (d *Duties) expireSessions(ctx context.Context) (done bool) {
	all, err := session.All(d.State.Read())
	if err != nil {
		d.Logger.Error("could not read the sessions", "error", err)
		return false
	}
	graceIndex := d.graceIndex()
	all = slices.DeleteFunc(all, func(s api.Session) bool { return s.CreateIndex < graceIndex })
	for _, id := range d.leases.expired(all, time.Now()) {
		if !d.leases.beginDestroy(id, time.Now()) {
			continue
		}
		d.Logger.Info("session TTL expired", "session", id)
		destroy := api.SessionApplyRequest{Op: api.SessionDestroy, Session: api.Session{ID: id}}
		if err := d.commit(ctx, fsm.SessionType, destroy); err != nil {
			if ctx.Err() == nil {
				d.Logger.Warn("could not destroy an expired session", "session", id, "error", err)
			}
			if fault.Of(err) != fault.Unknown {
				d.leases.abortDestroy(id, time.Now())
			}
			return false
		}
	}
	return true
}

// RenewSession restarts the TTL of a session and returns the session, or nil if it has ended. While an
// expired session is being destroyed, and briefly afterwards, it returns a fault.Unknown error instead.
func (d *Duties) RenewSession(id string) (*api.Session, error) {
	find := func() (*api.Session, error) { return session.Find(d.State.Read(), id) }
	return d.leases.renew(strings.ToLower(id), find, time.Now())
}

// Sessions returns the number of sessions whose leases this server tracks, or tracked in its last term.
func (d *Duties) Sessions() int { return d.leases.count() }

// leases hold the times at which sessions end without a renewal. Only the leader keeps them; a new
// leader restarts the lease of every session. A session lasts for twice its TTL, so that a slow
// network or a new leader does not end a session that is renewed in time (Consul documentation:
// Sessions).
type leases struct {
	mu  sync.Mutex
	due map[string]time.Time // by session ID, which is in lower case; zero: its destruction has begun
}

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
		l.due[id] = now.Add(d)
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
	l.due[id] = time.Time{}
	return true
}

// abortDestroy makes a session renewable again after its destruction failed to commit.
func (l *leases) abortDestroy(id string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.due[id] = now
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
}

// expired returns the IDs of the sessions whose leases have expired. It starts a lease for each new session
// with a TTL, and drops the leases of sessions that are not in all.
func (l *leases) expired(all []api.Session, now time.Time) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var ids []string
	known := map[string]time.Time{}
	for _, s := range all {
		d := leaseDuration(s)
		if d == 0 {
			continue
		}
		due, ok := l.due[s.ID]
		if !ok {
			due = now.Add(d)
		}
		known[s.ID] = due
		if !due.After(now) {
			ids = append(ids, s.ID)
		}
	}
	l.due = known
	return ids
}
