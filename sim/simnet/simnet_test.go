package simnet_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"tribune/netmodel"
	"tribune/sim/detrt"
	"tribune/sim/event"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

type discardTrace struct{}

func (discardTrace) Record(trace.Event) {}

// inBubble runs f in a synctest bubble with an event queue.
func inBubble(t *testing.T, f func(t *testing.T, loop *event.Loop)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		loop := event.New(detrt.Nanos)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { loop.Run(ctx, nil); close(done) }()
		f(t, loop)
		cancel()
		<-done
	})
}

// world runs f with a network of the hosts a, b and c.
func world(t *testing.T, seed uint64, model netmodel.Model,
	f func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack)) {
	t.Helper()
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		n := simnet.New(loop, discardTrace{}, seed, model)
		hosts := map[string]*simnet.Stack{}
		for i, name := range []string{"a", "b", "c"} {
			hosts[name] = n.AddHost(name, netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}))
		}
		f(t, n, hosts)
	})
}

func dial(t *testing.T, s *simnet.Stack, address string) net.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	c, err := s.Dial(ctx, "tcp", address)
	if err != nil {
		t.Fatalf("dial %s: %v", address, err)
	}
	return c
}

func listen(t *testing.T, s *simnet.Stack, address string) net.Listener {
	t.Helper()
	l, err := s.Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatalf("listen on %s: %v", address, err)
	}
	return l
}

// transfer sends data from b to a, and returns the received data.
func transfer(t *testing.T, hosts map[string]*simnet.Stack, data []byte) ([]byte, error) {
	t.Helper()
	l := listen(t, hosts["a"], ":80")
	type result struct {
		got []byte
		err error
	}
	received := make(chan result)
	go func() {
		c, err := l.Accept()
		if err != nil {
			received <- result{nil, err}
			return
		}
		got, err := io.ReadAll(c)
		_ = c.Close()
		received <- result{got, err}
	}()
	c := dial(t, hosts["b"], "a:80")
	for chunk := range slices.Chunk(data, 7001) {
		if _, err := c.Write(chunk); err != nil {
			t.Errorf("Write() = %v, want nil", err)
		}
	}
	if err := c.Close(); err != nil {
		t.Errorf("Close() = %v, want nil", err)
	}
	r := <-received
	_ = l.Close()
	return r.got, r.err
}

func testBytes(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(i * 31 >> 3)
	}
	return b
}

func TestStreamSurvivesLossReorderingAndDuplication(t *testing.T) {
	for seed := range uint64(5) {
		world(t, seed, netmodel.WAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
			n.Add(simnet.Lose("loss", nil, netmodel.Bernoulli(0.2)))
			n.Add(simnet.Duplicate("twice", nil, 0.2, 50*time.Millisecond))
			n.Add(simnet.Reorder("reorder", nil, 0.3, 200*time.Millisecond))
			sent := testBytes(1 << 20)
			got, err := transfer(t, hosts, sent)
			if err != nil || !bytes.Equal(got, sent) {
				t.Errorf("seed %d: transfer() = %d bytes, %v; want the %d bytes sent, nil", seed, len(got), err, len(sent))
			}
		})
	}
}

func TestTransferWaitsForPartitionToEnd(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		remove := n.Add(simnet.Block("cut", simnet.Between([]string{"a"}, []string{"b"})))
		time.AfterFunc(4*time.Second, remove)
		start := time.Now()
		got, err := transfer(t, hosts, []byte("hello"))
		if err != nil || string(got) != "hello" {
			t.Errorf("transfer() = %q, %v; want hello", got, err)
		}
		if took := time.Since(start); took < 4*time.Second {
			t.Errorf("the transfer took %v, want at least the 4s of the partition", took)
		}
	})
}

