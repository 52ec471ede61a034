package simnet_test

import (
	"errors"
	"io"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/simnet"
)

func TestResetOnClose(t *testing.T) {
	for _, c := range []struct {
		name string
		set  func(*simnet.Endpoint)
		want error
	}{
		{"default", func(*simnet.Endpoint) {}, io.EOF},
		{"SetResetOnClose", func(e *simnet.Endpoint) { e.SetResetOnClose(true) }, syscall.ECONNRESET},
		{"set and cleared", func(e *simnet.Endpoint) { e.SetResetOnClose(true); e.SetResetOnClose(false) }, io.EOF},
	} {
		t.Run(c.name, func(t *testing.T) {
			world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
				l := listen(t, hosts["b"], ":80")
				defer func() { _ = l.Close() }()
				e := hosts["a"].NewEndpoint(false)
				if errno := e.Connect(netip.MustParseAddrPort("10.0.0.2:80")); errno != syscall.EINPROGRESS {
					t.Fatalf("Connect() = %v, want %v", errno, syscall.EINPROGRESS)
				}
				peer, err := l.Accept()
				if err != nil {
					t.Fatal(err)
				}
				defer func() { _ = peer.Close() }()
				time.Sleep(time.Second)
				if errno := e.Failure(); errno != 0 {
					t.Fatalf("Failure() after the handshake = %v, want 0", errno)
				}
				c.set(e)
				_ = e.Close()
				if _, err := peer.Read(make([]byte, 1)); !errors.Is(err, c.want) {
					t.Errorf("the peer's Read() after Close() = %v, want %v", err, c.want)
				}
			})
		})
	}
}
