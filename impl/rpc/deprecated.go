package rpc

import (
	"context"
	"time"

	"tribune/impl/fault"
)

// AwaitDial connects to a server if necessary, and waits until that has succeeded or failed, so that the next request
// does not. At the deadline it returns an error of kind fault.Unavailable.
//
// Deprecated: Give the request a context with a deadline.
func (c *Client) AwaitDial(ctx context.Context, address string, deadline time.Time) error {
	l, err := c.link(address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	if l.awaitDial(ctx) != nil {
		return fault.New(fault.Unavailable, "rpc error: connect to %s: %w", address, ctx.Err())
	}
	return nil
}
