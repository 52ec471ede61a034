package simnet_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/netmodel"
	"tribune/sim/simnet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// realNet is this machine's network, with the methods of host.Network that the test cases need.
type realNet struct{}

func (realNet) Listen(ctx context.Context, network, address string) (net.Listener, error) {
	return (&net.ListenConfig{}).Listen(ctx, network, address)
}

func (realNet) ListenPacket(ctx context.Context, network, address string) (net.PacketConn, error) {
	return (&net.ListenConfig{}).ListenPacket(ctx, network, address)
}

func (realNet) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

type network interface {
	Listen(ctx context.Context, network, address string) (net.Listener, error)
	ListenPacket(ctx context.Context, network, address string) (net.PacketConn, error)
	Dial(ctx context.Context, network, address string) (net.Conn, error)
}

// A parityTest runs on the real network and on the simulated one. The program must see the same
// results.
type parityTest struct {
	t       *testing.T
	net     network
	results []string
}

func (s *parityTest) note(what string, err error) {
	text := what + ": " + class(err)
	var op *net.OpError
	if errors.As(err, &op) {
		text += " of " + op.Op + " on " + op.Net
	}
	var ne net.Error
	if errors.As(err, &ne) && ne.Timeout() {
		text += ", a timeout"
	}
	s.results = append(s.results, text)
}

// class returns the part of an error that programs may depend on.
func class(err error) string {
	for _, known := range []error{
		io.EOF, net.ErrClosed, net.ErrWriteToConnected, os.ErrDeadlineExceeded, context.Canceled, syscall.ECONNREFUSED,
		syscall.ECONNRESET, syscall.EPIPE, syscall.ETIMEDOUT,
		syscall.EADDRINUSE, syscall.EADDRNOTAVAIL, syscall.EMSGSIZE, syscall.ENOTCONN, syscall.EINVAL, syscall.EDESTADDRREQ,
	} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if err != nil {
		return fmt.Sprintf("another error %T", err)
	}
	return "no error"
}

// must returns the value of a step that succeeds on every network.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// pair returns both ends of a stream.
func (s *parityTest) pair() (client, server net.Conn) {
	s.t.Helper()
	l := must(s.listen())
	client = must(s.dial(l.Addr()))
	server = must(l.Accept())
	_ = l.Close()
	return client, server
}

func (s *parityTest) listen() (net.Listener, error) {
	return s.net.Listen(s.t.Context(), "tcp", "127.0.0.1:0")
}

func (s *parityTest) dial(a net.Addr) (net.Conn, error) {
	return s.net.Dial(s.t.Context(), a.Network(), a.String())
}

func (s *parityTest) read(who string, c io.Reader, size int) {
	b := make([]byte, size)
	n, err := c.Read(b)
	s.note(fmt.Sprintf("%s reads %q", who, b[:n]), err)
}

func (s *parityTest) write(who string, c io.Writer, text string) {
	n, err := c.Write([]byte(text))
	s.note(fmt.Sprintf("%s writes %d", who, n), err)
}

func (s *parityTest) close(who string, c io.Closer) { s.note(who+" closes", c.Close()) }

func (s *parityTest) closeWrite(who string, c net.Conn) {
	s.note(who+" closes for writing", c.(interface{ CloseWrite() error }).CloseWrite())
}

