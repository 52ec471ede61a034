package dnsmodel

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/miekg/dns"
)

// kind is what a name stands for.
type kind int

const (
	ofService kind = iota
	ofNode
	ofQuery
	ofAddress   // HEX.addr
	ofDomain    // the domain itself
	nonTerminal // a name with only names below it
	nonexistent // any other name in the domain
	reverse
	external
)

const (
	datacenter = "dc1"
	subnetBits = 24
)

// A Question is a query together with its meaning.
type Question struct {
	TCP bool

	name         string
	qtype, class uint16
	size         uint16  // the UDP size of EDNS; 0: no EDNS
	version      uint8   // of EDNS
	subnet       bool    // with an EDNS Client Subnet
	trouble      Trouble // of the recursor Working, until the question is answered

	kind      kind
	domain    string
	subject   string // the name of the service, node or query
	tags      []string
	port      string // the name of a port of the service
	ip        netip.Addr
	elsewhere bool // about a datacenter that does not exist
}

// Msg returns the query.
func (q Question) Msg() *dns.Msg {
	m := &dns.Msg{MsgHdr: dns.MsgHdr{Id: 1, RecursionDesired: true},
		Question: []dns.Question{{Name: q.name, Qtype: q.qtype, Qclass: q.class}}}
	if q.size > 0 {
		opt := m.SetEdns0(q.size, false).IsEdns0()
		opt.SetVersion(q.version)
		if q.subnet {
			opt.Option = append(opt.Option,
				&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: subnetBits, Address: net.IPv4(192, 0, 2, 0)})
		}
	}
	return m
}

// NewQuestion returns a random question about the zone, for an agent with these settings.
func (z *Zone) NewQuestion(rng *rand.Rand, s Settings) Question {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	q := Question{
		TCP: oneIn(4), class: dns.ClassINET, size: pick[uint16](rng, 0, 0, 0, 256, 512, 600, 1232, 4096), subnet: oneIn(3),
		qtype: pick(rng, dns.TypeA, dns.TypeA, dns.TypeAAAA, dns.TypeSRV, dns.TypeSRV, dns.TypeANY,
			pick(rng, dns.TypeTXT, dns.TypeTXT, dns.TypeCNAME, dns.TypeSOA, dns.TypeNS, dns.TypeMX)),
		kind: pick(rng, ofService, ofService, ofService, ofService, ofNode, ofNode, ofQuery, ofQuery, reverse,
			pick(rng, ofAddress, ofDomain, nonTerminal, nonexistent, external),
			pick(rng, ofAddress, ofDomain, nonTerminal, nonexistent, external)),
		domain: cmp.Or(pick(rng, s.Domain, s.AltDomain), s.Domain),
		ip:     pick(rng, z.addresses...),
	}
	z.name(rng, s, &q)
	if slices.Contains(s.Recursors, Working) {
		q.trouble = z.nextTrouble(rng)
	}
	if oneIn(3) { // as resolvers do against spoofing
		q.name = strings.Map(func(c rune) rune { return pick(rng, unicode.ToLower(c), unicode.ToUpper(c)) }, q.name)
	}
	if oneIn(25) {
		pick(rng,
			func() { q.class = dns.ClassANY },
			func() { q.class = dns.ClassCHAOS },
			func() { q.qtype = dns.TypeAXFR },
			func() { q.size, q.version = dns.DefaultMsgSize, 1 },
		)()
	}
	return q
}

// name chooses the subject of a question of a given kind, and one of the ways to spell it.
func (z *Zone) name(rng *rand.Rand, s Settings, q *Question) {
	suffix := pick(rng, "", "", "."+datacenter, "."+datacenter+".dc")
	if q.elsewhere = q.kind <= ofQuery && rng.IntN(30) == 0; q.elsewhere {
		suffix = pick(rng, ".nowhere", ".nowhere.dc")
	}
	suffix += "." + q.domain
	serviceName := pick(rng, z.services[0], pick(rng, z.services...))
	switch q.kind {
	case ofService:
		q.subject = serviceName
		if q.port = pick(rng, "", "", "", "", "", "http", "admin", "other"); q.port != "" {
			suffix = q.withPort(rng, suffix)
		}
		q.name = q.serviceLabels(rng, s) + suffix
	case ofNode:
		q.subject = pick(rng, z.Nodes...)
		q.name = q.subject + ".node" + suffix
	case ofQuery:
		q.subject = pick(rng, z.queryName(), z.templateName()+serviceName)
		q.name = pick(rng, q.subject, q.subject, "_"+q.subject+pick(rng, "._tcp", "._udp")) + ".query" + suffix
	case ofAddress:
		q.name = fmt.Sprintf("%x.addr%s%s", q.ip.AsSlice(), pick(rng, "", ".x.y"), suffix)
	case ofDomain:
		q.name, q.qtype = q.domain, pick(rng, dns.TypeSOA, dns.TypeNS, dns.TypeANY, q.qtype)
	case nonTerminal:
		q.name = pick(rng, pick(rng, "service", "node", "query", "_tcp.service")+suffix,
			pick(rng, "dc.", datacenter+".", datacenter+".dc.")+q.domain,
			pick(rng, "port", "http.port", "service.http.port")+suffix,
			pick(rng, "dc", datacenter+".dc")+".http.port."+q.domain)
	case nonexistent:
		q.name = pick(rng, "nowhere", "service.nowhere", "a.b.c", "zz.addr", "0a00.addr", serviceName+".service.a.b",
			serviceName+".connect", serviceName+".virtual", serviceName+".ingress") + "." + q.domain
	case reverse:
		q.name, _ = dns.ReverseAddr(q.ip.String()) // the address is valid
		q.domain, q.qtype = s.Domain, pick(rng, dns.TypePTR, q.qtype)
	case external:
		q.name = pick(rng, externalHost, externalHost, missingHost, "xconsul.")
	}
}

// withPort adds the labels of the port to those of the datacenter and the domain. They may come before or after DC.dc.
func (q *Question) withPort(rng *rand.Rand, suffix string) string {
	labels := "." + q.port + ".port"
	if dc, isExplicit := strings.CutSuffix(suffix, ".dc."+q.domain); isExplicit && rng.IntN(2) == 0 {
		return dc + ".dc" + labels + "." + q.domain
	}
	return labels + suffix
}

// serviceLabels chooses the tags of a question about a service, and returns the labels before the datacenter.
func (q *Question) serviceLabels(rng *rand.Rand, s Settings) string {
	tag := pick(rng, "", "", "", "", "a", "b", "a.b", "udp")
	switch {
	case tag == "a.b" && s.SeveralTags:
		q.tags = []string{"a", "b"}
	case tag != "":
		q.tags = []string{tag}
	}
	if tag != "a.b" && rng.IntN(3) == 0 { // RFC 2782
		return "_" + q.subject + "._" + cmp.Or(tag, "tcp") + pick(rng, ".service", "")
	}
	return strings.TrimPrefix(tag+"."+q.subject+".service", ".")
}
