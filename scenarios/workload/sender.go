package workload

import (
	"context"
	"time"

	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
	"tribune/sim"
)

// retryPause is the pause before a request that failed is repeated. It is the precision with which the end of an outage
// is known.
const retryPause = 100 * time.Millisecond

// A sender times the requests of one application, or of all KV clients together. Both start each request on schedule, in a
// goroutine of its own: waiting for responses would leave the slow periods with the fewest samples (coordinated omission).
type sender struct {
	world  *sim.World
	record func(meter.Request)
	active func() bool // reports whether it may still write

	lastWrite time.Duration // when a write last succeeded
	retrying  bool          // a goroutine repeats a failed write
}

// measure calls send, and records the request with its times. Like send, it reports whether the request succeeded.
func (s *sender) measure(request meter.Request, send func() bool) bool {
	request.Call = s.world.Now()
	request.OK = send()
	request.Return = s.world.Now()
	if request.OK && request.Write {
		s.lastWrite = request.Return
	}
	s.record(request)
	return request.OK
}

// retry follows a write that has just failed. It calls write until some write succeeds or the sender is no longer
// active, unless another goroutine already does so. Otherwise the shortest outage would last until the next regular write.
func (s *sender) retry(ctx context.Context, write func()) {
	if s.retrying {
		return
	}
	s.retrying = true
	defer func() { s.retrying = false }()
	failed := s.world.Now()
	for {
		base.Sleep(ctx, retryPause)
		if ctx.Err() != nil || !s.active() || s.lastWrite > failed {
			return
		}
		write()
	}
}
