package client

import (
	"context"
	"errors"
	"time"

	"tribune/impl/fault"
	"tribune/impl/internal/request"
)

// readTimeout is the maximum timeout of one attempt at a read or an idempotent write, excluding the wait
// time of a blocking query. The server may have to wait for a new leader, and for the leader's response.
const readTimeout = request.HoldTimeout + 8*time.Second

// Consul's error messages.
const (
	textNoServers   = "No known Consul servers"
	textRateLimited = "RPC rate limit exceeded"
)

// Do sends a request to one server after another, as long as it may be retried. See request.Retries for how long.
// Equal blocking queries share one request.
func (k *Client) Do(ctx context.Context, c *request.Call) error {
	if !k.rate.Allow() {
		k.exceeded.Inc()
		return fault.New(fault.Busy, textRateLimited)
	}
	return k.queries.Do(ctx, c, func() error { return k.sendInEpoch(ctx, c) })
}

func (k *Client) sendWithRetries(ctx context.Context, c *request.Call) error {
	var retries request.Retries
	for {
		start := time.Now()
		err := k.send(ctx, c, retries.Deadline())
		if !c.Retryable(err) {
			return err
		}
		retries.Failed(c, err, time.Since(start))
		pause, ok := retries.Pause()
		if !ok {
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

// send sends a request to the current server. A blocking query must have a connection by connectBy, unless that is zero.
func (k *Client) send(ctx context.Context, c *request.Call, connectBy time.Time) error {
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
	var err error
	if c.Blocks() && !connectBy.IsZero() {
		err = k.rpc.AwaitDial(attemptCtx, address, connectBy)
	}
	if err == nil {
		err = k.rpc.Invoke(attemptCtx, address, c.Name, c.Request, c.Response)
	}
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
