package dns_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	miekg "github.com/miekg/dns"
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