func TestErrorsMatchPackageNet(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		ctx := t.Context()
		if _, err := hosts["b"].Dial(ctx, "tcp", "a:80"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("Dial() to a closed port = %v, want ECONNREFUSED", err)
		}
		l := listen(t, hosts["a"], "10.0.0.1:80")
		if _, err := hosts["a"].Listen(ctx, "tcp", ":80"); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("Listen() on an address in use = %v, want EADDRINUSE", err)
		}
		if _, err := hosts["a"].Listen(ctx, "tcp", "10.0.0.9:80"); !errors.Is(err, syscall.EADDRNOTAVAIL) {
			t.Errorf("Listen() on a non-local address = %v, want EADDRNOTAVAIL", err)
		}
		c := dial(t, hosts["b"], "10.0.0.1:80")
		_ = c.SetReadDeadline(time.Now().Add(time.Second))
		_, err := c.Read(make([]byte, 1))
		var ne net.Error
		if !errors.Is(err, os.ErrDeadlineExceeded) || !errors.As(err, &ne) || !ne.Timeout() {
			t.Errorf("Read() past the deadline = %v, want ErrDeadlineExceeded as a timeout", err)
		}
		_ = c.Close()
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Read() after Close() = %v, want ErrClosed", err)
		}
		_ = l.Close()
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept() after Close() = %v, want ErrClosed", err)
		}
		n.Add(simnet.Block("cut", simnet.Between([]string{"a"}, []string{"b"})))
		shortCtx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if _, err := hosts["b"].Dial(shortCtx, "tcp", "a:80"); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("Dial() across a partition = %v, want ErrDeadlineExceeded", err)
		}
	})
}

func TestReopenedHostResetsOldStreams(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
		listen(t, hosts["a"], ":80")
		c := dial(t, hosts["b"], "a:80")
		hosts["a"].Crash()
		if _, err := c.Write([]byte("x")); err != nil {
			t.Errorf("Write() to a crashed host = %v, want nil", err)
		}
		_ = c.SetReadDeadline(time.Now().Add(5 * time.Second))
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("Read() from a crashed host = %v, want ErrDeadlineExceeded", err)
		}
		hosts["a"].Reopen()
		_ = c.SetReadDeadline(time.Time{})
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("Read() from a reopened host = %v, want ECONNRESET", err)
		}
	})
}

func TestForgottenStreamImpairsItsLink(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		listen(t, hosts["a"], ":80")
		dial(t, hosts["b"], "a:80")
		defer n.Add(simnet.Block("forget", n.Streams("a")))()
		dial(t, hosts["c"], "a:80")
		i := n.Impairments()
		if affect, separate := i.Affect("a", "b"), i.Separate("a", "b"); !affect || separate {
			t.Errorf("with a forgotten stream, Affect(a, b) = %t, Separate(a, b) = %t; want true and false", affect, separate)
		}
		if i.Affect("a", "c") {
			t.Error("with only a later stream, Affect(a, c) = true, want false")
		}
		defer n.Add(simnet.Lose("mild", nil, netmodel.Bernoulli(0.01)))()
		if got := n.Impairments().Harm("a", "b"); got.Loss != 1 {
			t.Errorf("with a forgotten stream and mild loss, Harm(a, b) = %+v, want a loss of 1", got)
		}
	})
}

func TestKillEndsStreams(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
		l := listen(t, hosts["a"], ":80")
		c := dial(t, hosts["b"], "a:80")
		if _, err := l.Accept(); err != nil {
			t.Fatal(err)
		}
		hosts["a"].Kill()
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("Read() from a killed process = %v, want EOF", err)
		}
		if _, err := hosts["b"].Dial(t.Context(), "tcp", "a:80"); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("Dial() to a killed process = %v, want ECONNREFUSED", err)
		}
	})
}

func TestResetConnsResetsAllStreamsOfHost(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		listen(t, hosts["a"], ":80")
		listen(t, hosts["c"], ":80")
		conns := []net.Conn{
			dial(t, hosts["b"], "a:80"), dial(t, hosts["c"], "a:80"), dial(t, hosts["a"], "a:80"), dial(t, hosts["b"], "c:80"),
		}
		if reset := n.ResetConns("a"); reset != 3 {
			t.Errorf("ResetConns(a) = %d, want 3", reset)
		}
		for i, c := range conns {
			_ = c.SetReadDeadline(time.Now().Add(time.Second))
			if _, err := c.Read(make([]byte, 1)); errors.Is(err, syscall.ECONNRESET) == (i == 3) {
				t.Errorf("Read() from %s at %s = %v, want ECONNRESET: %t", c.RemoteAddr(), c.LocalAddr(), err, i != 3)
			}
		}
	})
}

func TestStreamsMatchesOnlyExistingStreamsOfHost(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		listen(t, hosts["a"], ":80")
		port := func(from string) uint16 {
			return dial(t, hosts[from], "a:80").LocalAddr().(*net.TCPAddr).AddrPort().Port()
		}
		existing, other := port("b"), port("c")
		match := n.Streams("b")
		newPort := port("b")
		for _, c := range []struct {
			from string
			port uint16
			want bool
		}{{"b", existing, true}, {"c", other, false}, {"b", newPort, false}} {
			request := simnet.Packet{From: c.from, FromPort: c.port, To: "a", ToPort: 80, Protocol: simnet.TCP}
			response := simnet.Packet{From: "a", FromPort: 80, To: c.from, ToPort: c.port, Protocol: simnet.TCP}
			if match(&request) != c.want || match(&response) != c.want {
				t.Errorf("%s:%d: match(request), match(response) = %t, %t; want %t",
					c.from, c.port, match(&request), match(&response), c.want)
			}
		}
	})
}

