package replicas

import (
	"context"
	"errors"
	"time"
)

// restAfterRound returns how long a server rests after it has recorded and hashed for the given time.
func restAfterRound(busy time.Duration) time.Duration { return max(busy, 500*time.Millisecond) }

// restAfterRows is like restAfterRound, for a list of rows. Lists are usually short, and several callers may wait for theirs.
func restAfterRows(busy time.Duration) time.Duration { return 9 * busy }

// Pause returns how long a leader must wait after a round of the given duration. It is longer than the rest that each
// server takes by itself, so that the next round finds all of them ready.
func Pause(round time.Duration) time.Duration { return 2 * restAfterRound(round) }

// A pacer admits one job at a time, and rests after each. Without TLS anybody can send the requests of a round, so a server
// cannot leave the pauses to its leader.
type pacer struct {
	rest func(busy time.Duration) time.Duration
	free chan time.Time // holds the end of the rest, unless a job runs or is the next to run
}

func newPacer(rest func(busy time.Duration) time.Duration) pacer {
	p := pacer{rest: rest, free: make(chan time.Time, 1)}
	p.free <- time.Time{}
	return p
}

var errResting = errors.New("it is busy with another comparison, or rests after one")

// admit waits until a job may begin. The job must call done once, at its end.
func (p pacer) admit(ctx context.Context) (done func(), err error) {
	var rested time.Time
	select {
	case rested = <-p.free:
	case <-ctx.Done():
		return nil, errResting
	}
	select {
	case <-time.After(time.Until(rested)):
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		p.free <- rested
		return nil, errResting
	}
	began := time.Now()
	return func() { p.free <- time.Now().Add(p.rest(time.Since(began))) }, nil
}
