package rpc_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/base/fault"
	"tribune/impl/rpc"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// EchoRequest is a request to the method Echo.
type EchoRequest struct {
	Text string
	Body []byte
	Pad  int // bytes of padding in the response
	Wait time.Duration
	Fail fault.Kind // the kind of error to return; fault.Internal, the zero value, means success
}

// EchoResponse is the response of the method Echo.
type EchoResponse struct {
	Text    string
	Body    []byte
	List    []string
	Padding [][]byte
}

func (r EchoResponse) Rows() int { return len(r.List) }

// pair is a server and a client on two hosts.
type pair struct {
	serverHost *lab.Machine // runs the server
	clientHost *lab.Machine // runs the client and the test
	port       *rpc.Port
	server     *rpc.Server
	clientPort *rpc.Port
	client     *rpc.Client
	mu         sync.Mutex
	requests   int
}

func addr(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}) }

func addrPort(i int) netip.AddrPort { return netip.AddrPortFrom(addr(i), 8300) }

func noLegacy(netip.Addr) bool { return false }

func listen(t *testing.T, address netip.AddrPort) *rpc.Port {
	t.Helper()
	p, err := rpc.Listen(address.String(), address, noLegacy, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func newPair(t *testing.T, l *lab.Lab) *pair {
	t.Helper()
	p := &pair{serverHost: l.Machine("a", addr(1).String()), clientHost: l.Machine("b", addr(2).String())}
	p.serve(t)
	p.clientHost.Enter()
	p.clientPort = listen(t, addrPort(2))
	p.client = rpc.NewClient()
	return p
}

func (p *pair) serve(t *testing.T) {
	t.Helper()
	p.serverHost.Do(func() {
		p.port = listen(t, addrPort(1))
		p.server = rpc.Serve(p.port, rpc.Handle("Echo", p.echo))
	})
}

func (p *pair) echo(ctx context.Context, req EchoRequest) (EchoResponse, error) {
	p.mu.Lock()
	p.requests++
	p.mu.Unlock()
	if req.Fail != fault.Internal {
		return EchoResponse{}, fmt.Errorf("echo: %w", fault.New(req.Fail, "refused: %s", req.Text))
	}
	select {
	case <-time.After(req.Wait):
	case <-ctx.Done():
		return EchoResponse{}, ctx.Err()
	}
	resp := EchoResponse{Text: req.Text, Body: req.Body, List: strings.Fields(req.Text)}
	if req.Pad > 0 {
		const block = 32 << 10
		resp.Padding = slices.Repeat([][]byte{make([]byte, block)}, req.Pad/block)
	}
	return resp, nil
}

func (p *pair) call(ctx context.Context, req EchoRequest) (EchoResponse, error) {
	return rpc.Call[EchoResponse](ctx, p.client, addrPort(1).String(), "Echo", req)
}

func (p *pair) stopServer(t *testing.T) {
	t.Helper()
	p.serverHost.Do(func() {
		p.server.Close()
		if err := p.port.Close(); err != nil {
			t.Error(err)
		}
	})
}

func (p *pair) close(t *testing.T) {
	t.Helper()
	if err := errors.Join(p.client.Close(), p.clientPort.Close()); err != nil {
		t.Error(err)
	}
	p.stopServer(t)
}

func TestCall(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		for _, req := range []EchoRequest{
			{Text: "two words", Body: []byte{0, 1, 255}},
			{},
			{Text: "large", Body: bytes.Repeat([]byte("0123456789"), 500_000)},
		} {
			resp, err := p.call(t.Context(), req)
			if err != nil {
				t.Fatal(err)
			}
			if resp.Text != req.Text || !bytes.Equal(resp.Body, req.Body) || (resp.Body == nil) != (req.Body == nil) ||
				len(resp.List) != len(strings.Fields(req.Text)) {
				t.Errorf("call(%q, %d bytes) = %q, %d bytes, words %q; want the request echoed",
					req.Text, len(req.Body), resp.Text, len(resp.Body), resp.List)
			}
		}
	})
}

