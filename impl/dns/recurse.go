package dns

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/system"
)

// maxChain limits how many CNAME records are followed within our domains.
const maxChain = 3

// recurse returns the response of a recursor, or REFUSED if no recursor is configured, or SERVFAIL if all fail.
func (r *request) recurse() *dns.Msg {
	if len(r.recursors) == 0 {
		return r.fit(reply{rcode: dns.RcodeRefused})
	}
	m, err := r.exchange(r.Server.ctx, r.msg)
	if err != nil {
		r.config.Logger.Warn("all recursors failed", "name", r.q.Name, "type", dns.TypeToString[r.q.Qtype],
			"error", err)
		return r.fit(reply{rcode: dns.RcodeServerFailure})
	}
	m.Id = r.msg.Id
	m.RecursionAvailable = true
	m.Compress = !r.DisableCompression
	if limit := r.limit(); m.Len() > limit {
		m.Truncate(limit)
	}
	return m
}

// resolve returns the address and CNAME records of a host name, with their TTL set to ttl: from the catalog for
// our own names, else from a recursor. It returns nil unless the query's type is A, AAAA, SRV or ANY.
func (r *request) resolve(name string, ttl time.Duration) []dns.RR {
	var types []uint16
	switch r.q.Qtype {
	case dns.TypeA, dns.TypeAAAA:
		types = []uint16{r.q.Qtype}
	case dns.TypeSRV, dns.TypeANY:
		types = []uint16{dns.TypeA, dns.TypeAAAA} // recursors need not answer ANY in full (RFC 8482)
		if r.domainOf(dns.CanonicalName(name)) != "" {
			types = []uint16{dns.TypeANY}
		}
	}
	var found []dns.RR
	for _, t := range types {
		for _, rr := range r.queryRecords(name, t) {
			switch rr.Header().Rrtype {
			case dns.TypeA, dns.TypeAAAA, dns.TypeCNAME:
				rr.Header().Ttl = seconds(ttl)
				if !slices.ContainsFunc(found, func(f dns.RR) bool { return dns.IsDuplicate(f, rr) }) {
					found = append(found, rr)
				}
			}
		}
	}
	return found
}

// queryRecords returns the answer records for a name and type, or nil if the lookup fails or the CNAME
// chain loops or is too long.
func (r *request) queryRecords(name string, qtype uint16) []dns.RR {
	canonical := dns.CanonicalName(name)
	if domain := r.domainOf(canonical); domain != "" {
		chain := append(slices.Clone(r.chain), r.name)
		if len(chain) > maxChain || slices.Contains(chain, canonical) {
			return nil
		}
		next := *r
		next.q = dns.Question{Name: name, Qtype: qtype, Qclass: dns.ClassINET}
		next.name, next.domain, next.chain = canonical, domain, chain
		var found []dns.RR
		for _, e := range next.find().entries {
			found = append(found, e.answer...)
		}
		r.recursorsFailed = next.recursorsFailed
		return found
	}
	if r.recursorsFailed || len(r.recursors) == 0 {
		return nil
	}
	m, err := r.exchange(r.ctx, new(dns.Msg).SetQuestion(name, qtype).SetEdns0(queryMaxSize, false))
	if err != nil {
		r.recursorsFailed = true
		r.config.Logger.Warn("all recursors failed", "name", name, "type", dns.TypeToString[qtype], "error", err)
		return nil
	}
	return m.Answer
}

// exchange queries the recursors in turn until one responds with NOERROR or NXDOMAIN. It uses the client's
// transport.
func (r *request) exchange(ctx context.Context, query *dns.Msg) (*dns.Msg, error) {
	order := slices.Clone(r.recursors)
	if r.RecursorStrategy == Random {
		rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	}
	var errs []error
	for _, addr := range order {
		resp, err := r.queryRecursor(ctx, addr, query)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%v: %w", addr, err))
		case resp.Rcode != dns.RcodeSuccess && resp.Rcode != dns.RcodeNameError:
			errs = append(errs, fmt.Errorf("%v responded with %s", addr, dns.RcodeToString[resp.Rcode]))
		default:
			return resp, nil
		}
	}
	return nil, errors.Join(errs...)
}

// queryRecursor queries one recursor. The query gets a new random ID, to make responses hard to spoof.
func (r *request) queryRecursor(ctx context.Context, addr netip.AddrPort, query *dns.Msg) (*dns.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, r.RecursorTimeout)
	defer cancel()
	network := "udp"
	if r.tcp {
		network = "tcp"
	}
	socket, err := system.Dial(ctx, network, addr.String())
	if err != nil {
		return nil, err
	}
	defer socket.Close()
	stop := context.AfterFunc(ctx, func() { _ = socket.Close() })
	defer stop()

	query = query.Copy()
	query.Id = dns.Id()
	c := dns.Conn{Conn: socket, UDPSize: dns.MaxMsgSize}
	if err := c.WriteMsg(query); err != nil {
		return nil, errors.Join(err, ctx.Err())
	}
	for {
		resp, err := c.ReadMsg() // after an error in a message, resp has what precedes it
		if resp != nil && resp.Truncated && resp.Response && resp.Id == query.Id && (err != nil || !hasQuestion(resp)) {
			// It may end anywhere. The client needs only the flag, to ask again over TCP (RFC 2181, section 9).
			return &dns.Msg{MsgHdr: resp.MsgHdr, Question: query.Question}, nil
		}
		if err != nil {
			return nil, errors.Join(err, ctx.Err())
		}
		if isResponseTo(resp, query) {
			return resp, nil
		}
	}
}

// hasQuestion reports whether m has a complete question. Package dns accepts a message that ends between its fields.
func hasQuestion(m *dns.Msg) bool { return len(m.Question) > 0 && m.Question[0].Qclass != 0 }

// isResponseTo reports whether m matches the ID and question of query.
func isResponseTo(m, query *dns.Msg) bool {
	if !m.Response || m.Id != query.Id || len(m.Question) != 1 {
		return false
	}
	a, q := m.Question[0], query.Question[0]
	return strings.EqualFold(a.Name, q.Name) && a.Qtype == q.Qtype && a.Qclass == q.Qclass
}
