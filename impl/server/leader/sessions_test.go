package leader

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm/restore"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
)

func TestSessionCanBeRenewedAfterFailedDestroy(t *testing.T) {
	var l leases
	s := api.Session{ID: "x", TTL: "10s"}
	renewed := func(now time.Time) bool {
		found, err := l.renew("x", func() (*api.Session, error) { return &s, nil }, now)
		return found != nil && err == nil
	}
	now := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	l.reset()
	renewed(now)
	now = now.Add(20 * time.Second)
	if !l.beginDestroy("x", now) || renewed(now) {
		t.Error("on an expired lease, beginDestroy() = false or a later renew() succeeded; want true and an error")
	}
	l.abortDestroy("x", now)
	if due := l.expired(now); len(due) != 1 {
		t.Errorf("expired() after abortDestroy() = %q, want the session, so that its destruction is retried", due)
	}
	if !renewed(now) || l.beginDestroy("x", now) {
		t.Error("after abortDestroy(), renew() failed or a later beginDestroy() = true; want success and false")
	}
}

// leaseWorld is a table of sessions with the leases that track it.
type leaseWorld struct {
	*testing.T
	store  *store.Store
	leases leases
	index  uint64
	now    time.Time
}

func newLeaseWorld(t *testing.T) *leaseWorld {
	s, err := store.New(slices.Concat(session.Tables(), restore.Tables())...)
	if err != nil {
		t.Fatal(err)
	}
	w := &leaseWorld{T: t, store: s, now: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)}
	w.leases.reset()
	return w
}

func (w *leaseWorld) write(f func(*store.Txn) error) {
	w.index++
	tx := w.store.Write()
	if err := f(tx); err != nil {
		w.Fatal(err)
	}
	tx.Commit()
}

func (w *leaseWorld) create(id, ttl string) {
	w.write(func(tx *store.Txn) error {
		return session.Create(tx, w.index, api.Session{ID: id, Node: "n", TTL: ttl})
	})
}

func (w *leaseWorld) end(id string) {
	w.write(func(tx *store.Txn) error {
		_, err := session.End(tx, w.index, id)
		return err
	})
}

// pass lets seconds pass, and returns the leases that have expired by then.
func (w *leaseWorld) pass(seconds int) (expired []string) {
	for range seconds {
		w.now = w.now.Add(time.Second)
		if err := w.leases.track(w.store.Read(), w.now); err != nil {
			w.Fatal(err)
		}
		expired = w.leases.expired(w.now)
	}
	return expired
}

func (w *leaseWorld) fill(sessions int) {
	for i := range sessions {
		w.create(fmt.Sprint("long", i), "1h")
	}
	w.pass(1)
}

func TestLeasesBetweenSweeps(t *testing.T) {
	w := newLeaseWorld(t)
	w.fill(3000) // the next sweep is due in 30 s
	w.create("short", "10s")
	w.create("endless", "0s")
	w.end("long0")
	if early, late := w.pass(20), w.pass(1); early != nil || !slices.Equal(late, []string{"short"}) {
		t.Errorf("expired() = %q after 20 s and %q after 21 s, want none and short", early, late)
	}
	w.pass(10)
	if got := w.leases.count(); got != 3000 {
		t.Errorf("count() after the sweep = %d, want 3000, without the session that ended", got)
	}
}

// TestIdleLeasesCostNothing uses allocations as a measure of work that does not depend on the machine.
func TestIdleLeasesCostNothing(t *testing.T) {
	allocations := func(sessions int) float64 {
		w := newLeaseWorld(t)
		w.fill(sessions)
		return testing.AllocsPerRun(10, func() { w.pass(1) })
	}
	if few, many := allocations(10), allocations(3000); many > 1.5*few {
		t.Errorf("a second makes %v allocations with 10 sessions and %v with 3000, want about the same", few, many)
	}
}

func TestLeasesDuringGracePeriod(t *testing.T) {
	w := newLeaseWorld(t)
	w.fill(3000)
	w.create("restored", "10s")
	w.pass(1)
	setGrace := func(d time.Duration, index uint64) {
		w.write(func(tx *store.Txn) error {
			return restore.Write(tx, restore.Status{Last: restore.Record{ID: "r", Index: index, Grace: d}})
		})
	}
	restoredAt := w.index + 1
	setGrace(time.Hour, restoredAt)
	w.create("new", "10s")
	if got := w.pass(21); !slices.Equal(got, []string{"new"}) {
		t.Errorf("expired() during the grace period = %q, want only the new session", got)
	}
	w.end("new")
	setGrace(0, restoredAt)
	if early, late := w.pass(20), w.pass(1); early != nil || !slices.Equal(late, []string{"restored"}) {
		t.Errorf("expired() = %q 20 s and %q 21 s after the grace period, want none and restored", early, late)
	}
}

// TestLateRoundOfExpiry uses the sessions' table alone: a round that looks at a session that has ended drops its lease.
func TestLateRoundOfExpiry(t *testing.T) {
	tests := []struct {
		name   string
		pauses []time.Duration // before each round
		want   []bool          // whether that round looks at the expired leases
	}{
		{"on time", []time.Duration{time.Second, time.Second}, []bool{true, true}},
		{"a little late", []time.Duration{3 * time.Second}, []bool{true}},
		{"after a pause", []time.Duration{22 * time.Second, time.Second, time.Second}, []bool{false, true, true}},
		{"always late", []time.Duration{time.Minute, time.Minute, time.Minute, time.Minute}, []bool{false, true, false, true}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := sessionExpiry{Duties: New(Config{State: newLeaseWorld(t).store})}
				e.run(t.Context())
				var got []bool
				for _, pause := range tt.pauses {
					e.leases.abortDestroy("ended", time.Now())
					time.Sleep(pause)
					e.run(t.Context())
					got = append(got, e.leases.count() == 0)
				}
				if !slices.Equal(got, tt.want) {
					t.Errorf("after pauses of %v, run() handled the expired leases: %v, want %v", tt.pauses, got, tt.want)
				}
			})
		})
	}
}