func TestInvokeReplacesTheResponse(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		resp := struct{ Text, Omitted string }{"old", "old"}
		err := p.client.Invoke(t.Context(), addrPort(1).String(), "Echo", EchoRequest{Text: "new"}, &resp)
		if err != nil || resp.Text != "new" || resp.Omitted != "" {
			t.Errorf("Invoke() = %v and %+v, want nothing of the old response", err, resp)
		}
		for _, invalid := range []any{nil, "no pointer"} {
			if err := p.client.Invoke(t.Context(), addrPort(1).String(), "Echo", EchoRequest{}, invalid); err == nil {
				t.Errorf("Invoke() into %#v = nil, want an error", invalid)
			}
		}
	})
}

func TestErrorsKeepKindAndText(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		for k := fault.Internal + 1; k.Valid(); k++ {
			_, err := p.call(t.Context(), EchoRequest{Text: "ä\n%", Fail: k})
			if fault.Of(err) != k || err.Error() != "echo: refused: ä\n%" {
				t.Errorf("call() that fails with %v = %v: %v; want the handler's kind and text", k, fault.Of(err), err)
			}
		}
	})
}

func TestUnavailableAndUnknown(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := p.call(ctx, EchoRequest{Wait: time.Minute}); fault.Of(err) != fault.Unknown {
			t.Errorf("call() past its deadline = %v: %v; want fault.Unknown", fault.Of(err), err)
		}
		if _, err := rpc.Call[EchoResponse](t.Context(), p.client, addrPort(3).String(), "Echo",
			EchoRequest{}); fault.Of(err) != fault.Unavailable {
			t.Errorf("Call() to an unused address = %v: %v; want fault.Unavailable", fault.Of(err), err)
		}
		if _, err := rpc.Call[EchoResponse](t.Context(), p.client, addrPort(1).String(), "NoSuchMethod",
			EchoRequest{}); fault.Of(err) != fault.Invalid {
			t.Errorf("Call() of an unknown method = %v: %v; want fault.Invalid", fault.Of(err), err)
		}
		if err := p.client.Keep(nil); err != nil {
			t.Fatal(err)
		}
		p.serverHost.Cut()
		if _, err := p.call(t.Context(), EchoRequest{}); fault.Of(err) != fault.Unavailable {
			t.Errorf("call() to an unreachable server = %v: %v; want fault.Unavailable", fault.Of(err), err)
		}
		p.serverHost.Heal()
	})
}

func TestReconnect(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		var wg sync.WaitGroup
		wg.Go(func() {
			if _, err := p.call(t.Context(), EchoRequest{Wait: time.Minute}); fault.Of(err) == fault.Unavailable || err == nil {
				t.Errorf("call() while the server stops = %v: %v; want an error other than fault.Unavailable",
					fault.Of(err), err)
			}
		})
		time.Sleep(time.Second)
		p.stopServer(t)
		wg.Wait()
		time.Sleep(time.Second)
		if _, err := p.call(t.Context(), EchoRequest{}); fault.Of(err) != fault.Unavailable {
			t.Errorf("call() to a stopped server = %v: %v; want fault.Unavailable", fault.Of(err), err)
		}
		p.serve(t)
		time.Sleep(2 * time.Second)
		if _, err := p.call(t.Context(), EchoRequest{}); err != nil {
			t.Errorf("call() 2s after the restart = %v, want success", err)
		}
	})
}

func TestKeepalive(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		if _, err := p.call(t.Context(), EchoRequest{}); err != nil {
			t.Fatal(err)
		}
		p.serverHost.Cut()
		defer p.serverHost.Heal()
		start := time.Now()
		_, err := p.call(t.Context(), EchoRequest{})
		if fault.Of(err) != fault.Unknown {
			t.Errorf("call() = kind %v (%v), want fault.Unknown", fault.Of(err), err)
		}
		if took := time.Since(start); took > 20*time.Second {
			t.Errorf("call() to an unreachable server failed after %v, want at most 20s", took)
		}
	})
}

