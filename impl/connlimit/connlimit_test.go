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
	"tribune/impl/connlimit"
	"tribune/impl/host"
	"tribune/impl/metrics"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// world is a server with a limit, in a simulated network.
type world struct {
	*testing.T
	lab     *lab.Lab
	hosts   map[string]*lab.Machine
	limit   *connlimit.Limit
	metrics *metrics.Registry
	log     strings.Builder
}

func inWorld(t *testing.T, s connlimit.Settings, f func(w *world)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		w := &world{T: t, lab: l, hosts: map[string]*lab.Machine{}, metrics: metrics.New()}
		w.limit = connlimit.New(s, slog.New(slog.NewTextHandler(&w.log, nil)), w.metrics)
		ln, err := w.host(server).Network().Listen(t.Context(), "tcp", "0.0.0.0:80")
		if err != nil {
			t.Fatal(err)
		}
		web := &http.Server{
			ConnContext: connlimit.ConnContext,
			Handler: connlimit.Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_, _ = io.WriteString(w, "fine")
			})),
		}
		done := make(chan error)
		go func() { done <- web.Serve(w.limit.Listener(ln)) }()
		f(w)
		if err := web.Close(); err != nil {
			t.Error(err)
		}
		<-done
		w.lab.Quiesce()
		if n := w.limit.Open(); n != 0 {
			t.Errorf("Open() = %d after all connections closed, want 0", n)
		}
	})
}

// host returns the host with an address, creating it on first use. The loopback address stands for the server.
func (w *world) host(addr string) host.Host {
	if addr == loopback {
		addr = server
	}
	if w.hosts[addr] == nil {
		w.hosts[addr] = w.lab.Machine("h"+addr, addr)
	}
	return w.hosts[addr].Host()
}

const server, clientA, clientB, loopback = "10.0.0.1", "10.0.0.2", "10.0.0.3", "127.0.0.1"

// dial connects to the server from an address.
func (w *world) dial(from string) net.Conn {
	w.Helper()
	to := server
	if from == loopback {
		to = loopback
	}
	c, err := w.host(from).Network().Dial(w.Context(), "tcp", to+":80")
	if err != nil {
		w.Fatal(err)
	}
	w.lab.Quiesce()
	return c
}

// request sends a request and returns the response and its body; the response is empty if none arrives.
func (w *world) request(c net.Conn) (*http.Response, string) {
	w.Helper()
	_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n") // there may be a response even after an error
	r, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return &http.Response{}, ""
	}
	b, err := io.ReadAll(r.Body)
	if err != nil {
		w.Fatal(err)
	}
	return r, string(b)
}

func (w *world) close(c net.Conn) {
	w.Helper()
	if err := c.Close(); err != nil {
		w.Error(err)
	}
	w.lab.Quiesce()
}

func TestConnectionOverLimit(t *testing.T) {
	inWorld(t, connlimit.Settings{Max: 2}, func(w *world) {
		first := w.dial(clientA)
		second := w.dial(clientA)
		third := w.dial(clientA)
		otherClient := w.dial(clientB)
		r, text := w.request(third)
		if r.StatusCode != 429 || r.Header.Get("Retry-After") != "1" || !r.Close ||
			!strings.Contains(text, "the agent allows 2 (limits.http_max_conns_per_client)") {
			w.Errorf("response over the limit = %+v %s, want 429 with Retry-After, Connection: close and the limit",
				r, text)
		}
		for _, c := range []net.Conn{first, second, otherClient, first} {
			if r, text := w.request(c); r.StatusCode != 200 || text != "fine" {
				w.Errorf("response within the limit = %d %s, want 200 fine", r.StatusCode, text)
			}
		}
		w.close(second)
		replacement := w.dial(clientA)
		if r, _ := w.request(replacement); r.StatusCode != 200 {
			w.Errorf("status after another connection closed = %d, want 200", r.StatusCode)
		}
		overLimit := w.dial(clientA)
		if r, _ := w.request(overLimit); r.StatusCode != 429 {
			w.Errorf("status over the limit again = %d, want 429", r.StatusCode)
		}
		var out strings.Builder
		if err := w.metrics.WriteText(&out); err != nil ||
			!strings.Contains(out.String(), "consul_http_connections 3\n") || !strings.Contains(out.String(),
			"consul_http_connections_refused 2\n") {
			w.Errorf("WriteText() = %s, %v; want 3 open and 2 refused connections", out.String(), err)
		}
		if got := w.log.String(); strings.Count(got, "client=10.0.0.2 limit=2") != 1 || strings.Count(got, "\n") != 1 {
			w.Errorf("log = %q, want one warning about 10.0.0.2", got)
		}
		for _, c := range []net.Conn{first, third, replacement, overLimit, otherClient} {
			w.close(c)
		}
	})
}

