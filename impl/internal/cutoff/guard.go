package cutoff

import (
	"context"
	"fmt"
	"time"

	"tribune/impl/fault"
)

// A query is bypassed if its agent has been confirmed since the query was interrupted, and the query has failed once more.
// Confirmations get through then, but the query does not. From that moment, a confirmation counts for the query only if one
// attempt has lasted from before the confirmation until the agent learned of it, which takes a round trip to the leader.
//
// For example, a follower gets heartbeats, but its connection for requests is reset every second, and a round trip takes
// two. Its queries fail Bound after the last confirmation before the first reset.

// A Guard is a request that depends on confirmations.
type Guard struct {
	tracker *Tracker
	arrived time.Time
	cancel  context.CancelCauseFunc

	// These are guarded by tracker.mu.
	sent        time.Time   // when the pending attempt began; zero between attempts
	interrupted time.Time   // the first of the failures since the query last got through; zero: none
	informed    time.Time   // the query has missed no change before this time
	expiry      *time.Timer // nil unless the query was bypassed at its last failure
}

// Guard returns a context that also ends when the agent is cut off; see Err. The caller must release the guard.
func (t *Tracker) Guard(ctx context.Context) (context.Context, *Guard) {
	ctx, cancel := context.WithCancelCause(ctx)
	now := time.Now()
	g := &Guard{tracker: t, arrived: now, informed: now, cancel: cancel}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.guards[g] = struct{}{}
	signal(t.wake)
	return ctx, g
}

// Release ends the context of g. It may be called more than once.
func (g *Guard) Release() {
	g.cancel(nil)
	g.tracker.mu.Lock()
	defer g.tracker.mu.Unlock()
	g.stopExpiry()
	delete(g.tracker.guards, g)
}

// Attempt calls send, which is one attempt at the guarded query, and returns its error. g may be nil.
func (g *Guard) Attempt(send func() error) error {
	if g == nil {
		return send()
	}
	g.tracker.mu.Lock()
	g.sent = time.Now()
	g.tracker.mu.Unlock()
	err := send()
	if err != nil {
		g.recordFailure()
	}
	return err
}

func (g *Guard) recordFailure() {
	t := g.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	hadNothingToMiss := t.election.After(g.interrupted)
	if g.interrupted.IsZero() || g.gotThrough() || hadNothingToMiss {
		g.interrupted = time.Now()
		if t.confirmed.After(g.informed) {
			g.informed = t.confirmed
		}
	}
	g.sent = time.Time{}
	g.stopExpiry()
	if t.confirmed.After(g.interrupted) { // the query is bypassed
		g.expiry = time.AfterFunc(Bound-time.Since(g.informed), g.expireIfBypassed)
		signal(t.hurry)
	}
}

// gotThrough reports whether the pending attempt began before the last confirmation. The caller holds tracker.mu.
func (g *Guard) gotThrough() bool { return !g.sent.IsZero() && g.tracker.confirmed.After(g.sent) }

// isBypassed reports whether the last confirmation does not count for g. The caller holds tracker.mu.
func (g *Guard) isBypassed() bool { return g.expiry != nil && !g.gotThrough() }

// stopExpiry stops the timer, if there is one. The caller holds tracker.mu.
func (g *Guard) stopExpiry() {
	if g.expiry != nil {
		g.expiry.Stop()
		g.expiry = nil
	}
}

func (g *Guard) expireIfBypassed() {
	g.tracker.mu.Lock()
	defer g.tracker.mu.Unlock()
	if g.isBypassed() {
		g.cancel(bypassedError{})
	}
}

// hasBypassed reports whether a query needs a new confirmation, however recent the last one is.
func (t *Tracker) hasBypassed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for g := range t.guards {
		if g.isBypassed() {
			return true
		}
	}
	return false
}

// signal wakes the reader of a channel with a buffer of one, without waiting for it.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// cutOffError and bypassedError are the causes with which a guarded context ends.
type (
	cutOffError   struct{}
	bypassedError struct{}
)

func (cutOffError) Error() string {
	return fault.TextNoLeader + ": this agent reaches neither a leader nor a majority of servers that is electing one"
}

func (bypassedError) Error() string {
	return fmt.Sprintf("%s: each attempt at this query has been interrupted for %v; check the links to the server ports",
		fault.TextNoLeader, Bound)
}

// Err returns an error if ctx comes from Guard and has ended for lack of a confirmation, and otherwise nil.
func Err(ctx context.Context) error {
	switch cause := context.Cause(ctx).(type) {
	case cutOffError:
		return fault.Wrap(fault.NoLeader, cause)
	case bypassedError:
		// After fault.NoLeader, a client agent that this server confirms would retry, and the query's time would begin anew.
		return fault.Wrap(fault.NotLeader, cause)
	}
	return nil
}