func TestCloseCancelsRequests(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		var wg sync.WaitGroup
		for range 10 {
			wg.Go(func() {
				if _, err := p.call(t.Context(), EchoRequest{Wait: time.Hour}); err == nil {
					t.Error("call() that was pending at Close() succeeded, want an error")
				}
			})
		}
		time.Sleep(time.Second)
		start := time.Now()
		p.stopServer(t)
		wg.Wait()
		if took := time.Since(start); took > time.Second {
			t.Errorf("Close() and the pending calls ended after %v, want at most 1s", took)
		}
		if p.requests != 10 {
			t.Errorf("the server received %d requests, want 10", p.requests)
		}
		if err := errors.Join(p.client.Close(), p.clientPort.Close()); err != nil {
			t.Error(err)
		}
		if _, err := p.call(t.Context(), EchoRequest{}); fault.Of(err) != fault.Unavailable {
			t.Errorf("Call() on a closed client = %v: %v; want fault.Unavailable", fault.Of(err), err)
		}
	})
}

func TestKeep(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		if _, err := p.call(t.Context(), EchoRequest{}); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			keep []string
			want int
		}{{[]string{addrPort(1).String()}, 1}, {[]string{addrPort(3).String()}, 0}} {
			if err := p.client.Keep(c.keep); err != nil {
				t.Error(err)
			}
			l.Quiesce()
			if n := p.serverHost.Stack().Streams(); n != c.want {
				t.Errorf("open connections after Keep(%q) = %d, want %d", c.keep, n, c.want)
			}
		}
		if _, err := p.call(t.Context(), EchoRequest{}); err != nil {
			t.Errorf("call() after its connection was closed = %v, want success", err)
		}
	})
}

func TestFirstByte(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		out, err := p.clientPort.Raft().Dial("10.0.0.1:8300", time.Second)
		if err != nil {
			t.Fatal(err)
		}
		in, err := p.port.Raft().Accept()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := out.Write([]byte("vote")); err != nil {
			t.Fatal(err)
		}
		b := make([]byte, 4)
		if _, err := io.ReadFull(in, b); err != nil || string(b) != "vote" {
			t.Errorf("raft received %q, %v; want vote", b, err)
		}
		if got := p.port.Raft().Addr().String(); got != "10.0.0.1:8300" {
			t.Errorf("Raft().Addr() = %s, want 10.0.0.1:8300", got)
		}
		l.Machine("c", addr(3).String()).Enter()
		for _, first := range []string{"\x02", "G", "\x00", ""} {
			c, err := net.Dial("tcp", addrPort(1).String())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Write([]byte(first)); err != nil {
				t.Fatal(err)
			}
			start := time.Now()
			if _, err := c.Read(b); err != io.EOF {
				t.Errorf("Read() after the first byte %q = %v, want io.EOF", first, err)
			}
			if took := time.Since(start); (took == 0) != (first != "") || took > 5*time.Second {
				t.Errorf("first byte %q: closed after %v, want 0s after a byte, or a timeout of at most 5s without one",
					first, took)
			}
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestCloseEndsRaftConnections(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		out, err := p.clientPort.Raft().Dial("10.0.0.1:8300", time.Second)
		if err != nil {
			t.Fatal(err)
		}
		in, err := p.port.Raft().Accept()
		if err != nil {
			t.Fatal(err)
		}
		p.close(t)
		for _, c := range []io.Reader{out, in} {
			if _, err := c.Read(make([]byte, 1)); err == nil {
				t.Error("Read() on a raft connection after Close() succeeded, want an error")
			}
		}
		if n := p.serverHost.Stack().Streams() + p.clientHost.Stack().Streams(); n != 0 {
			t.Errorf("open connections after Close() = %d, want 0", n)
		}
		if _, err := p.clientPort.Raft().Dial("10.0.0.1:8300", time.Second); err == nil {
			t.Error("Dial() on a closed port succeeded, want an error")
		}
		layer := p.port.Raft()
		if err := layer.Close(); err != nil {
			t.Error(err)
		}
		if _, err := layer.Accept(); err == nil {
			t.Error("Accept() on a closed layer succeeded, want an error")
		}
	})
}

