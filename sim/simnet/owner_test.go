package simnet_test

import (
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/simnet"
)

// succeeds ends the test unless a call has succeeded, or has begun a handshake.
func succeeds(t *testing.T, call string, errno syscall.Errno) {
	t.Helper()
	if errno != 0 && errno != syscall.EINPROGRESS {
		t.Fatalf("%s = %v, want success", call, errno)
	}
}

// serveAs opens a listener and a datagram socket of one process.
func serveAs(t *testing.T, s *simnet.Stack, owner string, port uint16) (listener *simnet.Endpoint) {
	t.Helper()
	address := netip.AddrPortFrom(netip.IPv4Unspecified(), port)
	listener = s.NewEndpointOf(owner, false)
	listener.SetOptions(simnet.Options{}) // must keep the owner
	succeeds(t, "Bind()", listener.Bind(address))
	succeeds(t, "Listen()", listener.Listen())
	succeeds(t, "Bind() for datagrams", s.NewEndpointOf(owner, true).Bind(address))
	return listener
}

// connectAs opens a stream of one process, and returns once the listener has accepted it.
func connectAs(t *testing.T, s *simnet.Stack, owner, address string, listener *simnet.Endpoint) *simnet.Endpoint {
	t.Helper()
	e := s.NewEndpointOf(owner, false)
	succeeds(t, "Connect()", e.Connect(netip.MustParseAddrPort(address)))
	time.Sleep(time.Second)
	_, errno := listener.Accept()
	succeeds(t, "Accept()", errno)
	return e
}

func TestKillOwnerSparesOtherProcesses(t *testing.T) {
	for killed, spared := range map[string]string{"": "side", "side": ""} {
		world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
			a := hosts["a"]
			ended := connectAs(t, hosts["b"], "", "10.0.0.1:80", serveAs(t, a, killed, 80))
			kept := connectAs(t, hosts["b"], "", "10.0.0.1:81", serveAs(t, a, spared, 81))
			a.KillOwner(killed)
			time.Sleep(time.Second)
			if n, errno := ended.Read(make([]byte, 1)); n != 0 || errno != 0 {
				t.Errorf("after KillOwner(%q), Read() from that process = %d, %v; want the end of the stream", killed, n, errno)
			}
			if _, errno := kept.Read(make([]byte, 1)); errno != syscall.EAGAIN {
				t.Errorf("after KillOwner(%q), Read() from the other process = %v, want EAGAIN", killed, errno)
			}
			var bound []string
			for _, s := range a.Sockets() {
				if s.Remote == "" {
					bound = append(bound, s.Protocol+" "+s.Local+" "+s.Owner)
				}
			}
			if want := []string{"tcp 0.0.0.0:81 " + spared, "udp 0.0.0.0:81 " + spared}; !slices.Equal(bound, want) {
				t.Errorf("after KillOwner(%q), Sockets() has %q, want %q", killed, bound, want)
			}
		})
	}
}

func TestResetConnsSparesStreamsBetweenProcessesOfHost(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		listener := serveAs(t, hosts["a"], "side", 80)
		local := connectAs(t, hosts["a"], "", "127.0.0.1:80", listener)
		remote := connectAs(t, hosts["b"], "", "10.0.0.1:80", listener)
		n.ResetConns("a")
		if _, errno := local.Read(make([]byte, 1)); errno != syscall.EAGAIN {
			t.Errorf("after ResetConns(a), Read() on a = %v, want EAGAIN", errno)
		}
		if _, errno := remote.Read(make([]byte, 1)); errno != syscall.ECONNRESET {
			t.Errorf("after ResetConns(a), Read() on b = %v, want ECONNRESET", errno)
		}
	})
}
