package request

import (
	"context"
	"time"

	"tribune/impl/base/fault"
	"tribune/impl/rpc"
)

// An agent gives up on a read early if its server seems lost, since another server usually responds sooner. But that
// discards a response that was only slow, and the next attempt may fare no better. So an agent does that at most once
// for each read. The read then gets another attempt however late it is, and that attempt is patient. If its server is
// really lost, patience has used up the time for retries, so a last attempt follows.

// Forward sends c to the server at address, with a prefix before its name; see rpc.Client.Forward.
func (c *Call) Forward(ctx context.Context, client *rpc.Client, address, prefix string) error {
	err := client.Forward(ctx, address, prefix+c.Name, c.rpcKind(), c.Request, c.Response)
	if !c.Writes() && fault.Of(err) == fault.Unknown {
		c.recordLoss(ctx, err)
	}
	return err
}

// IsPatient reports whether the next attempt at c must not be given up early.
func (c *Call) IsPatient() bool { return c.Kind == Write || c.discarded > 0 }

// TakeOwedAttempt reports whether c gets another attempt even if its time for retries is over. That is true at most twice.
func (c *Call) TakeOwedAttempt() bool {
	isOwed := c.isOwed
	c.isOwed = false
	return isOwed
}

func (c *Call) rpcKind() rpc.Kind {
	switch {
	case c.Kind == Write:
		return rpc.Once
	case c.Blocks() && c.IsPatient():
		return rpc.PatientBlocking
	case c.Blocks():
		return rpc.Blocking
	case c.IsPatient():
		return rpc.Patient
	}
	return rpc.Repeatable
}

// recordLoss records that an attempt at a read was sent, and has ended with err instead of a response.
func (c *Call) recordLoss(ctx context.Context, err error) {
	deadline, isLimited := ctx.Deadline() // gRPC can report a deadline before the context does
	timedOut := isLimited && !time.Now().Before(deadline)
	switch {
	case timedOut:
	case c.Blocks() && !rpc.IsTruncated(err):
		return // a query that was still waiting has lost nothing
	case !c.Blocks() && !c.IsPatient() && !rpc.IsWithdrawn(err):
		return // the connection has failed, so this agent has not given up early
	}
	c.discarded++
	lostItsNextServer := c.discarded == 2 && !timedOut
	c.isOwed = c.discarded == 1 || lostItsNextServer
}
