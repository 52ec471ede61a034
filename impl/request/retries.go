package request

import (
	"math/rand/v2"
	"time"
)

// HoldTimeout is how long a request is retried (Consul: performance.rpc_hold_timeout).
const HoldTimeout = 7 * time.Second

const (
	// The pauses begin short, since a planned change of the leader takes milliseconds.
	minPause = 10 * time.Millisecond
	maxPause = HoldTimeout / 32

	// minBlocked is how long an attempt at a blocking query must have lasted for its failure to begin a new outage.
	minBlocked = time.Second
	// maxOverdue is how long after the end of its wait a blocking query can still get more time for retries. It covers a
	// slow election with the default timing.
	maxOverdue = 30 * time.Second
)

// Blocks reports whether c is a blocking query.
func (c *Call) Blocks() bool { return c.Query != nil && c.Query.MinQueryIndex > 0 }

// IsLocal reports whether c stays within the given datacenter, which is that of its agent.
func (c *Call) IsLocal(datacenter string) bool {
	return c.Datacenter == "" || c.Datacenter == datacenter
}

// NeedsLeader reports whether c can succeed only at a server that reaches the leader of a datacenter.
func (c *Call) NeedsLeader(datacenter string) bool {
	isStale := c.Query != nil && c.Query.AllowStale
	return c.IsLocal(datacenter) && !c.AnyServer && !isStale
}

// WatchesLeader reports whether c is a blocking query that the leader of a datacenter must serve.
func (c *Call) WatchesLeader(datacenter string) bool { return c.Blocks() && c.NeedsLeader(datacenter) }

// BeginsOutage reports whether the failure of an attempt at c that lasted for took is a new outage, rather than part
// of the previous one. A blocking query may meet many outages, and is retried anew in each.
func (c *Call) BeginsOutage(took time.Duration) bool {
	return c.Blocks() && took >= minBlocked && !c.overdue()
}

// overdue reports whether a blocking query gets no more time for retries: its wait ended long ago, or it has a result that
// keeps being lost on the way.
func (c *Call) overdue() bool { return time.Since(c.waitUntil) > maxOverdue || c.discarded > 1 }

// Retries paces the attempts at one call. The zero value allows retries for HoldTimeout after the first failure of
// each outage.
type Retries struct {
	deadline time.Time
	pause    time.Duration
	isOwed   bool // see Call.TakeOwedAttempt
}

// Restart allows retries for HoldTimeout from now.
func (r *Retries) Restart() {
	r.deadline = time.Now().Add(HoldTimeout)
	r.pause = 0
}

// Failed records that an attempt at c has failed after the time took.
func (r *Retries) Failed(c *Call, took time.Duration) {
	if r.deadline.IsZero() || c.BeginsOutage(took) {
		r.Restart()
	}
	r.isOwed = c.TakeOwedAttempt()
	r.pause = min(max(2*r.pause, minPause), maxPause)
}

// Extend allows retries of the blocking query c until a later deadline.
func (r *Retries) Extend(c *Call, deadline time.Time) {
	if deadline.After(r.deadline) && !c.overdue() {
		r.deadline = deadline
	}
}

// Pause returns the time to wait after a failure, and reports whether another attempt may follow.
func (r *Retries) Pause() (pause time.Duration, ok bool) {
	pause = r.pause + rand.N(r.pause) // the jitter keeps waiting requests from all retrying at once
	return pause, r.isOwed || pause <= time.Until(r.deadline)
}
