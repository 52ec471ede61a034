package local

import (
	"context"
	"sync/atomic"
	"time"
)

// A change of the agent's own state needs no server, and a program that waits long for the response to a heartbeat
// misses its TTL. So a flush waits only as long as the servers keep responding.
const (
	flushTimeout = 10 * time.Second // bounds the whole wait
	// silenceTimeout is how long a flush waits for the next response.
	silenceTimeout = time.Second
	// outageTimeout replaces silenceTimeout once that has expired. It is enough to notice servers that are back.
	outageTimeout = 200 * time.Millisecond
)

// progress tracks whether the catalog responds to a syncer.
type progress struct {
	last    atomic.Pointer[time.Time] // of a response
	stalled atomic.Bool               // a flush has given up since the last response
}

func (p *progress) record() {
	p.last.Store(new(time.Now()))
	p.stalled.Store(false)
}

func (p *progress) timeout() time.Duration {
	if p.stalled.Load() {
		return outageTimeout
	}
	return silenceTimeout
}

// flush is State.Flush.
func (s *syncer) flush(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	seen := s.progress.last.Load()
	silence := time.NewTimer(s.progress.timeout())
	defer silence.Stop()
	pushed := make(chan struct{})
	flushes := s.flushes
	for {
		select {
		case flushes <- pushed:
			flushes = nil
		case <-silence.C:
			last := s.progress.last.Load()
			if last == seen {
				s.progress.stalled.Store(true)
				return
			}
			seen = last
			silence.Reset(silenceTimeout - time.Since(*last))
		case <-pushed:
			return
		case <-s.done:
			return
		case <-ctx.Done():
			return
		}
	}
}

// pendingFlushes returns the channels of concurrent flushes.
func (s *syncer) pendingFlushes() (all []chan struct{}) {
	for {
		select {
		case pushed := <-s.flushes:
			all = append(all, pushed)
		default:
			return all
		}
	}
}
