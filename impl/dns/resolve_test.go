package dns_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
)

func TestTruncatedHostNameIsAskedAgainOnlyIfThatCanHelp(t *testing.T) {
	type handler = func(*miekg.Msg) *miekg.Msg
	address := respondWith(miekg.RcodeSuccess, "far.example.com. 60 A 192.0.2.1")
	failed := respondWith(miekg.RcodeServerFailure)
	truncated := func(q *miekg.Msg) *miekg.Msg {
		m := new(miekg.Msg).SetReply(q)
		m.Truncated = true
		return m
	}

	for _, c := range []struct {
		name  string
		tcp   bool      // the client's transport
		first []handler // the recursor's first responses; the further ones are truncated
		want  []string  // its queries
	}{
		{"no address", false, nil, []string{"udp A", "tcp A", "udp AAAA", "tcp AAAA"}},
		{"an address of the other family", false, []handler{address}, []string{"udp A", "udp AAAA"}},
		{"TCP has timed out", false, []handler{truncated, noReply}, []string{"udp A", "tcp A", "udp AAAA"}},
		{"one query over TCP has failed", false, []handler{truncated, failed}, []string{"udp A", "tcp A", "udp AAAA", "tcp AAAA"}},
		{"already over TCP", true, nil, []string{"tcp A", "tcp AAAA"}},
	} {
		inWorld(t, sampleCatalog(), recursors("10.0.5.1"), func(w *world) {
			var queries atomic.Int32
			u := w.recursor("10.0.5.1", func(q *miekg.Msg) *miekg.Msg {
				if i := int(queries.Add(1)) - 1; i < len(c.first) {
					return c.first[i](q)
				}
				return truncated(q)
			})
			w.exchange(query("far.service.consul", miekg.TypeSRV), c.tcp)

			var got []string
			for _, q := range u.received() {
				got = append(got, strings.Replace(q, " far.example.com.", "", 1))
			}
			if !slices.Equal(got, c.want) {
				w.Errorf("%s: SRV far.service.consul sent the recursor %q, want %q", c.name, got, c.want)
			}
		})
	}
}

func TestTimeoutOverTCPKeepsTheOrderOverUDP(t *testing.T) {
	onlyAAAA := func(q *miekg.Msg) *miekg.Msg {
		if q.Question[0].Qtype == miekg.TypeAAAA {
			return respondWith(miekg.RcodeSuccess, "far.example.com. 60 AAAA 2001:db8::1")(q)
		}
		m := new(miekg.Msg).SetReply(q)
		m.Truncated = true
		return m
	}
	unknown := respondWith(miekg.RcodeNameError)
	inWorld(t, sampleCatalog(), recursors("10.0.5.1", "10.0.5.2"), func(w *world) {
		w.splitRecursor("10.0.5.1", onlyAAAA, noReply)
		w.splitRecursor("10.0.5.2", unknown, unknown)
		m, _ := w.exchange(query("far.service.consul", miekg.TypeSRV), false)
		isAAAA := func(rr miekg.RR) bool { return rr.Header().Rrtype == miekg.TypeAAAA }
		if !slices.ContainsFunc(m.Extra, isAAAA) {
			w.Errorf("SRV far.service.consul has the additional records %v, want the first recursor's AAAA record", m.Extra)
		}
	})
}

// Lookups over UDP would be faster. But dnsmasq keeps those of dead names, and then refuses the queries of all its clients.
func TestAnswerOverTCPAsksOnlyOverTCP(t *testing.T) {
	const hosts = 40
	service := hostedService{hosts: hosts, recursors: []failure{noFailure}, failure: noFailure, badEvery: 1, delay: 20 * time.Millisecond}
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: service.instances()}
	inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
		recursor := w.recursor("10.0.5.1", func(q *miekg.Msg) *miekg.Msg { return service.respond(0, q) })
		if got := w.askAtOnce("web", 1, true); got != hosts {
			w.Errorf("SRV web.service.consul over TCP has %d addresses, want %d", got, hosts)
		}
		for _, received := range recursor.received() {
			if !strings.HasPrefix(received, "tcp ") {
				w.Fatalf("for SRV web.service.consul over TCP, the recursor got the query %q, want only queries over TCP", received)
			}
		}
	})
}
