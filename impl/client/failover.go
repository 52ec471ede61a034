package client

import (
	"context"
	"slices"
	"time"

	"tribune/impl/internal/cutoff"
	"tribune/impl/rpc"
)

const (
	// askTimeout is how long a server may take to say when it was confirmed. It may have to ask other servers first.
	askTimeout = 3 * time.Second
	// maxConfirmationLag is how much older than another server's confirmation that of a healthy server can be.
	maxConfirmationLag = 3 * time.Second
)

// replaceSilent implements rpc.Failover. The first other server that responds becomes the current one.
func (k *Client) replaceSilent(ctx context.Context, silent string) bool {
	return k.replace(ctx, silent, k.rpc.Responds)
}

// replaceCutOff looks for another server than the one at address that has been confirmed after the time since. It makes
// that server the current one, and reports whether it found one.
func (k *Client) replaceCutOff(ctx context.Context, address string, since time.Time) bool {
	return k.replace(ctx, address, func(ctx context.Context, other string) bool {
		return k.confirmationOf(ctx, other).After(since)
	})
}

func (k *Client) replace(ctx context.Context, address string, suits func(context.Context, string) bool) bool {
	others := slices.DeleteFunc(k.servers.all(), func(other string) bool { return other == address })
	found := rpc.First(ctx, others, suits)
	k.servers.prefer(found)
	return found != ""
}

// confirmationOf returns the time at which a server was last confirmed, or the zero time.
func (k *Client) confirmationOf(ctx context.Context, address string) time.Time {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return cutoff.Ask(ctx, k.rpc, address, "")
}

// ConfirmationAge returns how long ago this agent last reached a leader, or a majority that was electing one.
func (k *Client) ConfirmationAge(ctx context.Context) time.Duration { return k.contact.Age(ctx) }

// askForConfirmation implements cutoff.AskFunc. It begins with the current server, and then takes the others in turn.
//
// A confirmation says that the blocking queries would have heard of a change. That is true only of the queries at the
// server that gave it. So each other server with blocking queries must be confirmed too, or its queries move.
func (k *Client) askForConfirmation(ctx context.Context, attempt int) time.Time {
	address := k.servers.at(attempt)
	if address == "" {
		return time.Time{}
	}
	confirmed := cutoff.Ask(ctx, k.rpc, address, "")
	if confirmed.IsZero() {
		return confirmed
	}
	oldest := confirmed
	for _, other := range k.rpc.Blocked() {
		if other == address {
			continue
		}
		switch theirs := k.confirmationOf(ctx, other); {
		case confirmed.Sub(theirs) > maxConfirmationLag:
			k.servers.prefer(address)
			k.rpc.Withdraw(other)
		case theirs.Before(oldest):
			oldest = theirs
		}
	}
	return oldest
}

// hasOnlyServer reports whether the restart of one server is an outage for this agent. Such a cluster is small enough for
// frequent confirmations.
func (k *Client) hasOnlyServer() bool { return k.servers.count() == 1 }
