package request

import (
	"math/rand/v2"
	"time"

	"tribune/impl/fault"
)

// HoldTimeout is how long a request is retried (Consul: performance.rpc_hold_timeout).
const HoldTimeout = 7 * time.Second

const (
	// The pauses begin short, since a planned change of the leader takes milliseconds.
	minPause = 10 * time.Millisecond
	maxPause = HoldTimeout / 32

	// afterSilence is what remains of HoldTimeout for a blocking query whose server fell silent. Noticing that takes up
	// to 15 s, and the holder of a lock must have its error before gossip (5 s or more) and the default lock-delay (15 s)
	// pass the lock on. It is enough to get past one more server that does not accept connections.
	afterSilence = 4 * time.Second
	// minBlocked is how long an interrupted query must have lasted to count as served.
	minBlocked = time.Second
	// maxUndetected exceeds the time that it takes to notice a silent server, or for a server to give up on a leader.
	maxUndetected = 30 * time.Second
)

// Blocks reports whether c is a blocking query.
func (c *Call) Blocks() bool { return c.Query != nil && c.Query.MinQueryIndex > 0 }

// WasServed reports whether a blocking query that failed with err after the time took must have been waiting at a
// working server before that.
func WasServed(err error, took time.Duration) bool {
	return took > maxUndetected || fault.IsInterrupted(err) && took >= minBlocked
}

// Retries paces the attempts at one call. The zero value allows retries for HoldTimeout after the first failure.
//
// A blocking query may meet many outages, and gets HoldTimeout for each. But its error is what tells the holder of a
// lock that it is cut off, so a failure begins a new outage only if the query was evidently served in between.
type Retries struct {
	deadline time.Time
	pause    time.Duration // 0 before the first failure
}

// Restart allows retries for HoldTimeout from now.
func (r *Retries) Restart() { r.deadline = time.Now().Add(HoldTimeout) }

// Deadline returns the end of the time for retries, which is zero before the first failure or Restart.
func (r *Retries) Deadline() time.Time { return r.deadline }

// Remaining returns the time left for retries.
func (r *Retries) Remaining() time.Duration { return time.Until(r.deadline) }

// Failed records that an attempt at c ended with err after the time took.
func (r *Retries) Failed(c *Call, err error, took time.Duration) {
	first := r.pause == 0
	newOutage := first || WasServed(err, took)
	if r.deadline.IsZero() || c.Blocks() && newOutage {
		r.deadline = time.Now().Add(retryTime(c, err, took))
		r.pause = 0
	}
	r.pause = min(max(2*r.pause, minPause), maxPause)
}

// retryTime returns the time for retries after the first failure of an outage.
func retryTime(c *Call, err error, took time.Duration) time.Duration {
	if !c.Blocks() || fault.IsInterrupted(err) {
		return HoldTimeout
	}
	return max(HoldTimeout-took, afterSilence) // the outage may have begun at any time during the attempt
}

// Pause returns the time to wait after a failure, and reports whether another attempt may follow.
func (r *Retries) Pause() (pause time.Duration, ok bool) {
	pause = r.pause + rand.N(r.pause) // the jitter keeps waiting requests from all retrying at once
	return pause, pause <= r.Remaining()
}
