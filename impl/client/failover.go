package client

import (
	"context"
	"slices"
	"time"

	"tribune/impl/request/cutoff"
	"tribune/impl/rpc"
)

const (
	// askTimeout is how long a refused request waits to hear of a confirmed server, which may have to ask others first.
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
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	return k.replace(ctx, address, func(ctx context.Context, other string) bool {
		return cutoff.Ask(ctx, k.rpc, other, "").After(since)
	})
}

func (k *Client) replace(ctx context.Context, address string, suits func(context.Context, string) bool) bool {
	others := slices.DeleteFunc(k.servers.all(), func(other string) bool { return other == address })
	found := rpc.First(ctx, others, suits)
	k.servers.prefer(found)
	return found != ""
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
		theirs := cutoff.Ask(ctx, k.rpc, other, "")
		if confirmed.Sub(theirs) > maxConfirmationLag {
			// This confirmation still does not count, since the queries may not get through to their new server.
			k.servers.prefer(address)
			k.rpc.Withdraw(other)
		}
		if theirs.Before(oldest) {
			oldest = theirs
		}
	}
	return oldest
}

// hasOnlyServer reports whether the restart of one server is an outage for this agent. Such a cluster is small enough for
// frequent confirmations.
func (k *Client) hasOnlyServer() bool { return k.servers.count() == 1 }
