package dns

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// The host names of an answer are looked up over UDP, even for a client over TCP. A recursor may serve only the client's
// transport, as through a tunnel, so such a lookup falls back to TCP.
const (
	// maxConnections limits those lookups at a recursor. dnsmasq serves 20 connections.
	maxConnections = 16
	// closedPortMemory is how long lookups go straight to TCP after one has found the recursor's UDP port closed. They cannot
	// each find that out: a host sends only about one ICMP error a second, so the others would wait for their timeout.
	closedPortMemory = 5 * time.Second
)

// A fallback is what the lookups for clients over TCP share about one recursor.
type fallback struct {
	connections chan struct{} // has an element for each

	mu       sync.Mutex
	udp      context.Context // canceled when the UDP port is found closed
	closeUDP context.CancelFunc
	closedAt time.Time
}

func newFallback() *fallback {
	f := &fallback{connections: make(chan struct{}, maxConnections)}
	f.udp, f.closeUDP = context.WithCancel(context.Background())
	return f
}

// whileUDPIsOpen returns a context that ends when a lookup finds the UDP port closed. It has ended if one did so recently.
func (f *fallback) whileUDPIsOpen() context.Context {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.udp.Err() != nil && time.Since(f.closedAt) >= closedPortMemory {
		f.udp, f.closeUDP = context.WithCancel(context.Background())
	}
	return f.udp
}

// recordClosedPort ends the contexts of whileUDPIsOpen.
func (f *fallback) recordClosedPort() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.udp.Err() == nil {
		f.closedAt = time.Now()
		f.closeUDP()
	}
}

// queryWithFallback queries a recursor over UDP, and over TCP if the recursor does not serve UDP. A recursor that is silent
// is not asked again, since it may only be unable to resolve this name.
func (r *request) queryWithFallback(ctx context.Context, addr netip.AddrPort, query *dns.Msg) (*dns.Msg, error) {
	f := r.fallbacks[addr]
	if open := f.whileUDPIsOpen(); open.Err() == nil {
		udpCtx, cancel := context.WithCancel(ctx)
		defer cancel()
		stop := context.AfterFunc(open, cancel)
		defer stop()

		udp := endpoint{"udp", addr}
		resp, err := r.queryEndpoint(udpCtx, udp, query)
		switch {
		case err == nil && resp.Rcode != dns.RcodeRefused:
			return resp, nil
		case err == nil: // the recursor may refuse only this transport
		case r.hasTimedOut(udp):
			return nil, err
		case udpCtx.Err() == nil: // the query has failed by itself, and at once
			f.recordClosedPort()
		}
	}
	return r.queryEndpoint(ctx, endpoint{"tcp", addr}, query)
}

// awaitConnection waits until a lookup may connect to the recursor. Unless it fails, the caller must call release.
func (f *fallback) awaitConnection(ctx context.Context) (release func(), err error) {
	select {
	case f.connections <- struct{}{}:
		return func() { <-f.connections }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