func TestMuteRaft(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		out, err := p.clientPort.Raft().Dial("10.0.0.1:8300", time.Second)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := p.port.Raft().Accept(); err != nil {
			t.Fatal(err)
		}
		p.port.MuteRaft(true)
		if _, err := out.Read(make([]byte, 1)); err == nil {
			t.Error("Read() on a raft connection after MuteRaft(true) succeeded, want an error")
		}
		if _, err := p.port.Raft().Dial("10.0.0.2:8300", time.Second); err == nil {
			t.Error("Dial() on a muted port succeeded, want an error")
		}
		newConn, err := p.clientPort.Raft().Dial("10.0.0.1:8300", time.Second)
		if err == nil {
			_, err = newConn.Read(make([]byte, 1))
		}
		if err == nil {
			t.Error("Dial() to a muted port and Read() succeeded, want an error")
		}
		if _, err := p.call(t.Context(), EchoRequest{}); err != nil {
			t.Errorf("call() to a muted port = %v, want success", err)
		}
		p.port.MuteRaft(false)
		if _, err := p.clientPort.Raft().Dial("10.0.0.1:8300", time.Second); err != nil {
			t.Error(err)
		}
		if _, err := p.port.Raft().Accept(); err != nil {
			t.Error(err)
		}
	})
}

func TestMaxConnectionsPerPeer(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		machines := map[int]*lab.Machine{3: l.Machine("c", addr(3).String()), 4: l.Machine("d", addr(4).String())}
		dial := func(machine int) io.ReadWriter {
			defer machines[machine].Enter()()
			c, err := net.Dial("tcp", addrPort(1).String())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Write([]byte{'T'}); err != nil {
				t.Fatal(err)
			}
			if err := c.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			l.Quiesce()
			return c
		}
		layer := p.port.Raft()
		otherPeerConn := dial(4)
		var conns []io.ReadWriter
		for range 100 {
			conns = append(conns, dial(3))
		}
		var serverConns []io.Reader
		for range 101 {
			in, err := layer.Accept()
			if err != nil {
				t.Fatal(err)
			}
			serverConns = append(serverConns, in)
		}
		l.Quiesce()
		overLimit := dial(3)
		if _, err := overLimit.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("Read() on a connection over the limit while none has been idle for long = %v, want io.EOF", err)
		}
		time.Sleep(30 * time.Second)
		// The first connection sends data, which makes the second the longest idle one.
		if _, err := conns[0].Write([]byte{7}); err != nil {
			t.Fatal(err)
		}
		for _, in := range serverConns {
			go func() { _, _ = in.Read(make([]byte, 1)) }()
		}
		l.Quiesce()
		dial(3)
		l.Quiesce()
		if n := p.serverHost.Stack().Streams(); n != 101 {
			t.Errorf("the port has %d connections, want 101", n)
		}
		if _, err := conns[1].Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("Read() on the longest idle connection = %v, want io.EOF", err)
		}
		for _, c := range []io.ReadWriter{conns[0], conns[2], otherPeerConn} {
			if _, err := c.Write([]byte{7}); err != nil {
				t.Errorf("Write() on a connection other than the longest idle one = %v, want success", err)
			}
		}
	})
}

func TestPortInUse(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		p.serverHost.Enter()
		_, err := rpc.Listen(addrPort(1).String(), addrPort(1), noLegacy, slog.New(slog.DiscardHandler))
		if err == nil || !strings.Contains(err.Error(), "the server port 10.0.0.1:8300") {
			t.Errorf("Listen() = %v, want an error that names the server port", err)
		}
	})
}
