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

func TestHostNamesOfAnswerOverTCP(t *testing.T) {
	type handler = func(*miekg.Msg) *miekg.Msg
	type recursor struct{ udp, tcp handler }
	const hosts = 5
	withAddresses := func(n int, truncated bool) handler {
		return func(q *miekg.Msg) *miekg.Msg {
			name := q.Question[0].Name
			m := respondWith(miekg.RcodeSuccess, []string{name + " A 192.0.2.1", name + " A 192.0.2.2"}[:n]...)(q)
			m.Truncated = truncated
			return m
		}
	}
	both, one := withAddresses(2, false), withAddresses(1, true)
	unknown := respondWith(miekg.RcodeNameError)
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: hostedService{hosts: hosts, badEvery: 1}.instances()}

	for _, c := range []struct {
		name          string
		first, second recursor
		want          int // addresses of each host
		within        time.Duration
	}{
		{"UDP is enough", recursor{both, noReply}, recursor{both, noReply}, 2, time.Second},
		{"UDP is closed", recursor{nil, both}, recursor{nil, both}, 2, time.Second},
		{"UDP is closed at the recursor that knows the names", recursor{nil, both}, recursor{unknown, unknown}, 2, time.Second},
		{"refused over UDP", recursor{bareHeader(miekg.RcodeRefused), both}, recursor{unknown, unknown}, 2, time.Second},
		{"not implemented over UDP", recursor{bareHeader(miekg.RcodeNotImplemented), both}, recursor{unknown, unknown}, 2, time.Second},
		{"truncated", recursor{one, both}, recursor{unknown, unknown}, 2, time.Second},
		{"truncated, and TCP fails", recursor{one, bareHeader(miekg.RcodeRefused)}, recursor{one, noReply}, 1, 3 * time.Second},
		{"truncated, and the first is down", recursor{noReply, noReply}, recursor{one, both}, 2, 3 * time.Second},
	} {
		inWorld(t, catalog, recursors("10.0.5.1", "10.0.5.2"), func(w *world) {
			w.splitRecursor("10.0.5.1", c.first.udp, c.first.tcp)
			w.splitRecursor("10.0.5.2", c.second.udp, c.second.tcp)
			started := time.Now()
			got := w.askAtOnce("web", 1, true)
			if took := time.Since(started); got != hosts*c.want || took > c.within {
				w.Errorf("%s: SRV web.service.consul has %d addresses after %v, want %d within %v",
					c.name, got, took, hosts*c.want, c.within)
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
