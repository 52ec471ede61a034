package memory

import (
	"cmp"
	"context"
	"sync"

	"tribune/impl/base/fault"
	"tribune/impl/base/sizes"
)

// A Budget limits the memory of the responses that an agent has received from servers, and that its clients have
// not finished reading. The zero value is ready to use.
type Budget struct {
	// Limit is in bytes; zero selects the default. Responses above Large have their own limit of twice as much, so that
	// a few of them do not keep out all others.
	Limit int

	mu            sync.Mutex
	readers       map[*Result]int
	large, medium int // bytes
}

// A Result stands for a response in memory. It counts once, however many reads share it.
type Result struct{ size int }

// An account is one client's share of a budget, whose mutex guards it.
type account struct {
	budget *Budget
	result *Result
	closed bool
}

type accountKey struct{}

// Open returns the context for a client's read, in which Charge takes effect until release is called.
func (b *Budget) Open(ctx context.Context) (_ context.Context, release func()) {
	a := &account{budget: b}
	return context.WithValue(ctx, accountKey{}, a), func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.drop(a)
		a.closed = true
	}
}

func (b *Budget) limit() int { return cmp.Or(b.Limit, sizes.Default().Responses) }

// counter returns the sum that r counts toward, and its limit.
func (b *Budget) counter(r *Result) (held *int, limit int) {
	if r.size > Large {
		return &b.large, 2 * b.limit()
	}
	return &b.medium, b.limit()
}

// hold charges an empty account with r.
func (b *Budget) hold(a *account, r *Result) error {
	if b.readers[r] == 0 {
		held, limit := b.counter(r)
		if *held > 0 && *held+r.size > limit {
			return fault.New(fault.Busy, "this agent is buffering too many large responses for slow clients "+
				"(limit: %s): try again later, read less at a time, or raise limits.response_buffer_size", sizes.Format(limit))
		}
		*held += r.size
	}
	if b.readers == nil {
		b.readers = map[*Result]int{}
	}
	b.readers[r]++
	a.result = r
	return nil
}

// drop empties an account.
func (b *Budget) drop(a *account) {
	r := a.result
	if r == nil {
		return
	}
	a.result = nil
	b.readers[r]--
	if b.readers[r] == 0 {
		delete(b.readers, r)
		held, _ := b.counter(r)
		*held -= r.size
	}
}

// Exempt returns a context in which Charge has no effect. It is for writes, whose responses must not be refused.
func Exempt(ctx context.Context) context.Context { return context.WithValue(ctx, accountKey{}, nil) }

// Charge charges a response that is not small to the budget of ctx, if there is one, in place of an earlier response to
// the same read. It returns an error of kind fault.Busy if the responses of other reads leave no room for it.
func Charge(ctx context.Context, response any) error {
	if ctx.Value(accountKey{}) == nil {
		return nil
	}
	return ChargeSize(ctx, Size(response))
}

// ChargeSize is like Charge, for a response whose Size is known.
func ChargeSize(ctx context.Context, size int) error {
	a, ok := ctx.Value(accountKey{}).(*account)
	if !ok || size <= SmallFor(a.budget.limit()) {
		return nil
	}
	return Share(ctx, &Result{size})
}

// Charged returns the result that ctx is charged with, or nil.
func Charged(ctx context.Context) *Result {
	a, ok := ctx.Value(accountKey{}).(*account)
	if !ok {
		return nil
	}
	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()
	return a.result
}

// Share is like Charge, for what Charged has returned for another read.
func Share(ctx context.Context, r *Result) error {
	a, ok := ctx.Value(accountKey{}).(*account)
	if !ok || r == nil {
		return nil
	}
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if a.closed { // a cache's fetch may outlive the read that began it
		return nil
	}
	b.drop(a)
	return b.hold(a, r)
}
