package dns_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
	"tribune/impl/dns"
)

// upstream records the queries that a test recursor receives.
type upstream struct {
	mu      sync.Mutex
	queries []string // "TRANSPORT NAME TYPE"
}

func (u *upstream) record(q string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.queries = append(u.queries, q)
}

// received returns the queries recorded so far.
func (u *upstream) received() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Clone(u.queries)
}

// recursor starts a recursor on its own host. If respond returns nil, it does not respond. Like unbound, it sends no
// records over UDP to a client with EDNS if they exceed 1,232 bytes.
func (w *world) recursor(ip string, respond func(q *miekg.Msg) *miekg.Msg) *upstream {
	return w.splitRecursor(ip, respond, respond)
}

// splitRecursor is like recursor, with a function for each transport.
func (w *world) splitRecursor(ip string, overUDP, overTCP func(q *miekg.Msg) *miekg.Msg) *upstream {
	u := &upstream{}
	handle := func(transport string, respond func(q *miekg.Msg) *miekg.Msg) miekg.HandlerFunc {
		return func(rw miekg.ResponseWriter, q *miekg.Msg) {
			u.record(transport + " " + q.Question[0].Name + " " + miekg.TypeToString[q.Question[0].Qtype])
			m := respond(q)
			if m == nil {
				return
			}
			if transport == "udp" && q.IsEdns0() != nil && m.Len() > 1232 {
				m.Answer = nil
				m.Truncated = true
			}
			_ = rw.WriteMsg(m)
		}
	}
	h := w.lab.Machine(ip, ip).Stack()
	l, err := h.Listen(w.Context(), "tcp", ":53")
	if err != nil {
		w.Fatal(err)
	}
	p, err := h.ListenPacket(w.Context(), "udp", ":53")
	if err != nil {
		w.Fatal(err)
	}
	servers := []*miekg.Server{
		{Listener: l, Handler: handle("tcp", overTCP)},
		{PacketConn: p, Handler: handle("udp", overUDP), UDPSize: 4096},
	}
	for _, s := range servers {
		go s.ActivateAndServe()
		w.lab.Quiesce()
		w.Cleanup(func() { _ = s.Shutdown() })
	}
	return u
}

// respondWith returns a handler that responds with rcode and with those records that are CNAMEs or have the
// question's type.
func respondWith(rcode int, records ...string) func(*miekg.Msg) *miekg.Msg {
	return func(q *miekg.Msg) *miekg.Msg {
		m := new(miekg.Msg)
		m.SetRcode(q, rcode)
		for _, text := range records {
			rr, err := miekg.NewRR(text)
			if err != nil {
				panic(err)
			}
			if t := rr.Header().Rrtype; t == q.Question[0].Qtype || t == miekg.TypeCNAME {
				m.Answer = append(m.Answer, rr)
			}
		}
		return m
	}
}

func noReply(*miekg.Msg) *miekg.Msg { return nil }

// bareHeader returns a handler whose response has an rcode, and not even the question.
func bareHeader(rcode int) func(*miekg.Msg) *miekg.Msg {
	return func(q *miekg.Msg) *miekg.Msg {
		return &miekg.Msg{MsgHdr: miekg.MsgHdr{Id: q.Id, Response: true, Rcode: rcode}}
	}
}

func recursors(addresses ...string) func(*dns.Config) {
	return func(c *dns.Config) { c.Settings.Recursors = addresses }
}

func TestRecursionUsesSameTransport(t *testing.T) {
	inWorld(t, sampleCatalog(), recursors("10.0.5.1"), func(w *world) {
		u := w.recursor("10.0.5.1", respondWith(miekg.RcodeSuccess, "example.com. 60 A 192.0.2.1"))
		for _, tcp := range []bool{false, true} {
			m, _ := w.exchange(query("Example.com", miekg.TypeA), tcp)
			if text(m.Answer) != "example.com. 60 A 192.0.2.1" || !m.RecursionAvailable || m.Authoritative ||
				m.Question[0].Name != "Example.com." {
				t.Errorf("TCP %v: response = %v, want our question and the recursor's answer, with RA and without AA",
					tcp, m)
			}
		}
		if want := []string{"udp Example.com. A", "tcp Example.com. A"}; !slices.Equal(u.received(), want) {
			t.Errorf("the recursor received %q, want %q", u.received(), want)
		}
		if m := w.lookup("web.service.consul", miekg.TypeA); !m.RecursionAvailable || !m.Authoritative {
			t.Errorf("query in our domain: response = %v, want it authoritative, with recursion available", m)
		}
		if m := w.lookup("missing.service.consul", miekg.TypeA); m.Rcode != miekg.RcodeNameError {
			t.Errorf("query for a missing name in our domain: response = %v, want NXDOMAIN", m)
		}
		if len(u.received()) != 2 {
			t.Errorf("the recursor received %q, want no query in our domain", u.received())
		}
	})
}

