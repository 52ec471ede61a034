package memory

import (
	"context"
	"sync"

	"tribune/impl/fault"
)

const maxHeld = 512 << 20

// A Budget limits the memory of the large responses that an agent has received from servers, and that its clients have
// not finished reading. The zero value is ready to use.
type Budget struct {
	mu   sync.Mutex
	held int
}

// An account is one client's share of a budget, whose mutex guards it.
type account struct {
	budget *Budget
	held   int
	closed bool
}

type accountKey struct{}

// Open returns the context for a client's read, in which Charge takes effect until release is called.
func (b *Budget) Open(ctx context.Context) (_ context.Context, release func()) {
	a := &account{budget: b}
	return context.WithValue(ctx, accountKey{}, a), func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.held -= a.held
		a.held, a.closed = 0, true
	}
}

// Exempt returns a context in which Charge has no effect. It is for writes, whose responses must not be refused.
func Exempt(ctx context.Context) context.Context { return context.WithValue(ctx, accountKey{}, nil) }

// Charge charges a large response to the budget of ctx, if there is one, in place of an earlier response to the same
// read. It returns an error of kind fault.Busy if the responses of other reads leave no room for it.
func Charge(ctx context.Context, response any) error {
	if ctx.Value(accountKey{}) == nil {
		return nil
	}
	return ChargeSize(ctx, Size(response))
}

// Charged returns the size of the response that ctx is charged with, or 0.
func Charged(ctx context.Context) int {
	a, ok := ctx.Value(accountKey{}).(*account)
	if !ok {
		return 0
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	return a.held
}

// ChargeSize is like Charge, given the Size of the response.
func ChargeSize(ctx context.Context, size int) error {
	a, ok := ctx.Value(accountKey{}).(*account)
	if !ok || size <= Large {
		return nil
	}
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	switch others := b.held - a.held; {
	case a.closed: // a cache's fetch may outlive the read that began it
	case others > 0 && others+size > maxHeld:
		return fault.New(fault.Busy, "this agent is buffering too many large responses for slow clients: "+
			"try again later, or read less at a time")
	default:
		b.held, a.held = others+size, size
	}
	return nil
}