func TestKeepaliveEndsHalfOpenStream(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
		listen(t, hosts["a"], ":80")
		c := dial(t, hosts["b"], "a:80")
		hosts["a"].Crash()
		start := time.Now()
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ETIMEDOUT) {
			t.Errorf("Read() = %v, want ETIMEDOUT", err)
		}
		if took := time.Since(start); took < 2*time.Minute || took > 4*time.Minute {
			t.Errorf("the read failed after %v, want 2m to 4m", took)
		}
	})
}

func TestWriterWaitsForSlowReader(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
		l := listen(t, hosts["a"], ":80")
		c := dial(t, hosts["b"], "a:80")
		s, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		_ = c.SetWriteDeadline(time.Now().Add(10 * time.Second))
		n, err := c.Write(make([]byte, 8<<20))
		if !errors.Is(err, os.ErrDeadlineExceeded) || n > 1<<20 {
			t.Errorf("Write() without a reader = %d, %v; want at most 1 MiB and ErrDeadlineExceeded", n, err)
		}
		got := make(chan int64)
		go func() {
			m, _ := io.Copy(io.Discard, s)
			got <- m
		}()
		_ = c.SetWriteDeadline(time.Time{})
		if _, err := c.Write(make([]byte, 1<<20)); err != nil {
			t.Errorf("Write() with a reader = %v, want nil", err)
		}
		_ = c.Close()
		if m := <-got; m != int64(n+1<<20) {
			t.Errorf("%d bytes arrived, want %d", m, n+1<<20)
		}
	})
}

func TestHTTPWorksOverStreams(t *testing.T) {
	world(t, 1, netmodel.LAN(), func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
		l := listen(t, hosts["a"], ":80")
		srv := &http.Server{
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "hello %s", r.URL.Path) }),
		}
		serveErr := make(chan error)
		go func() { serveErr <- srv.Serve(l) }()
		tr := &http.Transport{DialContext: hosts["b"].Dial}
		client := http.Client{Transport: tr}
		for i := range 50 {
			r, err := client.Get(fmt.Sprintf("http://a/%d", i))
			if err != nil {
				t.Fatal(err)
			}
			b, _ := io.ReadAll(r.Body)
			_ = r.Body.Close()
			if want := fmt.Sprintf("hello /%d", i); string(b) != want {
				t.Errorf("response body = %q, want %q", b, want)
			}
		}
		tr.CloseIdleConnections()
		_ = srv.Close()
		<-serveErr
	})
}

func TestDatagramsArriveWholeOrNotAtAll(t *testing.T) {
	world(t, 3, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		pa, err := hosts["a"].ListenPacket(t.Context(), "udp", ":53")
		if err != nil {
			t.Fatal(err)
		}
		pb, err := hosts["b"].ListenPacket(t.Context(), "udp", ":0")
		if err != nil {
			t.Fatal(err)
		}
		to := net.UDPAddrFromAddrPort(netip.MustParseAddrPort("10.0.0.1:53"))
		remove := n.Add(simnet.Lose("half", simnet.Of(simnet.UDP, nil), netmodel.Bernoulli(0.5)))
		for i := range 1000 {
			if _, err := pb.WriteTo([]byte{byte(i), byte(i >> 8), 'x'}, to); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Millisecond)
		}
		remove()
		got := 0
		for buffer := make([]byte, 10); ; got++ {
			_ = pa.SetReadDeadline(time.Now().Add(time.Second))
			m, _, err := pa.ReadFrom(buffer)
			if errors.Is(err, os.ErrDeadlineExceeded) {
				break
			}
			if err != nil || m != 3 || buffer[2] != 'x' {
				t.Fatalf("received datagram = %q, %v; want 3 bytes ending in x", buffer[:m], err)
			}
		}
		if got < 420 || got > 580 {
			t.Errorf("%d of 1000 datagrams arrived with 50%% loss, want 420 to 580", got)
		}
		if _, err := pb.WriteTo(make([]byte, 70000), to); !errors.Is(err, syscall.EMSGSIZE) {
			t.Errorf("WriteTo() of an oversized datagram = %v, want EMSGSIZE", err)
		}
	})
}

