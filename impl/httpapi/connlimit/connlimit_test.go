package connlimit_test

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"tribune/harness/lab"
	"tribune/impl/base/metrics"
	"tribune/impl/host"
	"tribune/impl/httpapi/connlimit"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// fixture is an HTTP server with a connection limit, in a simulated network.
type fixture struct {
	*testing.T
	lab     *lab.Lab
	hosts   map[string]*lab.Machine
	limit   *connlimit.Limit
	metrics *metrics.Registry
	log     strings.Builder
}

func withFixture(t *testing.T, s connlimit.Settings, test func(f *fixture)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		f := &fixture{T: t, lab: l, hosts: map[string]*lab.Machine{}, metrics: metrics.New()}
		f.limit = connlimit.New(s, slog.New(slog.NewTextHandler(&f.log, nil)), f.metrics)
		ln, err := f.host(server).Network().Listen(t.Context(), "tcp", "0.0.0.0:80")
		if err != nil {
			t.Fatal(err)
		}
		httpServer := &http.Server{
			ConnContext: connlimit.ConnContext,
			Handler: connlimit.Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_, _ = io.WriteString(w, "ok")
			})),
		}
		done := make(chan error)
		go func() { done <- httpServer.Serve(f.limit.Listener(ln)) }()
		test(f)
		if err := httpServer.Close(); err != nil {
			t.Error(err)
		}
		<-done
		f.lab.Quiesce()
		if n := f.limit.Open(); n != 0 {
			t.Errorf("Open() = %d after all connections closed, want 0", n)
		}
	})
}

// host returns the host with an address, creating it on first use. The loopback address stands for the server.
func (f *fixture) host(addr string) host.Host {
	if addr == loopback {
		addr = server
	}
	if f.hosts[addr] == nil {
		f.hosts[addr] = f.lab.Machine("h"+addr, addr)
	}
	return f.hosts[addr].Host()
}

const server, clientA, clientB, loopback = "10.0.0.1", "10.0.0.2", "10.0.0.3", "127.0.0.1"

// dial connects to the server from an address.
func (f *fixture) dial(from string) net.Conn {
	f.Helper()
	to := server
	if from == loopback {
		to = loopback
	}
	c, err := f.host(from).Network().Dial(f.Context(), "tcp", to+":80")
	if err != nil {
		f.Fatal(err)
	}
	f.lab.Quiesce()
	return c
}

// request sends a request and returns the response and its body; the response is empty if none arrives.
func (f *fixture) request(c net.Conn) (*http.Response, string) {
	f.Helper()
	_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n") // there may be a response even after an error
	r, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return &http.Response{}, ""
	}
	b, err := io.ReadAll(r.Body)
	if err != nil {
		f.Fatal(err)
	}
	return r, string(b)
}

func (f *fixture) close(c net.Conn) {
	f.Helper()
	if err := c.Close(); err != nil {
		f.Error(err)
	}
	f.lab.Quiesce()
}

func TestConnectionOverLimit(t *testing.T) {
	withFixture(t, connlimit.Settings{Max: 2}, func(f *fixture) {
		first := f.dial(clientA)
		second := f.dial(clientA)
		third := f.dial(clientA)
		otherClient := f.dial(clientB)
		r, text := f.request(third)
		if r.StatusCode != 429 || r.Header.Get("Retry-After") != "1" || !r.Close ||
			!strings.Contains(text, "the agent allows 2 (limits.http_max_conns_per_client)") {
			f.Errorf("response over the limit = %+v %s, want 429 with Retry-After, Connection: close and the limit",
				r, text)
		}
		for _, c := range []net.Conn{first, second, otherClient, first} {
			if r, text := f.request(c); r.StatusCode != 200 || text != "ok" {
				f.Errorf("response within the limit = %d %s, want 200 ok", r.StatusCode, text)
			}
		}
		f.close(second)
		replacement := f.dial(clientA)
		if r, _ := f.request(replacement); r.StatusCode != 200 {
			f.Errorf("status after another connection closed = %d, want 200", r.StatusCode)
		}
		overLimit := f.dial(clientA)
		if r, _ := f.request(overLimit); r.StatusCode != 429 {
			f.Errorf("status over the limit again = %d, want 429", r.StatusCode)
		}
		var out strings.Builder
		if err := f.metrics.WriteText(&out); err != nil ||
			!strings.Contains(out.String(), "consul_http_connections 3\n") || !strings.Contains(out.String(),
			"consul_http_connections_refused 2\n") {
			f.Errorf("WriteText() = %s, %v; want 3 open and 2 refused connections", out.String(), err)
		}
		if got := f.log.String(); strings.Count(got, "client=10.0.0.2 limit=2") != 1 || strings.Count(got, "\n") != 1 {
			f.Errorf("log = %q, want one warning about 10.0.0.2", got)
		}
		for _, c := range []net.Conn{first, third, replacement, overLimit, otherClient} {
			f.close(c)
		}
	})
}