var parityTests = []struct {
	name string
	run  func(s *parityTest)
}{
	{"closed port", func(s *parityTest) {
		l := must(s.listen())
		s.close("listener", l)
		_, err := s.dial(l.Addr())
		s.note("dial", err)
		_, err = l.Accept()
		s.note("accept", err)
		s.close("listener again", l)
	}},
	{"addresses", func(s *parityTest) {
		l := must(s.listen())
		_, err := s.net.Listen(s.t.Context(), "tcp", l.Addr().String())
		s.note("in use", err)
		_, err = s.net.Listen(s.t.Context(), "tcp", "192.0.2.1:0")
		s.note("foreign address", err)
		_, err = s.net.Listen(s.t.Context(), "tcp", "127.0.0.1")
		s.note("no port", err)
		_, err = s.net.Listen(s.t.Context(), "bogus", "127.0.0.1:0")
		s.note("unknown network", err)
		_, err = s.net.Dial(s.t.Context(), "bogus", "127.0.0.1:1")
		s.note("unknown network", err)
		cancelled, cancel := context.WithCancel(s.t.Context())
		cancel()
		_, err = s.net.Dial(cancelled, "tcp", l.Addr().String())
		s.note("cancelled", err)
		c := must(s.dial(l.Addr()))
		server := must(l.Accept())
		s.results = append(s.results, fmt.Sprintf("%T %T %v %v", c.LocalAddr(), c.RemoteAddr(),
			c.LocalAddr().String() == server.RemoteAddr().String(), server.LocalAddr().String() == l.Addr().String()))
		s.close("listener", l)
		s.write("client", c, "still")
		s.read("server", server, 10)
		s.close("client", c)
		s.close("server", server)
	}},
	{"deadlines", func(s *parityTest) {
		c, server := s.pair()
		s.note("past", c.SetReadDeadline(time.Unix(1, 0)))
		s.write("server", server, "ab")
		s.read("client", c, 1)
		s.note("none", c.SetReadDeadline(time.Time{}))
		s.read("client", c, 1)
		s.note("soon", c.SetReadDeadline(time.Now().Add(10*time.Millisecond)))
		s.read("client", c, 0)
		s.read("client", c, 1)
		s.read("client", c, 1)
		s.note("later", c.SetReadDeadline(time.Now().Add(time.Hour)))
		s.write("server", server, "c")
		s.read("client", c, 1)
		s.note("past", c.SetWriteDeadline(time.Unix(1, 0)))
		s.write("client", c, "x")
		s.close("client", c)
		s.note("deadline of a closed stream", c.SetDeadline(time.Time{}))
		s.close("server", server)
	}},
	{"closed locally", func(s *parityTest) {
		c, server := s.pair()
		s.close("client", c)
		s.read("client", c, 1)
		s.read("client", c, 0)
		s.write("client", c, "x")
		s.close("client", c)
		s.closeWrite("client", c)
		s.read("server", server, 1)
		s.read("server", server, 1)
		s.close("server", server)
	}},
	{"closed by the peer", func(s *parityTest) {
		c, server := s.pair()
		s.write("server", server, "bye")
		s.close("server", server)
		s.read("client", c, 2)
		s.read("client", c, 2)
		s.read("client", c, 2)
		for {
			if _, err := c.Write([]byte("x")); err != nil {
				s.note("repeated writes", err)
				break
			}
			time.Sleep(time.Millisecond) // the reset is in flight
		}
		s.write("client", c, "x")
		s.read("client", c, 1)
		s.close("client", c)
	}},
	{"closed with unread bytes", func(s *parityTest) {
		c, server := s.pair()
		s.write("client", c, "hello")
		s.read("server", server, 2)
		s.write("server", server, "abc")
		s.close("server", server)
		s.read("client", c, 9)
		s.read("client", c, 9)
		s.read("client", c, 9)
		s.write("client", c, "x")
		s.closeWrite("client", c)
		s.close("client", c)
	}},
	{"closed in one direction", func(s *parityTest) {
		c, server := s.pair()
		s.write("client", c, "request")
		s.closeWrite("client", c)
		s.write("client", c, "x")
		s.read("server", server, 20)
		s.read("server", server, 20)
		s.write("server", server, "response")
		s.read("client", c, 20)
		s.close("server", server)
		s.read("client", c, 20)
		s.close("client", c)
	}},
	{"never accepted", func(s *parityTest) {
		l := must(s.listen())
		c := must(s.dial(l.Addr()))
		s.write("client", c, "x")
		s.close("listener", l)
		s.read("client", c, 1)
		s.read("client", c, 1)
		s.close("client", c)
	}},
	{"datagrams", func(s *parityTest) {
		p := must(s.packets())
		c := must(s.dial(p.LocalAddr()))
		s.write("client", c, "hello")
		s.write("client", c, "")
		s.write("client", c, "world")
		s.packet("server", p, 3)
		s.packet("server", p, 3)
		s.packet("server", p, 9)
		_, err := p.WriteTo([]byte("back"), c.LocalAddr())
		s.note("server replies", err)
		s.read("client", c, 9)
		other := must(s.packets())
		_, err = other.WriteTo([]byte("not for you"), c.LocalAddr())
		s.note("third socket writes", err)
		_, err = c.(net.PacketConn).WriteTo([]byte("x"), other.LocalAddr())
		s.note("write to an address other than the peer", err)
		_, err = other.(net.Conn).Write([]byte("x"))
		s.note("write without a peer", err)
		_ = c.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
		s.read("client", c, 20)
		s.write("client", c, string(make([]byte, 65508)))
		s.results = append(s.results, fmt.Sprintf("%T %T", c.LocalAddr(), c.RemoteAddr()))
		s.close("third socket", other)
		s.close("server", p)
		_ = c.SetReadDeadline(time.Time{})
		s.write("client", c, "closed port")
		s.read("client", c, 9)
		s.close("client", c)
		s.close("client", c)
		s.read("client", c, 9)
		s.write("client", c, "x")
	}},
	{"datagram addresses", func(s *parityTest) {
		p := must(s.packets())
		_, err := s.net.ListenPacket(s.t.Context(), "udp", p.LocalAddr().String())
		s.note("in use", err)
		_, err = s.net.ListenPacket(s.t.Context(), "udp", "192.0.2.1:0")
		s.note("foreign address", err)
		_, err = s.net.ListenPacket(s.t.Context(), "bogus", "127.0.0.1:0")
		s.note("unknown network", err)
		_, err = p.WriteTo([]byte("x"), &net.UDPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 9})
		s.note("from loopback to a remote address", err)
		s.note("past", p.SetReadDeadline(time.Unix(1, 0)))
		s.packet("server", p, 1)
		s.close("server", p)
		s.packet("server", p, 1)
		s.note("deadline of a closed socket", p.SetDeadline(time.Time{}))
	}},
}

func (s *parityTest) packets() (net.PacketConn, error) {
	return s.net.ListenPacket(s.t.Context(), "udp", "127.0.0.1:0")
}

func (s *parityTest) packet(who string, p net.PacketConn, size int) {
	b := make([]byte, size)
	n, _, err := p.ReadFrom(b)
	s.note(fmt.Sprintf("%s reads %q", who, b[:n]), err)
}

func TestParityWithRealNetwork(t *testing.T) {
	for _, st := range parityTests {
		t.Run(st.name, func(t *testing.T) {
			real := parityTest{t: t, net: realNet{}}
			st.run(&real)
			simulated := parityTest{t: t}
			world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
				simulated.t, simulated.net = t, hosts["a"]
				st.run(&simulated)
			})
			if !slices.Equal(real.results, simulated.results) {
				for i := range max(len(real.results), len(simulated.results)) {
					t.Errorf("step %d: simnet = %q, want %q (real network)",
						i, at(simulated.results, i), at(real.results, i))
				}
			}
		})
	}
}

func at(list []string, i int) string {
	if i < len(list) {
		return list[i]
	}
	return "nothing"
}

var _ network = (*simnet.Stack)(nil)