func TestWarningHysteresis(t *testing.T) {
	inWorld(t, connlimit.Settings{Max: 4}, func(w *world) {
		var open []net.Conn
		wantLogLines := func(step string, want int) {
			w.Helper()
			if got := w.log.String(); strings.Count(got, "\n") != want {
				w.Errorf("%s: log = %q, want %d lines", step, got, want)
			}
		}
		exceed := func() {
			for len(open) < 4 {
				open = append(open, w.dial(clientA))
			}
			c := w.dial(clientA)
			if r, _ := w.request(c); r.StatusCode != 429 {
				w.Errorf("status over the limit = %d, want 429", r.StatusCode)
			}
			w.close(c)
		}
		closeDownTo := func(n int) {
			for ; len(open) > n; open = open[1:] {
				w.close(open[0])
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
	inWorld(t, connlimit.Settings{Max: 200}, func(w *world) {
		var all []net.Conn
		for range 2000 {
			all = append(all, w.dial(clientA))
		}
		responses := map[int]int{}
		for _, c := range all {
			r, text := w.request(c)
			responses[r.StatusCode]++
			if r.StatusCode == 429 && (r.Header.Get("Retry-After") != "1" || !r.Close ||
				!strings.HasSuffix(text, "or try again later.\n")) {
				w.Fatalf("refusal = %+v %s, want Retry-After, Connection: close and advice to retry", r, text)
			}
			_ = c.Close() // an error means that the server has closed it
		}
		if responses[200] != 200 || responses[429] != 1800 {
			w.Errorf("responses by status = %v, want 200 served and 1800 refused", responses)
		}
	})
}

func TestExemptLoopback(t *testing.T) {
	for _, exempt := range []bool{false, true} {
		inWorld(t, connlimit.Settings{Max: 1, ExemptLoopback: exempt}, func(w *world) {
			remote1, remote2 := w.dial(clientA), w.dial(clientA)
			if r, _ := w.request(remote2); r.StatusCode != 429 {
				w.Errorf("status over the limit from a remote address = %d, want 429", r.StatusCode)
			}
			first, second := w.dial(loopback), w.dial(loopback)
			if r, _ := w.request(second); (r.StatusCode == 200) != exempt {
				w.Errorf("ExemptLoopback %t: status over the limit from loopback = %d, want 200 if and only if exempt",
					exempt, r.StatusCode)
			}
			for _, c := range []net.Conn{remote1, remote2, first, second} {
				w.close(c)
			}
		})
	}
}

func TestSetLimit(t *testing.T) {
	inWorld(t, connlimit.Settings{Max: 0}, func(w *world) {
		first, second := w.dial(clientA), w.dial(clientA)
		w.limit.Set(connlimit.Settings{Max: 1})
		third := w.dial(clientA)
		for c, want := range map[net.Conn]int{first: 200, second: 200, third: 429} {
			if r, _ := w.request(c); r.StatusCode != want {
				w.Errorf("status after Set = %d, want %d", r.StatusCode, want)
			}
			w.close(c)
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