func TestWarningHysteresis(t *testing.T) {
	withFixture(t, connlimit.Settings{Max: 4}, func(f *fixture) {
		var open []net.Conn
		wantLogLines := func(step string, want int) {
			f.Helper()
			if got := f.log.String(); strings.Count(got, "\n") != want {
				f.Errorf("%s: log = %q, want a line count of %d", step, got, want)
			}
		}
		exceed := func() {
			for len(open) < 4 {
				open = append(open, f.dial(clientA))
			}
			c := f.dial(clientA)
			if r, _ := f.request(c); r.StatusCode != 429 {
				f.Errorf("status over the limit = %d, want 429", r.StatusCode)
			}
			f.close(c)
		}
		closeDownTo := func(n int) {
			for ; len(open) > n; open = open[1:] {
				f.close(open[0])
			}
		}
		for range 20 {
			exceed()
			closeDownTo(2)
		}
		wantLogLines("client stays near the limit", 1)
		closeDownTo(1)
		exceed()
		wantLogLines("client fell below half the limit", 2)
		closeDownTo(0)
		exceed()
		wantLogLines("client closed all connections", 3)
		closeDownTo(0)
	})
}

func TestManyConnectionsOverLimit(t *testing.T) {
	withFixture(t, connlimit.Settings{Max: 200}, func(f *fixture) {
		var all []net.Conn
		for range 2000 {
			all = append(all, f.dial(clientA))
		}
		responses := map[int]int{}
		for _, c := range all {
			r, text := f.request(c)
			responses[r.StatusCode]++
			if r.StatusCode == 429 && (r.Header.Get("Retry-After") != "1" || !r.Close ||
				!strings.HasSuffix(text, "or try again later.\n")) {
				f.Fatalf("refusal = %+v %s, want Retry-After, Connection: close and advice to retry", r, text)
			}
			_ = c.Close()
		}
		if responses[200] != 200 || responses[429] != 1800 {
			f.Errorf("responses by status = %v, want 200 served and 1800 refused", responses)
		}
	})
}

func TestExemptLoopback(t *testing.T) {
	for _, exempt := range []bool{false, true} {
		withFixture(t, connlimit.Settings{Max: 1, ExemptLoopback: exempt}, func(f *fixture) {
			remote1, remote2 := f.dial(clientA), f.dial(clientA)
			if r, _ := f.request(remote2); r.StatusCode != 429 {
				f.Errorf("status over the limit from a remote address = %d, want 429", r.StatusCode)
			}
			first, second := f.dial(loopback), f.dial(loopback)
			if r, _ := f.request(second); (r.StatusCode == 200) != exempt {
				f.Errorf("ExemptLoopback %t: status over the limit from loopback = %d, want 200 if and only if exempt",
					exempt, r.StatusCode)
			}
			for _, c := range []net.Conn{remote1, remote2, first, second} {
				f.close(c)
			}
		})
	}
}

func TestSetLimit(t *testing.T) {
	withFixture(t, connlimit.Settings{Max: 0}, func(f *fixture) {
		first, second := f.dial(clientA), f.dial(clientA)
		f.limit.Set(connlimit.Settings{Max: 1})
		third := f.dial(clientA)
		for c, want := range map[net.Conn]int{first: 200, second: 200, third: 429} {
			if r, _ := f.request(c); r.StatusCode != want {
				f.Errorf("status after Set = %d, want %d", r.StatusCode, want)
			}
			f.close(c)
		}
	})
}

// TestCountMatchesModel opens and closes connections of three clients in random order and compares
// the Limit with a model that counts them.
func TestCountMatchesModel(t *testing.T) {
	const limit = 3
	rapid.Check(t, func(rt *rapid.T) {
		open := [3][]*fakeConn{}
		l := connlimit.New(connlimit.Settings{Max: limit}, slog.New(slog.DiscardHandler), metrics.New())
		source := &fakeListener{}
		ln := l.Listener(source)
		for range rapid.IntRange(1, 60).Draw(rt, "steps") {
			i := rapid.IntRange(0, 2).Draw(rt, "client")
			if conns := open[i]; len(conns) > 0 && rapid.Bool().Draw(rt, "close") {
				n := rapid.IntRange(0, len(conns)-1).Draw(rt, "which")
				_ = conns[n].wrapped.Close()
				_ = conns[n].wrapped.Close() // a second Close has no effect
				open[i] = append(append([]*fakeConn{}, conns[:n]...), conns[n+1:]...)
				continue
			}
			p := &fakeConn{from: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), 1)}
			source.next = p
			var err error
			if p.wrapped, err = ln.Accept(); err != nil {
				rt.Fatal(err)
			}
			ctx := context.Background()
			refused := connlimit.ConnContext(ctx, p.wrapped) != ctx
			if refused != (len(open[i]) >= limit) {
				rt.Fatalf("client %d with %d connections: refused = %t, want %t", i, len(open[i]), refused, !refused)
			}
			if refused {
				_ = p.wrapped.Close()
			} else {
				open[i] = append(open[i], p)
			}
		}
		if got, want := l.Open(), len(open[0])+len(open[1])+len(open[2]); got != want {
			rt.Fatalf("Open() = %d, want %d", got, want)
		}
	})
}

// fakeListener is a listener whose Accept returns next.
type fakeListener struct {
	net.Listener
	next *fakeConn
}

func (l *fakeListener) Accept() (net.Conn, error) { return l.next, nil }

// fakeConn is a connection that has only a remote address.
type fakeConn struct {
	net.Conn
	from    netip.AddrPort
	wrapped net.Conn // what the limited listener returned for it
}

func (c *fakeConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.from) }
func (c *fakeConn) Close() error         { return nil }
