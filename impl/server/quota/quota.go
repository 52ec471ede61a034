// Package quota limits the requests per second to a server, with separate limits for reads and writes
// (Consul documentation: Agent Configuration, limits.request_limits). If enforced, a write rate of 0
// refuses clients' writes while reads continue, for example during a migration to other servers.
package quota

import (
	"math"
	"sync"

	"golang.org/x/time/rate"

	"tribune/impl/base/fault"
	"tribune/impl/base/metrics"
)

// Mode is the treatment of requests over a limit.
type Mode string

// The modes, with Consul's names.
const (
	Disabled   Mode = "disabled"
	Permissive Mode = "permissive" // allow them, and count them in a metric
	Enforcing  Mode = "enforcing"  // refuse them
)

// Limits are rates in requests per second; a negative rate is unlimited. The empty Mode is Disabled.
type Limits struct {
	Mode        Mode
	Read, Write float64
}

// burstSeconds is the size of the token bucket, in seconds' worth of requests, as in Consul.
const burstSeconds = 10

// Error messages that clients match on.
const (
	msgTryOtherServer = "rate limit exceeded, try again later or against a different server"
	msgTryLater       = "rate limit exceeded for operation that can only be performed by the leader, try again later"
)

// Quota counts requests against their limits.
type Quota struct {
	exceeded metrics.Counter

	mu          sync.Mutex
	mode        Mode
	read, write *rate.Limiter
}

// New returns a quota with the given limits, and adds its metric to r.
func New(l Limits, r *metrics.Registry) *Quota {
	q := &Quota{exceeded: r.Counter("rpc.rate_limit.exceeded", "requests over limits.request_limits", nil)}
	q.Set(l)
	return q
}

// Set changes the limits.
func (q *Quota) Set(l Limits) {
	limiter := func(perSecond float64) *rate.Limiter {
		if perSecond < 0 {
			return rate.NewLimiter(rate.Inf, 0)
		}
		size := int(min(burstSeconds*perSecond, math.MaxInt32))
		if perSecond > 0 {
			size = max(size, 1) // a bucket of size 0 would refuse everything
		}
		return rate.NewLimiter(rate.Limit(perSecond), size)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.mode = l.Mode
	q.read = limiter(l.Read)
	q.write = limiter(l.Write)
}

// Take counts a request. In mode Enforcing, it returns an error for a request over the limit: of kind fault.Later
// for a write on the leader, which no other server could serve, and otherwise of kind fault.Busy.
// isLeader reports whether this server is the leader.
func (q *Quota) Take(write bool, isLeader func() bool) error {
	q.mu.Lock()
	mode, limit := q.mode, q.read
	if write {
		limit = q.write
	}
	q.mu.Unlock()
	if mode == "" || mode == Disabled || limit.Allow() {
		return nil
	}
	q.exceeded.Inc()
	switch {
	case mode == Permissive:
		return nil
	case write && isLeader():
		return fault.New(fault.Later, msgTryLater)
	}
	return fault.New(fault.Busy, msgTryOtherServer)
}
