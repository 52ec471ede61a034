package server

import (
	"context"
	"runtime"
	"sync"
)

// A round is one exchange with other servers, whose result several requests share. They all joined it before it
// began, so the result says something about a moment after their arrival.
type round[Result any] struct {
	done   chan struct{}
	result Result // set once done is closed
}

// rounds batches concurrent requests into rounds.
type rounds[Result any] struct {
	mu   sync.Mutex
	next *round[Result]
	kick chan struct{}
}

func newRounds[Result any]() *rounds[Result] { return &rounds[Result]{kick: make(chan struct{}, 1)} }

// join returns a round that has not begun yet.
func (b *rounds[Result]) join() *round[Result] {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = &round[Result]{done: make(chan struct{})}
		b.kick <- struct{}{} // run has received the kick of the previous round
	}
	return b.next
}

func (b *rounds[Result]) take() *round[Result] {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.next
	b.next = nil
	return r
}

// run calls exchange for each requested round, one at a time, until ctx ends.
func (b *rounds[Result]) run(ctx context.Context, exchange func() Result) {
	for b.runNext(ctx, exchange) {
	}
}

// runNext waits until a round is requested, and calls exchange for it. It returns false if ctx ends first.
func (b *rounds[Result]) runNext(ctx context.Context, exchange func() Result) bool {
	select {
	case <-ctx.Done():
		return false
	case <-b.kick:
	}
	runtime.Gosched() // on a busy server, the requests that are ready to run can still join
	r := b.take()
	r.result = exchange()
	close(r.done)
	return true
}