func TestRecursorsInOrder(t *testing.T) {
	for _, c := range []struct {
		name                 string
		first, second, third func(*miekg.Msg) *miekg.Msg
		want                 string // rcode
		queries              [3]int
		took                 time.Duration
	}{
		{"the first responds", respondWith(0), respondWith(0), respondWith(0), "NOERROR", [3]int{1, 0, 0}, 0},
		{"NXDOMAIN is final", respondWith(miekg.RcodeNameError), respondWith(0), respondWith(0), "NXDOMAIN",
			[3]int{1, 0, 0}, 0},
		{"the first refuses", respondWith(miekg.RcodeRefused), respondWith(0), respondWith(0), "NOERROR",
			[3]int{1, 1, 0}, 0},
		{"two fail without the question", bareHeader(miekg.RcodeRefused), bareHeader(miekg.RcodeFormatError), respondWith(0),
			"NOERROR", [3]int{1, 1, 1}, 0},
		{"NXDOMAIN needs the question", bareHeader(miekg.RcodeNameError), respondWith(0), respondWith(0), "NOERROR",
			[3]int{1, 1, 0}, 2 * time.Second},
		{"two time out", noReply, noReply, respondWith(0), "NOERROR", [3]int{1, 1, 1}, 4 * time.Second},
		{"all fail", noReply, respondWith(miekg.RcodeServerFailure), noReply, "SERVFAIL",
			[3]int{1, 1, 1}, 4 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, sampleCatalog(), recursors("10.0.5.1", "10.0.5.2:53", "10.0.5.3"), func(w *world) {
				upstreams := []*upstream{w.recursor("10.0.5.1", c.first), w.recursor("10.0.5.2", c.second),
					w.recursor("10.0.5.3", c.third)}
				started := time.Now()
				m := w.lookup("example.com", miekg.TypeA)
				if got := miekg.RcodeToString[m.Rcode]; got != c.want || time.Since(started) != c.took || !m.RecursionAvailable {
					t.Errorf("response after %v = %v, want %s with RA after %v", time.Since(started), m, c.want, c.took)
				}
				for i, u := range upstreams {
					if len(u.received()) != c.queries[i] {
						t.Errorf("recursor %d: queries = %q, want %d", i, u.received(), c.queries[i])
					}
				}
			})
		})
	}
}

func TestDuplicateRecursorIsQueriedOnce(t *testing.T) {
	inWorld(t, sampleCatalog(), recursors("10.0.5.1", "10.0.5.1:53", "10.0.5.1", "10.0.5.2"), func(w *world) {
		first := w.recursor("10.0.5.1", noReply)
		second := w.recursor("10.0.5.2", respondWith(0))
		w.lookup("example.com", miekg.TypeA)
		if len(first.received()) != 1 || len(second.received()) != 1 {
			t.Errorf("the recursors received %q and %q, want one query each", first.received(), second.received())
		}
	})
}

func TestRecursorsInRandomOrder(t *testing.T) {
	inWorld(t, sampleCatalog(), func(c *dns.Config) {
		c.Settings.Recursors = []string{"10.0.5.1", "10.0.5.2"}
		c.Settings.RecursorStrategy = dns.Random
	}, func(w *world) {
		a := w.recursor("10.0.5.1", respondWith(0))
		b := w.recursor("10.0.5.2", respondWith(0))
		for range 100 {
			w.lookup("example.com", miekg.TypeA)
		}
		if len(a.received()) == 0 || len(b.received()) == 0 || len(a.received())+len(b.received()) != 100 {
			t.Errorf("the recursors received %d and %d queries, want 100 in total and at least one each",
				len(a.received()), len(b.received()))
		}
	})
}

