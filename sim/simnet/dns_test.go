package simnet_test

import (
	"bytes"
	"net/netip"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/simnet"
)

func TestQueriesToPort53ReachTheDNSPort(t *testing.T) {
	resolver := netip.MustParseAddrPort("127.0.0.1:53")
	direct := netip.MustParseAddrPort("127.0.0.1:8600")
	header := func(code byte) []byte { return []byte{0, 1, 0x81, 0x80 | code} }
	const success, serverFailure, nameError, refused = 0, 2, 3, 5
	for _, c := range []struct {
		to             netip.AddrPort
		code, wantCode byte
	}{
		{resolver, success, success},
		{resolver, serverFailure, serverFailure},
		{resolver, refused, nameError},
		{direct, refused, refused},
	} {
		for _, connected := range []bool{false, true} {
			world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
				hosts["a"].SetDNSPort(direct.Port())
				server, client := hosts["a"].NewEndpoint(true), hosts["a"].NewEndpoint(true)
				succeeds(t, "Bind()", server.Bind(direct))
				if connected {
					succeeds(t, "Connect()", client.Connect(c.to))
					_, errno := client.Write([]byte("query"))
					succeeds(t, "Write()", errno)
				} else {
					_, errno := client.Send([]byte("query"), c.to)
					succeeds(t, "Send()", errno)
				}
				time.Sleep(time.Millisecond)
				b := make([]byte, 16)
				_, from, errno := server.Receive(b)
				succeeds(t, "the server's Receive()", errno)
				_, errno = server.Send(header(c.code), from)
				succeeds(t, "the server's Send()", errno)
				time.Sleep(time.Millisecond)
				n, from, errno := client.Receive(b)
				if want := header(c.wantCode); errno != 0 || from != c.to || !bytes.Equal(b[:n], want) {
					t.Errorf("after a query to %v (connected: %v), Receive() = %x from %v, %v; want %x from %v",
						c.to, connected, b[:n], from, errno, want, c.to)
				}
			})
		}
	}
}
