package memory

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"
)

// A Limit bounds the sum of reservations, which it grants in the order of their arrival.
type Limit struct {
	capacity int
	reserved *semaphore.Weighted
}

// NewLimit returns a Limit without reservations.
func NewLimit(capacity int) Limit { return Limit{capacity, semaphore.NewWeighted(int64(capacity))} }

// Reserve waits for room until wait has passed or ctx ends. A size above the capacity takes all of it. If ok, the caller
// must call release once.
func (l Limit) Reserve(ctx context.Context, size int, wait time.Duration) (release func(), ok bool) {
	n := int64(min(size, l.capacity))
	if !l.reserved.TryAcquire(n) {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		if l.reserved.Acquire(ctx, n) != nil {
			return nil, false
		}
	}
	return func() { l.reserved.Release(n) }, true
}
