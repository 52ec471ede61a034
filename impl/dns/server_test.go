package dns_test

import (
	"context"
	"encoding/binary"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/dns"
)

func TestRcodesOfUnusualQueries(t *testing.T) {
	for _, c := range []struct {
		name string
		set  func(*miekg.Msg)
		want int // the rcode, or -1 for no response
	}{
		{"opcode UPDATE", func(m *miekg.Msg) { m.Opcode = miekg.OpcodeUpdate }, miekg.RcodeNotImplemented},
		{"opcode NOTIFY", func(m *miekg.Msg) { m.Opcode = miekg.OpcodeNotify }, miekg.RcodeNotImplemented},
		{"no question", func(m *miekg.Msg) { m.Question = nil }, miekg.RcodeFormatError},
		{"two questions", func(m *miekg.Msg) { m.Question = append(m.Question, m.Question[0]) }, miekg.RcodeFormatError},
		{"two OPT records", func(m *miekg.Msg) { m.SetEdns0(512, false).SetEdns0(512, false) }, miekg.RcodeFormatError},
		{"class CHAOS", func(m *miekg.Msg) { m.Question[0].Qclass = miekg.ClassCHAOS }, miekg.RcodeRefused},
		{"any class", func(m *miekg.Msg) { m.Question[0].Qclass = miekg.ClassANY }, miekg.RcodeSuccess},
		{"zone transfer", func(m *miekg.Msg) { m.Question[0].Qtype = miekg.TypeAXFR }, miekg.RcodeNotImplemented},
		{"unknown EDNS version", func(m *miekg.Msg) { m.SetEdns0(512, false); m.IsEdns0().SetVersion(1) },
			miekg.RcodeBadVers},
		{"a response", func(m *miekg.Msg) { m.Response = true }, -1},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, sampleCatalog(), nil, func(w *world) {
				q := query("web.service.consul", miekg.TypeA)
				c.set(q)
				packed, err := q.Pack()
				if err != nil {
					t.Fatal(err)
				}
				for _, tcp := range []bool{false, true} {
					b := w.send(packed, tcp)
					if b == nil {
						if c.want != -1 {
							t.Errorf("TCP %v: no response, want rcode %d", tcp, c.want)
						}
						continue
					}
					m := new(miekg.Msg)
					if err := m.Unpack(b); err != nil || m.Rcode != c.want || m.Id != q.Id || m.Opcode != q.Opcode {
						t.Errorf("TCP %v: response = %v, %v; want rcode %d (-1: no response), same ID and opcode",
							tcp, m, err, c.want)
					}
				}
			})
		})
	}
}

func TestOPTRecord(t *testing.T) {
	inWorld(t, sampleCatalog(), nil, func(w *world) {
		for _, name := range []string{"web.service.consul", "missing.service.consul", "example.com"} {
			for _, do := range []bool{false, true} {
				m, _ := w.exchange(query(name, miekg.TypeA).SetEdns0(1232, do), false)
				if o := m.IsEdns0(); o == nil || o.UDPSize() != 4096 || o.Do() != do || o.Version() != 0 {
					t.Errorf("%s: response = %v, want OPT version 0 with size 4096 and DO %t", name, m, do)
				}
			}
			if m := w.lookup(name, miekg.TypeA); m.IsEdns0() != nil {
				t.Errorf("query for %s without EDNS: response = %v, want no OPT record", name, m)
			}
		}
	})
}

