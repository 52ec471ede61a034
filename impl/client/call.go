package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"tribune/impl/fault"
	"tribune/impl/internal/request"
)

// holdTimeout is the time for which a request is retried after its first failure (Consul:
// performance.rpc_hold_timeout). Without a leader, a server holds a request for the same time.
const holdTimeout = 7 * time.Second

// readTimeout is the maximum timeout of one attempt at a read or an idempotent write, excluding the wait
// time of a blocking query. The server may have to wait for a new leader, and for the leader's response.
const readTimeout = holdTimeout + 8*time.Second

// Consul's error messages.
const (
	textNoServers   = "No known Consul servers"
	textRateLimited = "RPC rate limit exceeded"
)

// Do sends a request to one server after another, as long as it may be retried. Retries start within holdTimeout,
// which is counted from the first failure, since a blocking query may have waited a long time before it failed.
// Equal blocking queries share one request.
func (k *Client) Do(ctx context.Context, c *request.Call) error {
	if !k.rate.Allow() {
		k.exceeded.Inc()
		return fault.New(fault.Busy, textRateLimited)
	}
	return k.queries.Do(ctx, c, func() error { return k.sendInEpoch(ctx, c) })
}

func (k *Client) sendWithRetries(ctx context.Context, c *request.Call) error {
	var deadline time.Time
	for {
		err := k.send(ctx, c)
		if !c.Retryable(err) {
			return err
		}
		if deadline.IsZero() {
			deadline = time.Now().Add(holdTimeout)
		}
		pause := holdTimeout/32 + rand.N(holdTimeout/32)
		if time.Until(deadline) < pause {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-k.ctx.Done():
			return err
		case <-time.After(pause):
		}
	}
}

// send sends a request to the current server.
func (k *Client) send(ctx context.Context, c *request.Call) error {
	timeout := k.config.RPC.Timeout
	if c.Kind != request.Write {
		if timeout <= 0 || timeout > readTimeout {
			timeout = readTimeout
		}
		timeout += c.Attempt(k.config.Query)
	}
	address := k.servers.pick()
	if address == "" {
		return fault.New(fault.Unavailable, textNoServers)
	}
	attemptCtx := ctx
	if timeout > 0 {
		var cancel context.CancelFunc
		attemptCtx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	k.requests.Inc()
	err := k.rpc.Invoke(attemptCtx, address, c.Name, c.Request, c.Response)
	if err == nil {
		k.cluster.contact.Store(new(time.Now()))
	}
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) { // a cancelled request is not the server's failure
		k.failed.Inc()
		switch fault.Of(err) {
		case fault.Unavailable, fault.Unknown, fault.NoLeader: // another server may still know the leader
			k.servers.markFailed(address)
		}
	}
	return err
}