func TestMismatchedRecursorResponseIsIgnored(t *testing.T) {
	inWorld(t, sampleCatalog(), recursors("10.0.5.1"), func(w *world) {
		h := w.lab.Machine("forger", "10.0.5.1").Stack()
		p, err := h.ListenPacket(w.Context(), "udp", ":53")
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		go func() {
			b := make([]byte, 4096)
			n, from, err := p.ReadFrom(b)
			q := new(miekg.Msg)
			if err != nil || q.Unpack(b[:n]) != nil {
				return
			}
			for _, change := range []func(*miekg.Msg){
				func(m *miekg.Msg) { m.Id++ },
				func(m *miekg.Msg) { m.Question[0].Name = "other.com." },
				func(m *miekg.Msg) { m.Question[0].Qtype = miekg.TypeAAAA },
				func(m *miekg.Msg) { m.Response = false },
				func(m *miekg.Msg) { m.Question = nil },
				func(m *miekg.Msg) { m.Answer[0].(*miekg.A).A = net.IPv4(192, 0, 2, 1) }, // the matching response
			} {
				m := respondWith(0, "example.com. 60 A 203.0.113.66")(q)
				change(m)
				packed, _ := m.Pack()
				_, _ = p.WriteTo(packed, from)
			}
		}()
		if m := w.lookup("example.com", miekg.TypeA); text(m.Answer) != "example.com. 60 A 192.0.2.1" {
			t.Errorf("A example.com: response = %v, want 192.0.2.1", m)
		}
	})
}

func TestRecursiveAnswerFitsClient(t *testing.T) {
	var records []string
	for range 60 {
		records = append(records, "example.com. 60 TXT "+strings.Repeat("x", 50))
	}
	inWorld(t, sampleCatalog(), recursors("10.0.5.1"), func(w *world) {
		w.recursor("10.0.5.1", respondWith(0, records...))
		m, size := w.exchange(query("example.com", miekg.TypeTXT), false)
		if size > 512 || !m.Truncated || len(m.Answer) == 0 {
			t.Errorf("response of %d bytes = %v, want at most 512 bytes, TC and an answer record", size, m)
		}
		if m, _ = w.exchange(query("example.com", miekg.TypeTXT), true); m.Truncated || len(m.Answer) != 60 {
			t.Errorf("response over TCP = %v, want 60 answers and no TC", m)
		}
	})
}

func TestHostNameAddressesAreResolved(t *testing.T) {
	for _, c := range []struct {
		name   string
		qtype  uint16
		answer string
		extra  string
	}{
		{"far.service.consul", miekg.TypeA,
			"cdn.example.com. 9 A 192.0.2.1\nfar.example.com. 9 CNAME cdn.example.com.\n" +
				"far.service.consul. 9 CNAME far.example.com.", ""},
		{"far.service.consul", miekg.TypeAAAA, "cdn.example.com. 9 AAAA 2001:db8::1\n" +
			"far.example.com. 9 CNAME cdn.example.com.\nfar.service.consul. 9 CNAME far.example.com.", ""},
		{"far.service.consul", miekg.TypeTXT, "far.service.consul. 9 CNAME far.example.com.", ""},
		{"far.service.consul", miekg.TypeSRV, "far.service.consul. 9 SRV 1 3 443 far.example.com.",
			"cdn.example.com. 9 A 192.0.2.1\ncdn.example.com. 9 AAAA 2001:db8::1\nfar.example.com. 9 CNAME cdn.example.com."},
		{"host.example.com.node.consul", miekg.TypeA,
			"cdn.example.com. 0 A 192.0.2.1\nfar.example.com. 0 CNAME cdn.example.com.\n" +
				"host.example.com.node.consul. 0 CNAME elsewhere.example.com.", ""},
	} {
		inWorld(t, sampleCatalog(), func(d *dns.Config) {
			d.Settings.Recursors = []string{"10.0.5.1"}
			d.Settings.ServiceTTL = ttls("*", 9)
			d.Settings.NodeMetaTXT = false
		}, func(w *world) {
			w.recursor("10.0.5.1", respondWith(0, "far.example.com. 60 CNAME cdn.example.com.",
				"cdn.example.com. 60 A 192.0.2.1", "cdn.example.com. 60 AAAA 2001:db8::1"))
			m, _ := w.exchange(query(c.name, c.qtype).SetEdns0(1232, false), false)
			if text(m.Answer) != c.answer || text(m.Extra) != c.extra {
				t.Errorf("%s: response = %v, want answer %q and additional %q", c.name, m, c.answer, c.extra)
			}
		})
	}
}

