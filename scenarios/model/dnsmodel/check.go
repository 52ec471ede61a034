package dnsmodel

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"tribune/scenarios/model/mismatch"
)

// Conditions are what an answer may depend on, besides the question.
type Conditions struct {
	Settings Settings
	Token    Token
	Writes   []Write // the acknowledged writes of the zone
	Known    int     // how many of them every server that may respond has applied

	Servers        map[string]string // their addresses, by name
	ServersHealthy bool              // the catalog shows all servers as passing
	Disturbed      bool              // reads of the catalog and queries to recursors may fail
	// MayDisplace is set if the agent may run a release before 0.9.0, in which metadata and further addresses displace instances.
	MayDisplace bool
	// MayBeEarlier is set if a release up to 0.9.0 may have received a write or the question. Those ignore named ports,
	// and set the flag TC also if only metadata is missing.
	MayBeEarlier bool
}

// Check returns an error if no possible state explains the response to a question. The error compares the response
// with the latest state.
func (c *Conditions) Check(q Question, response []byte) error {
	m := new(dns.Msg)
	if err := m.Unpack(response); err != nil {
		return fmt.Errorf("the response is malformed: %w", err)
	}
	latest := view{c, q, c.Writes, c.Writes, c.Settings.resolves(q)}
	if err := latest.checkMessage(m, len(response)); err != nil {
		return err
	}
	if c.MayBeEarlier && latest.dependsOnNamedPorts() {
		return nil
	}
	err := latest.compare(latest.reply(), m, len(response))
	if err == nil || c.explains(latest, m, len(response)) {
		return nil
	}
	if older := len(c.Writes) - c.Known; older > 0 {
		return fmt.Errorf("%w; none of the %d older states that were possible fits either", err, older)
	}
	return err
}

// dependsOnNamedPorts reports whether a release that ignores named ports could give another answer.
func (v view) dependsOnNamedPorts() bool {
	hasPortLabel := slices.Contains(dns.SplitDomainName(strings.ToLower(v.name)), "port")
	hasDefault := func(w Write) bool { return w.service != nil && w.service.portNumber("") != w.service.Port }
	return hasPortLabel || v.qtype == dns.TypeSRV && slices.ContainsFunc(v.Writes, hasDefault)
}

// explains reports whether a stale state or a failure explains a response.
func (c *Conditions) explains(latest view, m *dns.Msg, size int) bool {
	var laters [][]Write
	for n := c.Known; n <= len(c.Writes); n++ {
		laters = append(laters, c.Writes[:n])
	}
	firsts, upstreams := laters, []bool{latest.upstream}
	if c.Disturbed {
		laters, upstreams = append(laters, nil), append(upstreams, false)
	}
	// The list of datacenters also comes from a server.
	mayFail := c.Disturbed && (latest.readsCatalog() || latest.kind == nonexistent) || c.Token.Unknown && latest.elsewhere
	v := latest
	for _, v.upstream = range upstreams {
		if mayFail && v.invalid() == 0 && v.compare(v.failure(), m, size) == nil {
			return true
		}
		for _, v.later = range slices.Backward(laters) {
			for _, v.first = range firsts {
				if v.compare(v.reply(), m, size) == nil {
					return true
				}
			}
		}
	}
	return false
}

// sizeLimit returns the size of the largest response that the client accepts.
func (q Question) sizeLimit() int {
	if q.TCP {
		return dns.MaxMsgSize
	}
	return max(int(q.size), dns.MinMsgSize)
}

// expect returns an error unless a field has the expected value.
func expect[T comparable](field string, got, want T) error {
	if got != want {
		return mismatch.Got("%s is %v", field, got).Want("%v", want)
	}
	return nil
}

