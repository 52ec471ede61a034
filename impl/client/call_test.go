package client

import (
	"context"
	"net"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/internal/request"
	"tribune/impl/metrics"
	"tribune/impl/rpc"
)

// closedPorts returns n different loopback addresses whose listeners have been closed.
func closedPorts(t *testing.T, n int) (addresses []string) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = l.Close() }()
		addresses = append(addresses, l.Addr().String())
	}
	return addresses
}

// TestCancelledRequestIsNotServerFailure sends requests to addresses on which no server listens.
func TestCancelledRequestIsNotServerFailure(t *testing.T) {
	registry := metrics.New()
	k := &Client{rpc: rpc.NewClient(), requests: registry.Counter("requests", "", nil),
		failed: registry.Counter("failed", "", nil)}
	k.servers.set(closedPorts(t, 2))
	cancelled, cancelNow := context.WithCancel(t.Context())
	cancelNow()
	expired, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	for _, c := range []struct {
		description string
		ctx         context.Context
		switches    bool
	}{{"cancelled request", cancelled, false}, {"deadline passed", expired, true}, {"port closed", t.Context(), true}} {
		before := k.servers.pick()
		err := k.send(c.ctx, request.Register().NewCall(&api.RegisterRequest{}, &api.WriteResponse{}))
		if after := k.servers.pick(); err == nil || (after != before) != c.switches {
			t.Errorf("%s: send() = %v, current server %s -> %s; want an error, server changed = %t",
				c.description, err, before, after, c.switches)
		}
	}
	if err := k.rpc.Close(); err != nil {
		t.Error(err)
	}
}
