package check

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/api"
)

// runUDPProbe runs a UDP probe on the real network, outside the simulation.
func runUDPProbe(t *testing.T, ctx context.Context, address string) result {
	t.Helper()
	return Config{}.udp(api.CheckDefinition{UDP: address})(ctx)
}

func TestUDP(t *testing.T) { lab.Test(t, testUDP) }

func testUDP(t *testing.T, _ *lab.Lab) {
	p, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := p.LocalAddr().String()
	success := result{api.HealthPassing, "UDP connect " + address + ": Success"}

	short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if got := runUDPProbe(t, short, address); got != success {
		t.Errorf("result without a response = %+v, want %+v", got, success)
	}
	peers := make(chan net.Addr, 2)
	go func() {
		defer close(peers)
		for {
			n, peer, err := p.ReadFrom(make([]byte, 10))
			if err != nil {
				return
			}
			if n != 0 {
				t.Errorf("received %d bytes, want 0", n)
			}
			peers <- peer
			_, _ = p.WriteTo([]byte("yes, and more than one byte"), peer)
		}
	}()
	start := time.Now()
	long, cancelLong := context.WithTimeout(t.Context(), time.Minute)
	defer cancelLong()
	if got := runUDPProbe(t, long, address); got != success || time.Since(start) > 30*time.Second {
		t.Errorf("result with a response = %+v after %v, want %+v within 30s", got, time.Since(start), success)
	}
	if <-peers; <-peers == nil {
		t.Error("the server received no datagram from the second probe, want one")
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	<-peers
	start = time.Now()
	if got := runUDPProbe(t, long, address); got.status != api.HealthCritical || time.Since(start) > 30*time.Second {
		t.Errorf("result for a closed port = %+v after %v, want critical within 30s", got, time.Since(start))
	}
	if got := runUDPProbe(t, long, "127.0.0.1:none"); got.status != api.HealthCritical {
		t.Errorf("result for an invalid address = %+v, want critical", got)
	}
}

func TestStopUDPCheckWhileWaiting(t *testing.T) {
	p, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	done := make(chan result)
	go func() { done <- runUDPProbe(t, ctx, p.LocalAddr().String()) }()
	if _, _, err := p.ReadFrom(make([]byte, 1)); err != nil {
		t.Error(err)
	}
	cancel(errors.New("stopped"))
	<-done // hangs if the probe ignores the cancellation
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}