// checkMessage checks the parts of a response that do not depend on the catalog.
func (v view) checkMessage(m *dns.Msg, size int) error {
	query := v.Msg()
	if !m.Response || m.Id != query.Id || !slices.Equal(m.Question, query.Question) {
		return mismatch.Got("the response has ID %d and the question %v", m.Id, m.Question).Want("those of the query")
	}
	if size > v.sizeLimit() {
		return mismatch.Got("the response has %d bytes", size).Want("at most %d", v.sizeLimit())
	}
	m.Compress = !v.Settings.DisableCompression
	packed, err := m.Pack()
	return cmp.Or(err, expect(fmt.Sprintf("with compression %t, the size", m.Compress), size, len(packed)),
		expect("the flag RA", m.RecursionAvailable, len(v.Settings.Recursors) > 0))
}

// checkEDNS checks the OPT record. Only the result of a prepared query may depend on the client's subnet (RFC 7871).
func (v view) checkEDNS(opt *dns.OPT) error {
	if err := expect("the presence of an OPT record", opt != nil, v.size > 0); err != nil || opt == nil {
		return err
	}
	got, want := "missing", "missing"
	for _, o := range opt.Option {
		got = o.String()
	}
	if v.subnet {
		scope := 0
		if v.kind == ofQuery && v.invalid() == 0 {
			scope = subnetBits
		}
		want = fmt.Sprintf("192.0.2.0/%d/%d", subnetBits, scope)
	}
	return expect("the EDNS Client Subnet", got, want)
}

func records(section []dns.RR) (all []record) {
	for _, rr := range section {
		h := rr.Header()
		var data string
		switch rr := rr.(type) {
		case *dns.OPT:
			continue
		case *dns.TXT:
			data = strings.Join(rr.Txt, "|")
		case *dns.SOA:
			data = fmt.Sprintf("%s %s %d %d %d %d", rr.Ns, rr.Mbox, rr.Refresh, rr.Retry, rr.Expire, rr.Minttl)
		default:
			data = strings.TrimPrefix(rr.String(), h.String())
		}
		all = append(all, newRecord(h.Name, int(h.Ttl), h.Rrtype, data))
	}
	return all
}

// compare returns the first difference between a response and a reply.
func (v view) compare(r reply, m *dns.Msg, size int) error {
	if m.Rcode != r.rcode {
		return mismatch.Got("the rcode is %s with the answer %q", dns.RcodeToString[m.Rcode], records(m.Answer)).
			Want("%s with a choice of %q", dns.RcodeToString[r.rcode], r.answers())
	}
	answer, authority := records(m.Answer), records(m.Ns)
	authoritative := !r.forwarded && (r.rcode == dns.RcodeSuccess || r.rcode == dns.RcodeNameError)
	if r.soa {
		if len(answer) != 1 || answer[0] != v.soa() {
			return mismatch.Got("the answer is %q", answer).Want("%q", v.soa())
		}
		answer, authority = append(answer, authority...), nil
	}
	var wantAuthority []record
	if authoritative && len(answer) == 0 {
		wantAuthority = []record{v.soa()}
	}
	if !slices.Equal(authority, wantAuthority) {
		return mismatch.Got("the authority section is %q", authority).Want("%q", wantAuthority)
	}
	err := expect("the flag AA", m.Authoritative, authoritative)
	if !r.forwarded {
		err = cmp.Or(err, v.checkEDNS(m.IsEdns0()))
	}
	if err != nil {
		return err
	}
	extra := records(m.Extra)
	room := v.sizeLimit() - size
	shortened, err := v.compareRecords(r, answer, extra, room)
	if err != nil || r.uncertain {
		return err
	}
	if v.MayBeEarlier && m.Truncated && r.mayOverflow(answer, extra, room) {
		shortened = true
	}
	return expect("the flag TC", m.Truncated, shortened && v.Settings.EnableTruncate && !v.TCP)
}

// mayOverflow reports whether the additional records that an answer may have beyond extra exceed room bytes.
func (r reply) mayOverflow(answer, extra []record, room int) bool {
	_, allowed, _, _ := r.match(answer) // compareRecords has reported the error
	return maxSize(without(allowed, extra)) > room
}

// without returns the records of all that are not in some.
func without(all, some []record) []record {
	return slices.DeleteFunc(slices.Clone(all), func(r record) bool { return slices.Contains(some, r) })
}

func (r reply) answers() (all [][]record) {
	for _, e := range r.entries {
		all = append(all, e.answer)
	}
	return all
}

