package dns_test

import (
	"testing"

	miekg "github.com/miekg/dns"

	"tribune/impl/dns"
)

// FuzzDatagram sends arbitrary datagrams. The server must not crash, must respond to every message that has
// a complete header and is not itself a response, and must send valid messages within the client's size limit.
func FuzzDatagram(f *testing.F) {
	const headerSize, responseBit = 12, 0x80
	f.Fuzz(func(t *testing.T, b []byte) {
		inWorld(t, sampleCatalog(), func(c *dns.Config) { c.Execute = execute }, func(w *world) {
			got := w.send(b, false)
			if want := len(b) >= headerSize && b[2]&responseBit == 0; want != (got != nil) {
				t.Fatalf("response = %x, want a response: %t", got, want)
			}
			if got == nil {
				return
			}
			m := new(miekg.Msg)
			limit := miekg.MinMsgSize
			if q := new(miekg.Msg); q.Unpack(b) == nil && q.IsEdns0() != nil {
				limit = max(limit, int(q.IsEdns0().UDPSize()))
			}
			if err := m.Unpack(got); err != nil || !m.Response || got[0] != b[0] || got[1] != b[1] || len(got) > limit {
				t.Fatalf("response of %d bytes = %v, %v; want a valid one with the query's ID, within %d bytes",
					len(got), m, err, limit)
			}
		})
	})
}