func TestHostNameIsNotRetriedAfterRecursorTimeout(t *testing.T) {
	catalog := sampleCatalog()
	catalog.instances = append(catalog.instances,
		instance(n1, api.NodeService{Service: "hop", Address: "far.service.consul", Weights: weights}, api.HealthPassing))
	for _, name := range []string{"far.service.consul", "hop.service.consul"} {
		inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
			u := w.recursor("10.0.5.1", noReply)
			started := time.Now()
			if m := w.lookup(name, miekg.TypeSRV); len(m.Answer) != 1 ||
				time.Since(started) != 2*time.Second || len(u.received()) != 1 {
				t.Errorf("SRV %s after %v and the queries %q: response = %v, want one answer after 2s and one query",
					name, time.Since(started), u.received(), m)
			}
		})
	}
}

func TestCNAMEChainLimit(t *testing.T) {
	catalog := &fakeCatalog{}
	for i := range 9 {
		next := fmt.Sprintf("s%d.service.consul", i+1)
		catalog.instances = append(catalog.instances, instance(n1, api.NodeService{Service: fmt.Sprintf("s%d", i),
			Address: next, Weights: weights}, api.HealthPassing))
	}
	inWorld(t, catalog, nil, func(w *world) {
		want := "s0.service.consul. 0 CNAME s1.service.consul.\ns1.service.consul. 0 CNAME s2.service.consul.\n" +
			"s2.service.consul. 0 CNAME s3.service.consul.\ns3.service.consul. 0 CNAME s4.service.consul."
		if m, _ := w.exchange(query("s0.service.consul", miekg.TypeA), true); text(m.Answer) != want {
			t.Errorf("A s0.service.consul: response = %v, want %q", m, want)
		}
	})
}

func TestUnknownReverseLookupIsForwarded(t *testing.T) {
	inWorld(t, sampleCatalog(), recursors("10.0.5.1"), func(w *world) {
		u := w.recursor("10.0.5.1", respondWith(0, "9.0.0.10.in-addr.arpa. 60 PTR printer.example.com."))
		if m := w.lookup("9.0.0.10.in-addr.arpa",
			miekg.TypePTR); text(m.Answer) != "9.0.0.10.in-addr.arpa. 60 PTR printer.example.com." {
			t.Errorf("PTR 10.0.0.9: response = %v, want printer.example.com from the recursor", m)
		}
		if m := w.lookup("1.0.0.10.in-addr.arpa",
			miekg.TypePTR); text(m.Answer) != "1.0.0.10.in-addr.arpa. 0 PTR n1.node.dc1.consul." || len(u.received()) != 1 {
			t.Errorf("PTR 10.0.0.1: response = %v, want n1.node.dc1.consul without recursion", m)
		}
	})
}

// TestTruncatedResponseMayEndAnywhere cuts the response of a recursor at each byte after its header.
func TestTruncatedResponseMayEndAnywhere(t *testing.T) {
	inWorld(t, sampleCatalog(), recursors("10.0.5.1"), func(w *world) {
		full := respondWith(miekg.RcodeSuccess, "example.com. 60 MX 1 mail.example.com.")(query("example.com", miekg.TypeMX))
		full.Truncated = true
		packed, err := full.Pack()
		if err != nil {
			w.Fatal(err)
		}
		socket, err := w.lab.Machine("recursor", "10.0.5.1").Stack().ListenPacket(w.Context(), "udp", ":53")
		if err != nil {
			w.Fatal(err)
		}
		defer socket.Close()
		const idSize, headerSize = 2, 12
		for size := headerSize; size <= len(packed); size++ {
			go func() {
				b := make([]byte, 512)
				if _, from, err := socket.ReadFrom(b); err == nil {
					_, _ = socket.WriteTo(append(b[:idSize], packed[idSize:size]...), from)
				}
			}()
			m, _ := w.exchange(query("example.com", miekg.TypeMX), false)
			if m.Rcode != miekg.RcodeSuccess || !m.Truncated || !slices.Equal(m.Question, full.Question) {
				w.Errorf("with %d bytes from the recursor: response = %v, want NOERROR, TC and the question", size, m)
			}
		}
	})
}