func TestPreparedQueryGetsClientAddress(t *testing.T) {
	var clients []netip.Addr
	var options []api.QueryOptions
	set := func(c *dns.Config) {
		c.Execute = func(ctx context.Context, name string, client netip.Addr, o api.QueryOptions) (dns.QueryResult, error) {
			clients, options = append(clients, client), append(options, o)
			found, err := execute(ctx, name, client, o)
			found.TTL = -1
			return found, err
		}
		c.Settings.ServiceTTL = ttls("db", 8)
		c.Settings.MaxStale = time.Minute
	}
	inWorld(t, sampleCatalog(), set, func(w *world) {
		for _, c := range []struct {
			subnet *miekg.EDNS0_SUBNET
			name   string
			want   netip.Addr
			scope  uint8
		}{
			{nil, "best.query.consul", clientIP, 0},
			{&miekg.EDNS0_SUBNET{Code: miekg.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: []byte{198, 51, 100,
				0}}, "best.query.consul", netip.MustParseAddr("198.51.100.0"), 24},
			{&miekg.EDNS0_SUBNET{Code: miekg.EDNS0SUBNET, Family: 2, SourceNetmask: 32,
				Address: netip.MustParseAddr("2001:db8::").AsSlice()}, "best.query.consul", netip.MustParseAddr("2001:db8::"), 32},
			{&miekg.EDNS0_SUBNET{Code: miekg.EDNS0SUBNET, Family: 1, Address: []byte{0, 0, 0, 0}}, "best.query.consul",
				clientIP, 0},
			{&miekg.EDNS0_SUBNET{Code: miekg.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: []byte{198, 51, 100,
				0}}, "web.service.consul", netip.Addr{}, 0},
		} {
			clients = nil
			q := query(c.name, miekg.TypeA).SetEdns0(1232, false)
			if c.subnet != nil {
				q.IsEdns0().Option = append(q.IsEdns0().Option, c.subnet)
			}
			m, _ := w.exchange(q, false)
			if c.want.IsValid() && (len(clients) != 1 || clients[0] != c.want || m.Answer[0].Header().Ttl != 8) {
				t.Errorf("client address = %v, response = %v; want %v and TTL 8", clients, m, c.want)
			}
			if c.subnet == nil {
				continue
			}
			if o := m.IsEdns0(); len(o.Option) != 1 || o.Option[0].(*miekg.EDNS0_SUBNET).SourceScope != c.scope ||
				o.Option[0].(*miekg.EDNS0_SUBNET).SourceNetmask != c.subnet.SourceNetmask {
				t.Errorf("%s: OPT = %v, want one subnet option with scope %d and netmask %d",
					c.name, o, c.scope, c.subnet.SourceNetmask)
			}
		}
		if o := options[0]; !o.AllowStale || o.MaxStaleDuration != time.Minute {
			t.Errorf("query options = %+v, want AllowStale and a MaxStaleDuration of 1m", o)
		}
	})
}

