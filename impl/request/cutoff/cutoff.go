// Package cutoff decides when an agent counts as cut off from its cluster.
//
// A program holds a lock until the blocking query that watches the lock fails. That query must outlast broken connections
// and elections, but fail before the rest of the cluster can pass the lock on. One rule decides between the two:
// the query fails when its agent has had no confirmation for Bound.
//
// A confirmation is a moment at which the agent reached a leader that had its majority, or a majority of voters that
// had no leader. In the first case the agent would have learned that the session had ended, and in the second case
// nobody could end it. So a session that ends unnoticed ends after the last confirmation by a leader, and its lock-delay
// begins then. If a majority without a leader confirms the holder afterwards, the servers begin the lock-delay again.
//
// The first case holds only for a query that was waiting at the leader. So a query that keeps being interrupted fails
// after Bound too, however well its agent is confirmed; guard.go has that rule.
//
// A process that was paused has had no chance to renew its confirmation, so it asks before it gives up.
package cutoff

import (
	"context"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
	"tribune/impl/rpc"
)

// Bound is how long a confirmation lasts. It is the default lock-delay.
const Bound = 15 * time.Second

const (
	// refreshAge is the age at which a confirmation is renewed. It leaves the rest of Bound to ride out an outage.
	refreshAge = 5 * time.Second
	// askInterval is the pause between requests for a confirmation. A request does not wait for the previous one, whose
	// server may be silent.
	askInterval = time.Second
	// hurriedInterval takes its place while a query is bypassed, which may have little time left to get through.
	hurriedInterval = 250 * time.Millisecond
	// minAttempts is how many requests must have failed before the agent counts as cut off. Only after a pause have there
	// been fewer by the end of Bound. The first may date from before the pause, and the second may use a connection
	// that the server has closed meanwhile.
	minAttempts = 3
	// maxAge is the age that is reported for an agent that was never confirmed.
	maxAge = 365 * 24 * time.Hour
)

// An AskFunc returns the time of a confirmation, or the zero time. attempt counts the calls since the last recent
// confirmation, from 0.
type AskFunc func(ctx context.Context, attempt int) time.Time

// A Tracker knows when its agent was last confirmed. It asks for confirmations only while a request depends on them.
type Tracker struct {
	// Eager reports whether to ask every second, which leaves nearly all of Bound to ride out an outage. It may be nil, and
	// must be set before Run.
	Eager func() bool

	ask   AskFunc
	wake  chan struct{} // receives when there is a guard again
	hurry chan struct{} // receives when a guard is bypassed

	mu          sync.Mutex
	confirmed   time.Time
	advanced    chan struct{} // closed and replaced when confirmed changes
	guards      map[*Guard]struct{}
	interrupted map[*Guard]struct{} // those whose queries have not got through since a failure
}

// NewTracker returns a tracker that calls ask once Run has been called.
func NewTracker(ask AskFunc) *Tracker {
	return &Tracker{
		ask:         ask,
		wake:        make(chan struct{}, 1),
		hurry:       make(chan struct{}, 1),
		advanced:    make(chan struct{}),
		guards:      map[*Guard]struct{}{},
		interrupted: map[*Guard]struct{}{},
	}
}

// Run renews the confirmation and ends the guarded requests of an agent that is cut off, until ctx ends.
func (t *Tracker) Run(ctx context.Context) {
	var asking sync.WaitGroup
	defer asking.Wait()
	attempts := 0
	for {
		age, needed := t.status()
		if age < refreshAge {
			attempts = 0
		}
		mayExpire := attempts >= minAttempts
		if age >= Bound && mayExpire {
			t.expire()
		}
		hurried := t.hasBypassed()
		eager := hurried || t.Eager != nil && t.Eager()
		var next <-chan time.Time
		wake := t.hurry
		switch {
		case !needed:
			wake = t.wake
		case age < refreshAge && !eager:
			next = time.After(refreshAge - age)
		default:
			attempt := attempts
			attempts++
			asking.Go(func() { t.askOnce(ctx, attempt) })
			pause := askInterval
			if hurried {
				pause = hurriedInterval
				wake = nil
			}
			if age < Bound && mayExpire {
				pause = min(pause, Bound-age)
			}
			next = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-next:
		}
	}
}

// status returns the age of the confirmation, and reports whether any request depends on it.
func (t *Tracker) status() (age time.Duration, needed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Since(t.confirmed), len(t.guards) > 0
}

// expire ends the guarded requests of an agent that is cut off.
func (t *Tracker) expire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for g := range t.guards {
		// An idle agent lets its confirmation lapse, so a new request gets the usual time to find a leader.
		if time.Since(g.arrived) >= request.HoldTimeout {
			g.cancel(cutOffError{})
		}
	}
}

func (t *Tracker) askOnce(ctx context.Context, attempt int) {
	ctx, cancel := context.WithTimeout(ctx, Bound-refreshAge)
	defer cancel()
	t.Confirm(t.ask(ctx, attempt))
}

// Confirm records the time of a confirmation, unless a later one is known.
func (t *Tracker) Confirm(confirmed time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if confirmed.After(t.confirmed) {
		t.confirmed = confirmed
		for g := range t.interrupted {
			g.handleConfirmation(confirmed)
		}
		close(t.advanced)
		t.advanced = make(chan struct{})
	}
}

// ConfirmElection is like Confirm, for a majority without a leader. No query can miss a change then, so this confirmation
// also counts for the queries that wait nowhere.
func (t *Tracker) ConfirmElection(confirmed time.Time) {
	t.mu.Lock()
	for g := range t.interrupted {
		g.restartFrom(confirmed)
	}
	t.mu.Unlock()
	t.Confirm(confirmed)
}

// Deadline returns the time at which the agent counts as cut off, unless it is confirmed again before.
func (t *Tracker) Deadline() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.confirmed.Add(Bound)
}

// Age returns the age of Vouched. If that is due for renewal, Age first waits briefly for a new one.
func (t *Tracker) Age(ctx context.Context) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, 2*askInterval)
	defer cancel()
	_, guard := t.Guard(ctx)
	defer guard.Release()
	for {
		t.mu.Lock()
		advanced := t.advanced
		t.mu.Unlock()
		age := AgeOf(t.Vouched())
		if age < refreshAge || ctx.Err() != nil {
			return age
		}
		select {
		case <-advanced:
		case <-ctx.Done():
		}
	}
}

// AgeOf returns the age of a confirmation, whose time may be zero.
func AgeOf(confirmed time.Time) time.Duration { return min(time.Since(confirmed), maxAge) }

// Ask returns the time at which the server at address was last confirmed, or the zero time if it does not respond.
// prefix is put before the names of the requests. The result errs on the early side, by the delay of the request.
func Ask(ctx context.Context, client *rpc.Client, address, prefix string) time.Time {
	sent := time.Now()
	var age time.Duration
	err := client.Forward(ctx, address, prefix+request.Confirmation().Name, rpc.Repeatable, api.QueryOptions{}, &age)
	if err == nil {
		return sent.Add(-age)
	}
	if fault.Of(err) != fault.Invalid {
		return time.Time{}
	}
	// A server before release 0.5.0 can only tell whether it knows a leader.
	leader, err := rpc.Call[string](ctx, client, address, prefix+request.RaftLeader().Name, api.QueryOptions{})
	if err != nil || leader == "" {
		return time.Time{}
	}
	return sent
}
