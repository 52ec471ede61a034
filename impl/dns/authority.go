package dns

import (
	"time"

	"github.com/miekg/dns"

	"tribune/impl/api"
)

// maxNameServers is the maximum number of servers listed as name servers.
const maxNameServers = 3

// soa returns the SOA record of r.domain. Its TTL and its MINIMUM field both limit
// the caching of negative answers (RFC 2308, 3).
func (r *request) soa() dns.RR {
	s := r.SOA
	return &dns.SOA{
		Hdr:    header(r.domain, dns.TypeSOA, time.Duration(s.MinTTL)*time.Second),
		Ns:     "ns." + r.domain,
		Mbox:   "hostmaster." + r.domain,
		Serial: uint32(time.Now().Unix()),

		Refresh: s.Refresh, Retry: s.Retry, Expire: s.Expire, Minttl: s.MinTTL,
	}
}

// apex answers questions about the domain itself.
func (r *request) apex() (reply, error) {
	switch r.q.Qtype {
	case dns.TypeSOA, dns.TypeNS, dns.TypeANY:
	default:
		return reply{}, nil
	}
	servers, err := r.nameServers()
	if err != nil {
		return reply{}, err
	}
	soa := entry{answer: []dns.RR{r.soa()}}
	switch r.q.Qtype {
	case dns.TypeNS:
		return reply{entries: servers}, nil
	case dns.TypeANY:
		return reply{entries: append([]entry{soa}, servers...)}, nil
	}
	rep := reply{}
	for _, s := range servers {
		rep.authority = append(rep.authority, s.answer...)
		soa.extra = append(soa.extra, s.extra...)
	}
	rep.entries = []entry{soa}
	return rep, nil
}

// nameServers returns NS records of healthy servers, with their addresses.
func (r *request) nameServers() ([]entry, error) {
	found, err := r.instances(api.ServerServiceName, nil)
	if err != nil {
		return nil, err
	}
	var entries []entry
	for _, n := range found {
		name, ok := r.dnsName(n.Node.Node, "node")
		if !ok || len(entries) == maxNameServers {
			continue
		}
		e := entry{answer: []dns.RR{&dns.NS{Hdr: header(r.domain, dns.TypeNS, r.NodeTTL), Ns: name}}}
		if ip, ok := parseIP(n.Node.Address); ok {
			e.extra = []dns.RR{addressRecord(name, dns.TypeANY, ip, r.NodeTTL)}
		}
		entries = append(entries, e)
	}
	return entries, nil
}
