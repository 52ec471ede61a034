package simnet_test

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

func TestSockets(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		l := listen(t, hosts["b"], ":80")
		defer func() { _ = l.Close() }()
		p, err := hosts["b"].ListenPacket(t.Context(), "udp", ":53")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = p.Close() }()
		c := dial(t, hosts["a"], "b:80")
		defer func() { _ = c.Close() }()
		time.Sleep(time.Second)
		remove := n.Add(simnet.Block("cut", nil))
		defer remove()
		if _, err := c.Write([]byte("hello")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		local := c.LocalAddr().String()
		want := []simnet.Socket{
			{Protocol: "tcp", State: "listen", Local: "0.0.0.0:80", Unread: 1},
			{Protocol: "tcp", State: "established", Local: "10.0.0.2:80", Remote: local, Peer: "a"},
			{Protocol: "udp", State: "open", Local: "0.0.0.0:53"},
		}
		if got := hosts["b"].Sockets(); !slices.Equal(got, want) {
			t.Errorf("Sockets() of b = %+v, want %+v", got, want)
		}
		want = []simnet.Socket{{
			Protocol: "tcp", State: "established", Local: local, Remote: "10.0.0.2:80", Peer: "b", Unsent: 5,
		}}
		if got := hosts["a"].Sockets(); !slices.Equal(got, want) {
			t.Errorf("Sockets() of a = %+v, want %+v", got, want)
		}
	})
}

func TestReceived(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		l := listen(t, hosts["b"], ":80")
		defer func() { _ = l.Close() }()
		c := dial(t, hosts["a"], "b:80")
		defer func() { _ = c.Close() }()
		write := func(text string) {
			if _, err := c.Write([]byte(text)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		write("hello")
		remove := n.Add(simnet.Block("cut", nil))
		defer remove()
		write("lost")
		want := map[netip.AddrPort]uint64{netip.MustParseAddrPort(c.LocalAddr().String()): 5}
		if got := hosts["b"].Received(80, []string{"a"}); !maps.Equal(got, want) {
			t.Errorf("Received(80, a) = %v, want %v", got, want)
		}
		if got := hosts["b"].Received(80, []string{"c"}); len(got) > 0 {
			t.Errorf("Received(80, c) = %v, want no streams", got)
		}
		if got := hosts["b"].Received(81, []string{"a"}); len(got) > 0 {
			t.Errorf("Received(81, a) = %v, want no streams", got)
		}
	})
}

// TestBrokenStreamCountsUntilClosed breaks streams of b and counts the streams that b holds.
func TestBrokenStreamCountsUntilClosed(t *testing.T) {
	resetConns := func(n *simnet.Network, _ map[string]*simnet.Stack) { n.ResetConns("b") }
	for _, c := range []struct {
		name        string
		inject      func(*simnet.Network, map[string]*simnet.Stack)
		release     func(l net.Listener, client net.Conn, b *simnet.Stack)
		wantStreams int // number of streams afterwards
	}{
		{"reset and closed", resetConns, func(_ net.Listener, client net.Conn, _ *simnet.Stack) {
			_ = client.Close()
		}, 1},
		{"reset before it was accepted", resetConns, func(l net.Listener, _ net.Conn, _ *simnet.Stack) {
			_ = l.Close()
		}, 1},
		{"reset and killed", resetConns, func(_ net.Listener, _ net.Conn, b *simnet.Stack) { b.Kill() }, 0},
		{"reset and crashed", resetConns, func(_ net.Listener, _ net.Conn, b *simnet.Stack) { b.Crash() }, 0},
		{"timed out and closed", func(_ *simnet.Network, hosts map[string]*simnet.Stack) {
			hosts["a"].Crash()
			time.Sleep(time.Hour)
		}, func(_ net.Listener, client net.Conn, _ *simnet.Stack) { _ = client.Close() }, 1},
	} {
		world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
			b := hosts["b"]
			listen(t, hosts["a"], ":80")
			l := listen(t, b, ":80")
			client := dial(t, b, "a:80")
			dial(t, hosts["a"], "b:80")
			time.Sleep(time.Second)
			c.inject(n, hosts)
			broken := slices.DeleteFunc(b.Sockets(), func(s simnet.Socket) bool { return s.State != "broken" })
			if b.Streams() != 2 || len(broken) != 2 {
				t.Errorf("%s: Streams() = %d, broken sockets = %+v; want 2 of each", c.name, b.Streams(), broken)
			}
			c.release(l, client, b)
			if b.Streams() != c.wantStreams {
				t.Errorf("%s: Streams() after the release = %d, want %d", c.name, b.Streams(), c.wantStreams)
			}
		})
	}
}

func TestFailedDialLeavesNoStream(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
		if c, err := hosts["b"].Dial(t.Context(), "tcp", "a:80"); err == nil {
			t.Errorf("Dial() without a listener connected to %v, want an error", c.RemoteAddr())
		}
		if got := hosts["b"].Streams(); got != 0 {
			t.Errorf("Streams() = %d, want 0", got)
		}
	})
}

// resetLog is a trace.Recorder that keeps a line for each reset event. An event's text is "sent" (the host
// aborted a stream and sent a reset) or "lost" (a reset broke its established stream).
type resetLog []string

func (r *resetLog) Record(e trace.Event) {
	if e.Kind == trace.NetReset {
		*r = append(*r, fmt.Sprintf("%s: with %s %s", e.Node, e.Peer, e.Text))
	}
}

// TestResetEvents checks the reset events in the trace when a stream from b to a breaks while a has unread data.
func TestResetEvents(t *testing.T) {
	for _, c := range []struct {
		name   string
		inject func(n *simnet.Network, a *simnet.Stack, client net.Conn)
		want   resetLog
	}{
		{
			"killed before it has read",
			func(_ *simnet.Network, a *simnet.Stack, _ net.Conn) { a.Kill() },
			resetLog{"a: with b sent", "b: with a lost"},
		},
		{"after the other end was closed", func(_ *simnet.Network, a *simnet.Stack, client net.Conn) {
			_ = client.Close()
			time.Sleep(time.Second)
			a.Kill()
		}, resetLog{"a: with b sent"}},
		{"unknown to a reopened host", func(_ *simnet.Network, a *simnet.Stack, client net.Conn) {
			a.Crash()
			a.Reopen()
			_, _ = client.Write([]byte("more")) // the test checks only the resulting reset event
		}, resetLog{"b: with a lost"}},
		{
			"all streams of a host",
			func(n *simnet.Network, _ *simnet.Stack, _ net.Conn) { n.ResetConns("a") },
			resetLog{"a: with b lost", "b: with a lost"},
		},
		{"keepalive timeout", func(_ *simnet.Network, a *simnet.Stack, _ net.Conn) {
			a.Crash()
			time.Sleep(time.Hour)
		}, resetLog{"b: with a sent"}}, // when keepalive gives up
	} {
		inBubble(t, func(t *testing.T, loop *event.Loop) {
			var got resetLog
			n := simnet.New(loop, &got, 1, netmodel.LAN())
			a := n.AddHost("a", netip.MustParseAddr("10.0.0.1"))
			b := n.AddHost("b", netip.MustParseAddr("10.0.0.2"))
			listen(t, a, ":80")
			client := dial(t, b, "a:80")
			if _, err := client.Write([]byte("hello")); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			c.inject(n, a, client)
			time.Sleep(time.Second)
			if slices.Sort(got); !slices.Equal(got, c.want) {
				t.Errorf("%s: reset events = %q, want %q", c.name, got, c.want)
			}
		})
	}
}
