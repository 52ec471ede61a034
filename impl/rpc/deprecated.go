package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc/connectivity"

	"tribune/impl/fault"
)

// AwaitDial connects to a server if necessary, and waits until that has succeeded or failed, so that the next request
// does not. At the deadline it returns an error of kind fault.Unavailable.
//
// Deprecated: Give the request a context with a deadline.
func (c *Client) AwaitDial(ctx context.Context, address string, deadline time.Time) error {
	conn, err := c.conn(address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for {
		state := conn.GetState()
		if state != connectivity.Idle && state != connectivity.Connecting {
			return nil
		}
		conn.Connect()
		if !conn.WaitForStateChange(ctx, state) {
			return fault.New(fault.Unavailable, "rpc error: connect to %s: %w", address, ctx.Err())
		}
	}
}
