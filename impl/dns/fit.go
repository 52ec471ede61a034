package dns

import (
	"iter"
	"math"
	"sort"

	"github.com/miekg/dns"
)

// maxDatagram limits a UDP response: 65,535 bytes minus the UDP header and the largest IPv4 header.
const maxDatagram = math.MaxUint16 - 8 - 60

// limit returns the maximum size of a response: what the client accepts, but over UDP at most 65,467 bytes.
func (r *request) limit() int {
	if r.tcp {
		return dns.MaxMsgSize
	}
	if opt := r.msg.IsEdns0(); opt != nil {
		return min(max(int(opt.UDPSize()), dns.MinMsgSize), maxDatagram)
	}
	return dns.MinMsgSize
}

// maxEntries returns the maximum number of entries in a response.
func (r *request) maxEntries() int {
	if r.UDPAnswerLimit > 0 && r.limit() == dns.MinMsgSize {
		return r.UDPAnswerLimit
	}
	return math.MaxInt
}

// collect returns the entries of seq up to the first that cannot be sent, from which fit can tell that the
// response is incomplete. So the records of a large service are not built only to be left out.
func (r *request) collect(seq iter.Seq[entry]) []entry {
	room, count := r.limit(), r.maxEntries()
	if len(r.chain) > 0 {
		count = math.MaxInt // the target of a CNAME record: all its records become one entry
	}
	var entries []entry
	for e := range seq {
		entries = append(entries, e)
		if room -= minSize(e.answer) + minSize(e.extra); room < 0 || len(entries) > count {
			break
		}
	}
	return entries
}

// minSize returns a lower bound on the size of records in a message, in which their owner names and the
// targets of CNAME records may be compressed.
func minSize(records []dns.RR) int {
	size := 0
	for _, rr := range records {
		if h := rr.Header(); h.Rrtype != dns.TypeCNAME {
			size += dns.Len(rr) - len(h.Name)
		}
	}
	return size
}

// fit turns a reply into a message within the client's limit.
func (r *request) fit(rep reply) *dns.Msg {
	m := new(dns.Msg)
	m.SetRcode(r.msg, rep.rcode)
	m.Compress = !r.DisableCompression
	m.Authoritative = rep.authoritative
	m.RecursionAvailable = len(r.recursors) > 0
	entries := rep.entries[:min(len(rep.entries), r.maxEntries())]
	complete := pack(m, entries, rep.authority, r.opt(rep.perSubnet), r.limit())
	m.Truncated = r.EnableTruncate && !r.tcp && (!complete || len(entries) < len(rep.entries))
	return m
}

// pack fills a message up to the limit, and reports whether everything fit. Entries are left out from
// the end, each with its additional records: without them a client would need another query. If not
// even the first entry fits, its additional records are left out one by one, and then the authority
// section.
func pack(m *dns.Msg, entries []entry, authority, opt []dns.RR, limit int) bool {
	fill := func(entries []entry, authority []dns.RR) bool {
		m.Answer, m.Ns, m.Extra = make([]dns.RR, 0, len(entries)), authority, nil
		for _, e := range entries {
			m.Answer = append(m.Answer, e.answer...)
			m.Extra = append(m.Extra, e.extra...)
		}
		m.Extra = append(m.Extra, opt...)
		return m.Len() <= limit
	}
	if fill(entries, authority) {
		return true
	}
	n := sort.Search(len(entries), func(n int) bool { return !fill(entries[:n+1], authority) })
	if n == 0 && len(entries) > 0 {
		first := entries[0]
		firstWith := func(n int) []entry { return []entry{{first.answer, first.extra[:n]}} }
		n := sort.Search(len(first.extra), func(n int) bool { return !fill(firstWith(n+1), authority) })
		if fill(firstWith(n), authority) || fill(firstWith(0), nil) {
			return false
		}
	}
	if !fill(entries[:n], authority) {
		fill(nil, nil)
	}
	return false
}