// compareRecords checks the answer and the additional section of a response that could have been longer by room
// bytes. It reports whether a limit of UDP has cost the response more than metadata.
func (v view) compareRecords(r reply, answer, extra []record, room int) (shortened bool, err error) {
	sent, allowed, required, err := r.match(answer)
	if err != nil {
		return false, err
	}
	for _, got := range extra {
		if !slices.Contains(allowed, got) {
			return false, mismatch.Got("the additional section has %q", got).Want("only %q", allowed)
		}
	}
	keys := map[string]bool{}
	var needed []record
	isFull := false // a further entry may not fit
	for _, e := range r.entries {
		keys[e.key] = true
		if sent[e.key] {
			needed = append(needed, e.needed()...)
		} else if v.leastSize(e) > room {
			isFull = true
		}
	}
	chosen := min(len(keys), cmp.Or(r.most, len(keys)))
	want := chosen
	if limit := v.Settings.UDPAnswerLimit; limit > 0 && v.sizeLimit() == dns.MinMsgSize && !r.soa {
		want = min(want, limit)
	}
	isCut := len(sent) < want && !r.uncertain
	if len(sent) > want || isCut && !isFull {
		return false, mismatch.Got("the answer is %q", answer).Want("%d of %q", want, r.answers())
	}

	missing := without(required, extra)
	missingAddresses := slices.DeleteFunc(slices.Clone(missing), record.isMetadata)
	var unexplained []record
	switch unreachable := without(needed, extra); {
	case len(unreachable) > 0: // only an entry that remains alone may lack its address
		if len(sent) > 1 || maxSize(unreachable) <= room {
			unexplained = unreachable
		}
	case isCut: // all else goes before an entry does
		if spare := without(extra, needed); len(spare) > 0 && !v.MayDisplace {
			return false, mismatch.Got("the answer %q lacks entries, but has the additional records %q", answer, spare).
				Want("only %q", needed)
		}
	case len(missingAddresses) > 0: // they go after the metadata
		if maxSize(missingAddresses) <= room || slices.ContainsFunc(extra, record.isMetadata) {
			unexplained = missingAddresses
		}
	case !r.mayOverflow(answer, extra, room):
		unexplained = missing
	}
	if len(unexplained) > 0 {
		return false, fmt.Errorf("the additional section %q lacks %q", extra, unexplained)
	}
	return len(sent) < chosen || len(missingAddresses) > 0, nil
}

// leastSize returns an upper bound on the room that an entry needs.
func (v view) leastSize(e entry) int {
	if v.MayDisplace {
		return maxSize(e.answer) + maxSize(e.extra)
	}
	return maxSize(e.answer) + maxSize(e.needed())
}

// match splits an answer into entries. It returns their keys, and the additional records that may and that must
// follow. Those differ if two instances have the same SRV record.
func (r reply) match(answer []record) (sent map[string]bool, allowed, required []record, err error) {
	sent = map[string]bool{}
	for rest := answer; len(rest) > 0; {
		candidates := slices.DeleteFunc(slices.Clone(r.entries), func(e entry) bool {
			return sent[e.key] || !slices.Equal(e.answer, rest[:min(len(rest), len(e.answer))])
		})
		if len(candidates) == 0 {
			return nil, nil, nil, mismatch.Got("the answer %q is wrong or repeated from %q on", answer, rest[0]).
				Want("a choice of %q", r.answers())
		}
		common := slices.Clone(candidates[0].extra)
		for _, e := range candidates {
			allowed = append(allowed, e.extra...)
			common = slices.DeleteFunc(common, func(x record) bool { return !slices.Contains(e.extra, x) })
		}
		required = append(required, common...)
		sent[candidates[0].key] = true
		rest = rest[len(candidates[0].answer):]
	}
	return sent, allowed, required, nil
}

// maxSize returns an upper bound on the size of records in a message.
func maxSize(all []record) (size int) {
	const overhead = 16 // by which the fixed fields and an IPv6 address can exceed their text
	for _, r := range all {
		size += len(r) + overhead
	}
	return size
}
