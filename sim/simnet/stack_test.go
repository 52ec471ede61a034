package simnet_test

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"tribune/netmodel"
	"tribune/sim/simnet"
)

func TestDialIPv6FromIPv4OnlyHost(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		listen(t, n.AddHost("d", netip.MustParseAddr("fd00::4")), "[::]:80")
		for _, network := range []string{"tcp", "udp"} {
			for _, address := range []string{"[fd00::4]:80", "[fd00::5]:80"} {
				if _, err := hosts["a"].Dial(t.Context(), network, address); !errors.Is(err, syscall.ENETUNREACH) {
					t.Errorf("Dial(%s, %s) from an IPv4-only host = %v, want ENETUNREACH", network, address, err)
				}
			}
		}
	})
}

func TestEphemeralPortExhaustion(t *testing.T) {
	const ports = 60999 - 32768 + 1
	for _, network := range []string{"tcp", "udp"} {
		world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
			a := hosts["a"]
			l := listen(t, hosts["b"], ":80")
			var last net.Conn
			for i := range ports {
				var err error
				if last, err = a.Dial(t.Context(), network, "b:80"); err != nil {
					t.Fatalf("Dial(%s) number %d failed: %v", network, i+1, err)
				}
				if network == "tcp" {
					if _, err := l.Accept(); err != nil {
						t.Fatalf("Accept() number %d failed: %v", i+1, err)
					}
				}
			}
			if _, err := a.Dial(t.Context(), network, "b:80"); !errors.Is(err, syscall.EADDRNOTAVAIL) {
				t.Errorf("Dial(%s) without a free port = %v, want EADDRNOTAVAIL", network, err)
			}
			if network == "tcp" {
				return
			}
			if _, err := a.ListenPacket(t.Context(), "udp", ":0"); !errors.Is(err, syscall.EADDRINUSE) {
				t.Errorf("ListenPacket(:0) without a free port = %v, want EADDRINUSE", err)
			}
			_ = last.Close()
			if _, err := a.ListenPacket(t.Context(), "udp", ":0"); err != nil {
				t.Errorf("ListenPacket(:0) with one free port = %v, want nil", err)
			}
		})
	}
}