// arrivals makes a and c each send 50 datagrams to b, one every millisecond. It returns, by sender, the sequence
// number and the arrival time of each datagram that arrives.
func arrivals(t *testing.T, seed uint64, rules []simnet.Rule) map[string][]string {
	got := map[string][]string{}
	world(t, seed, netmodel.WAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		for _, r := range rules {
			n.Add(r)
		}
		receiver, err := hosts["b"].ListenPacket(t.Context(), "udp", ":53")
		if err != nil {
			t.Fatal(err)
		}
		for _, from := range []string{"a", "c"} {
			c, err := hosts[from].Dial(t.Context(), "udp", "b:53")
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				for i := range 50 {
					_, _ = c.Write([]byte{from[0], byte(i)}) // losses are part of the test
					time.Sleep(time.Millisecond)
				}
				_ = c.Close()
			}()
		}
		start := time.Now()
		_ = receiver.SetReadDeadline(start.Add(time.Minute))
		for b := make([]byte, 10); ; {
			if _, _, err := receiver.ReadFrom(b); err != nil {
				break
			}
			got[string(b[:1])] = append(got[string(b[:1])], fmt.Sprint(b[1], time.Since(start)))
		}
		_ = receiver.Close()
	})
	return got
}

// TestRulesDoNotAffectOtherLinks checks that a rule for one link does not change the arrivals on another link.
func TestRulesDoNotAffectOtherLinks(t *testing.T) {
	onlyA := simnet.Between([]string{"a"}, []string{"b"})
	globalRules := []simnet.Rule{
		simnet.Lose("loss", nil, netmodel.Bernoulli(0.1)),
		simnet.Reorder("reorder", nil, 0.3, 20*time.Millisecond),
	}
	for seed := range uint64(20) {
		want := arrivals(t, seed, globalRules)
		for _, r := range []simnet.Rule{
			simnet.Block("cut", onlyA),
			simnet.Lose("more loss", onlyA, netmodel.Bernoulli(0.5)),
			simnet.Slow("slow", onlyA, netmodel.LogNormal(time.Second, 0.5)),
			simnet.Duplicate("duplicate", onlyA, 0.5, time.Second),
		} {
			got := arrivals(t, seed, slices.Concat([]simnet.Rule{r}, globalRules))
			if !slices.Equal(got["c"], want["c"]) {
				t.Errorf("seed %d: with the rule %q between a and b, arrivals from c =\n%v\nwant\n%v",
					seed, r.Name, got["c"], want["c"])
			}
			if slices.Equal(got["a"], want["a"]) {
				t.Errorf("seed %d: with the rule %q, arrivals from a = %v, want them to differ from those without it",
					seed, r.Name, got["a"])
			}
		}
	}
}

// TestDropsDoNotAffectLaterRules puts a flapping rule before another one: the packets that it
// passes are treated the same as without it.
func TestDropsDoNotAffectLaterRules(t *testing.T) {
	for seed := range uint64(20) {
		loss := simnet.Lose("loss", nil, netmodel.Bernoulli(0.3))
		withoutFlap := arrivals(t, seed, []simnet.Rule{loss})
		withFlap := arrivals(t, seed,
			[]simnet.Rule{simnet.Flap("flap", nil, 0, 10*time.Millisecond, 20*time.Millisecond), loss})
		for from := range withoutFlap {
			got := withFlap[from]
			if len(got) == 0 || len(got) >= len(withoutFlap[from]) {
				t.Errorf("seed %d: %d packets arrive without the flap and %d with it, want fewer but some",
					seed, len(withoutFlap[from]), len(got))
			}
			for _, arrival := range got {
				if !slices.Contains(withoutFlap[from], arrival) {
					t.Errorf("seed %d: with the flap, arrivals from %s include %q; want a subset of %q",
						seed, from, arrival, withoutFlap[from])
				}
			}
		}
	}
}

func TestFlapDropsAtStartOfEachPeriod(t *testing.T) {
	for _, since := range []time.Duration{0, 3 * time.Millisecond, 17 * time.Millisecond} {
		flap := simnet.Flap("flap", nil, since, 10*time.Millisecond, 30*time.Millisecond)
		decide := flap.Start()
		for at := since; at < since+time.Second; at += time.Millisecond {
			down := (at-since)%(30*time.Millisecond) < 10*time.Millisecond
			if got := !reflect.DeepEqual(decide(nil, at, nil), simnet.Pass()); got != down {
				t.Fatalf("flap since %v: down at %v = %t, want %t", since, at, got, down)
			}
		}
	}
}
