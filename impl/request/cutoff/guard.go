package cutoff

import (
	"context"
	"fmt"
	"time"

	"tribune/impl/base/fault"
	"tribune/impl/base/wakeup"
)

// Once a query has been interrupted, a leader's confirmation counts for it only if one attempt has lasted from before the
// confirmation until the agent learned of it, which takes a round trip to the leader. Otherwise the query is bypassed:
// confirmations get through, but the query does not. The agent does not pass such a confirmation on either, since the query
// may be that of a client agent or of `tribune lock`.
//
// For example, a firewall opens for a moment between two attempts. The query fails Bound after the last confirmation
// before the firewall first closed.

// responseTime is how much sooner than a confirmation an attempt must begin. A leader needs longer for the response to a
// consistent query than for a confirmation.
const responseTime = 100 * time.Millisecond

// A Guard is a request that depends on confirmations.
type Guard struct {
	tracker *Tracker
	arrived time.Time
	cancel  context.CancelCauseFunc

	// These are guarded by tracker.mu.
	sent        time.Time   // when the pending attempt began; zero between attempts
	interrupted time.Time   // the first of the failures since the query last got through, or had nothing to miss
	informed    time.Time   // the query has missed no change before this time
	expiry      *time.Timer // nil unless the query is bypassed
}

// Guard returns a context that also ends when the agent is cut off; see Err. The caller must release the guard.
func (t *Tracker) Guard(ctx context.Context) (context.Context, *Guard) {
	ctx, cancel := context.WithCancelCause(ctx)
	now := time.Now()
	g := &Guard{tracker: t, arrived: now, informed: now, cancel: cancel}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.guards[g] = struct{}{}
	wakeup.Send(t.wake)
	return ctx, g
}

// Release ends the context of g. It may be called more than once.
func (g *Guard) Release() {
	g.cancel(nil)
	g.tracker.mu.Lock()
	defer g.tracker.mu.Unlock()
	g.stopExpiry()
	delete(g.tracker.guards, g)
	delete(g.tracker.interrupted, g)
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
	if _, isKnown := t.interrupted[g]; !isKnown {
		t.interrupted[g] = struct{}{}
		g.restartFrom(t.confirmed)
	}
	g.sent = time.Time{}
	if t.confirmed.After(g.interrupted) {
		g.startExpiry()
	}
}

// restartFrom records that the query is interrupted now, and has missed nothing before a confirmation. The caller holds
// tracker.mu.
func (g *Guard) restartFrom(confirmed time.Time) {
	g.interrupted = time.Now()
	if confirmed.After(g.informed) {
		g.informed = confirmed
		g.stopExpiry()
	}
}

// handleConfirmation decides whether a new confirmation counts for an interrupted query. The caller holds tracker.mu.
func (g *Guard) handleConfirmation(confirmed time.Time) {
	gotThrough := !g.sent.IsZero() && confirmed.Sub(g.sent) > responseTime
	switch {
	case gotThrough:
		g.stopExpiry()
		delete(g.tracker.interrupted, g)
	case time.Since(g.informed) >= Bound:
		// This process was paused. The query gets one more attempt; see recordFailure.
	case confirmed.After(g.informed):
		g.startExpiry()
	}
}

// startExpiry marks the query as bypassed. The caller holds tracker.mu.
func (g *Guard) startExpiry() {
	if g.expiry == nil {
		g.expiry = time.AfterFunc(Bound-time.Since(g.informed), g.expireIfBypassed)
	}
	wakeup.Send(g.tracker.hurry)
}

// isBypassed reports whether the last confirmation does not count for g. The caller holds tracker.mu.
func (g *Guard) isBypassed() bool { return g.expiry != nil }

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
	for g := range t.interrupted {
		if g.isBypassed() {
			return true
		}
	}
	return false
}

// Vouched returns the last confirmation that counts for all queries. Others may rely on no later one.
func (t *Tracker) Vouched() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	vouched := t.confirmed
	for g := range t.interrupted {
		if g.informed.Before(vouched) {
			vouched = g.informed
		}
	}
	return vouched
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