func TestTCPConnectionServesQueriesUntilIdle(t *testing.T) {
	inWorld(t, sampleCatalog(), nil, func(w *world) {
		c, err := w.client.Dial(w.Context(), "tcp", serverAddr.String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		conn := miekg.Conn{Conn: c}
		for range 3 {
			q := query("web.service.consul", miekg.TypeA)
			if err := conn.WriteMsg(q); err != nil {
				t.Fatal(err)
			}
			if m, err := conn.ReadMsg(); err != nil || m.Id != q.Id || len(m.Answer) != 2 {
				t.Errorf("ReadMsg() = %v, %v; want ID %d and 2 answers", m, err, q.Id)
			}
			time.Sleep(5 * time.Second)
		}
		started := time.Now()
		if _, err := c.Read(make([]byte, 1)); err != io.EOF || time.Since(started) > 10*time.Second {
			t.Errorf("Read() on an idle stream = %v after %v, want EOF within 10s", err, time.Since(started))
		}
	})
}

// flood sends 40 queries over TCP without reading the responses, and waits until the server blocks.
func (w *world) flood() net.Conn {
	c, err := w.client.Dial(w.Context(), "tcp", serverAddr.String())
	if err != nil {
		w.Fatal(err)
	}
	packed, _ := query("web.service.consul", miekg.TypeSRV).Pack()
	framed := append(binary.BigEndian.AppendUint16(nil, uint16(len(packed))), packed...)
	for range 40 {
		if _, err := c.Write(framed); err != nil {
			w.Fatal(err)
		}
	}
	w.lab.Quiesce()
	return c
}

func TestClientThatDoesNotReadIsDisconnected(t *testing.T) {
	inWorld(t, manyServiceInstances(3000), nil, func(w *world) {
		defer w.flood().Close()
		if n := w.machine.Stack().Streams(); n != 1 {
			t.Fatalf("the server has %d streams, want 1", n)
		}
		time.Sleep(5*time.Second + 1)
		if n := w.machine.Stack().Streams(); n != 0 {
			t.Errorf("the server has %d streams after five seconds, want 0", n)
		}
	})
}

func TestWildcardListenerRejectsItselfAsRecursor(t *testing.T) {
	wildcard := func(c *dns.Config) { c.Bind = []string{"0.0.0.0:8600"} }
	inWorld(t, sampleCatalog(), wildcard, func(w *world) {
		for recursor, isSelf := range map[string]bool{
			"127.0.0.1:8600": true, "[::1]:8600": true, serverAddr.String(): true, "0.0.0.0:8600": true,
			"10.0.5.1:8600": false, "127.0.0.1": false,
		} {
			s := dns.DefaultSettings()
			s.Recursors = []string{recursor}
			if err := w.server.Apply(s); (err != nil) != isSelf {
				t.Errorf("Apply() with recursor %s = %v, want an error: %t", recursor, err, isSelf)
			}
		}
	})
}

func TestCloseDoesNotWaitForClients(t *testing.T) {
	catalog := manyServiceInstances(3000)
	inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
		w.recursor("10.0.5.1", noReply)
		c, err := w.client.Dial(w.Context(), "tcp", serverAddr.String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		p, err := w.client.Dial(w.Context(), "udp", serverAddr.String())
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		defer w.flood().Close()
		catalog.hang = true
		for _, name := range []string{"web.service.consul", "example.com"} {
			conn := miekg.Conn{Conn: p}
			if err := conn.WriteMsg(query(name, miekg.TypeA)); err != nil {
				t.Fatal(err)
			}
		}
		stream := miekg.Conn{Conn: c}
		if err := stream.WriteMsg(query("web.service.consul", miekg.TypeA)); err != nil {
			t.Fatal(err)
		}
		w.lab.Quiesce()
		started := time.Now()
		if err := w.server.Close(); err != nil || time.Since(started) != 0 {
			t.Errorf("Close() took %v and returned %v, want nil at once", time.Since(started), err)
		}
		if _, err := w.client.Dial(w.Context(), "tcp", serverAddr.String()); err == nil {
			t.Error("Dial() after Close() succeeded, want an error")
		}
		if err := w.server.Close(); err != nil {
			t.Errorf("second Close() = %v, want nil", err)
		}
	})
}

func TestFailedStartReleasesAllSockets(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		l.Machine("server", serverIP.String()).Enter()
		occupier, err := net.ListenPacket("udp", serverAddr.String())
		if err != nil {
			t.Fatal(err)
		}
		config := func() dns.Config {
			return dns.Config{Bind: []string{serverAddr.String()}, Logger: slog.New(slog.DiscardHandler),
				Datacenter: "dc1", Catalog: sampleCatalog(), Settings: dns.DefaultSettings()}
		}
		if _, err := dns.Start(t.Context(), config()); err == nil {
			t.Error("Start() on a UDP port in use succeeded, want an error")
		}
		if err := occupier.Close(); err != nil {
			t.Fatal(err)
		}
		for want, set := range map[string]func(*dns.Config){
			`invalid domain "."`:  func(c *dns.Config) { c.Domain = "." },
			`invalid domain "xxx`: func(c *dns.Config) { c.AltDomain = strings.Repeat("x", 64) },
			"recursor_strategy":   func(c *dns.Config) { c.Settings = dns.Settings{} },
			"itself":              func(c *dns.Config) { c.Settings.Recursors = []string{serverAddr.String()} },
		} {
			c := config()
			set(&c)
			if _, err := dns.Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Start() = %v, want an error containing %q", err, want)
			}
		}
		c := config()
		c.Bind = []string{netip.AddrPortFrom(serverIP, 0).String()}
		s, err := dns.Start(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if addr := s.Addr(); addr.Addr() != serverIP || addr.Port() == 0 {
			t.Errorf("Addr() = %v, want the server's address and a port", addr)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}
