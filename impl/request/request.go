package request

import (
	"context"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Kind describes the side effects of a request, which determine whether it may be retried.
type Kind int

const (
	// Write changes the replicated state or has another side effect, as EventFire does. It is retried only if
	// it is known not to have been applied.
	Write Kind = iota
	// IdempotentWrite is a write that may safely be applied twice.
	IdempotentWrite
	// Read is a read, or another request that may safely be repeated, such as Keyring or CASign. It ignores
	// QueryOptions.MinQueryIndex.
	Read
	// BlockingRead is a read that can wait for its result to change.
	BlockingRead
)

// Spec describes a request.
type Spec struct {
	Name string // RPC method name; part of the wire protocol, so it must not change
	Kind Kind
	// AnyServer lets whichever server of the datacenter receives the request handle it, exempt from the
	// servers' rate limits. Other requests go to the leader, except for stale reads.
	AnyServer bool
	// Unlimited exempts a request of operators from the servers' rate limits, since they need it most under overload.
	Unlimited bool
	// ServersOnly marks a request that client agents never send.
	ServersOnly bool
	// Slow marks a read that a sound server may take long to answer. A client agent waits for it as long as for a write.
	Slow bool
}

// Writes reports whether the request is of kind Write or IdempotentWrite.
func (s Spec) Writes() bool { return s.Kind == Write || s.Kind == IdempotentWrite }

// Retryable reports whether a client agent may send the request to another server after the error err. A server
// that forwards it to the leader also retries after fault.NoLeader and fault.NotLeader.
func (s Spec) Retryable(err error) bool {
	kind := fault.Of(err)
	return kind == fault.Unavailable || kind == fault.Unknown && s.Kind != Write
}

// Method is a Spec with the types of its request and response. Req is or embeds api.QueryOptions or
// api.WriteOptions, unless only servers send it.
type Method[Req, Resp any] Spec

// Backend executes requests. It is a server or a client agent.
type Backend interface {
	// Do executes c.Request and fills in c.Response.
	Do(ctx context.Context, c *Call) error
}

// Do sends a request to b. After an error of kind fault.Unknown a write may or may not have taken
// effect; see fault.Kind for the kinds which guarantee that it has not.
func (m Method[Req, Resp]) Do(ctx context.Context, b Backend, req Req) (Resp, error) {
	var resp Resp
	err := b.Do(ctx, m.NewCall(&req, &resp))
	return resp, err
}

// NewCall returns a call that sends req and stores the response in resp.
func (m Method[Req, Resp]) NewCall(req *Req, resp *Resp) *Call {
	c := &Call{Spec: Spec(m), Request: req, Response: resp}
	switch r := c.Request.(type) {
	case interface{ AsQueryOptions() *api.QueryOptions }:
		c.Query = r.AsQueryOptions()
		c.Datacenter, c.Token = c.Query.Datacenter, &c.Query.Token
		if m.Kind != BlockingRead {
			c.Query.MinQueryIndex = 0
		}
	case interface{ AsWriteOptions() *api.WriteOptions }:
		o := r.AsWriteOptions()
		c.Datacenter, c.Token = o.Datacenter, &o.Token
	}
	return c
}

// Call is a request in progress.
type Call struct {
	Spec
	Request  any // points to the method's Req
	Response any // points to the method's Resp

	Datacenter string            // if empty, the local datacenter
	Token      *string           // points into Request; nil if Request has no options
	Query      *api.QueryOptions // points into Request; nil if Request has no QueryOptions

	waitUntil time.Time
	discarded int  // attempts whose response, or the work on it, was thrown away; see forward.go
	isOwed    bool // see TakeOwedAttempt
}

// Attempt prepares c for being sent, and returns how long a server may block on it. A blocking
// query that is retried waits only for the remainder of its original wait time.
func (c *Call) Attempt(times api.QueryTimes) time.Duration {
	if !c.Blocks() {
		return 0
	}
	if c.waitUntil.IsZero() {
		c.waitUntil = time.Now().Add(times.Wait(c.Query.MaxQueryTime))
	} else {
		c.Query.WaitUntil(c.waitUntil)
	}
	wait := times.Wait(c.Query.MaxQueryTime)
	return wait + wait/16 // servers add up to a sixteenth as jitter
}
