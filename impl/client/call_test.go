package client

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/metrics"
	"tribune/impl/request"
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
		err := k.send(c.ctx, request.Register().NewCall(&api.RegisterRequest{}, &api.WriteResponse{}), before)
		if after := k.servers.pick(); err == nil || (after != before) != c.switches {
			t.Errorf("%s: send() = %v, current server %s -> %s; want an error, server changed = %t",
				c.description, err, before, after, c.switches)
		}
	}
	if err := k.rpc.Close(); err != nil {
		t.Error(err)
	}
}

// serveRenewals starts a server that handles the renewals of sessions with renew, and whose confirmation has the given
// age. It returns the server's address.
func serveRenewals(t *testing.T, age time.Duration, renew func() error) string {
	address := closedPorts(t, 1)[0]
	noLegacy := func(netip.Addr) bool { return false }
	port, err := rpc.Listen(address, netip.MustParseAddrPort(address), noLegacy, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	confirm := func(context.Context, api.QueryOptions) (time.Duration, error) { return age, nil }
	server := rpc.Serve(port, rpc.Handle(request.Confirmation().Name, confirm), rpc.Handle(api.MethodSessionRenew,
		func(context.Context, api.SessionRequest) (api.List[api.Session], error) {
			return api.List[api.Session]{}, renew()
		}))
	t.Cleanup(func() {
		server.Close()
		_ = port.Close()
	})
	return address
}

func TestConfirmedServerGetsItsTurnAfterNoLeader(t *testing.T) {
	for _, c := range []struct {
		description  string
		age          time.Duration // of the servers' confirmations
		datacenter   string
		refusals     int32
		wantAttempts int32
		wantErr      bool
	}{
		{"only the server is cut off", 0, "", 1, 2, false},
		{"the election takes long", 0, "", 2, 3, false},
		{"no server is confirmed", time.Hour, "", 1, 1, true},
		{"another datacenter has no leader", 0, "dc2", 1, 1, true},
	} {
		t.Run(c.description, func(t *testing.T) {
			registry := metrics.New()
			k := &Client{ctx: t.Context(), rpc: rpc.NewClient(), requests: registry.Counter("requests", "", nil),
				failed: registry.Counter("failed", "", nil)}
			defer func() { _ = k.rpc.Close() }()

			var attempts atomic.Int32
			renew := func() error {
				if attempts.Add(1) <= c.refusals {
					return fault.New(fault.NoLeader, fault.TextNoLeader)
				}
				return nil
			}
			k.servers.set([]string{serveRenewals(t, c.age, renew), serveRenewals(t, c.age, renew)})
			call := request.SessionRenew().NewCall(&api.SessionRequest{}, &api.List[api.Session]{})
			call.Datacenter = c.datacenter
			err := k.sendWithRetries(t.Context(), call)
			if got := attempts.Load(); got != c.wantAttempts || (err != nil) != c.wantErr {
				t.Errorf("sendWithRetries() = %v after %d attempts, want %d attempts and an error: %t",
					err, got, c.wantAttempts, c.wantErr)
			}
		})
	}
}
