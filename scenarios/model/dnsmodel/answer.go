package dnsmodel

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// A record is a resource record as text: owner, TTL, type and data.
type record string

func newRecord(owner string, ttl int, rrtype uint16, data string) record {
	return record(fmt.Sprintf("%s %d %v %s", owner, ttl, dns.Type(rrtype), data))
}

func (r record) rrtype() string { return strings.Fields(string(r))[2] }

func (r record) isMetadata() bool { return r.rrtype() == "TXT" }

// An entry is a part of an answer that is sent or left out as a whole. A large answer has only its needed additional records.
type entry struct {
	key           string // an answer has at most one entry with this key
	answer, extra []record
}

// needed returns the additional records that lead to the first address of an entry.
func (e entry) needed() (all []record) {
	for _, r := range e.extra {
		if r.isMetadata() {
			break
		}
		all = append(all, r)
		if r.rrtype() != "CNAME" {
			break
		}
	}
	return all
}

func single(r record) entry { return entry{key: string(r), answer: []record{r}} }

// A reply describes the responses that are correct in one state. The order of entries is random.
type reply struct {
	rcode     int
	entries   []entry
	most      int  // the number of entries that are chosen from a greater number; 0: all
	uncertain bool // any entry may be missing
	forwarded bool // a recursor's response
	soa       bool // the response to an SOA question, which has its NS records in the authority section
}

// A view is a state in which a question is answered. A question may need several reads, and in a stale state the
// later ones can see another version than the first.
type view struct {
	*Conditions
	Question
	first, later []Write
	upstream     bool // a recursor responds
}

// invalid returns the rcode of a query that the server does not support, and otherwise 0.
func (q Question) invalid() int {
	switch {
	case q.version != 0:
		return dns.RcodeBadVers
	case q.class == dns.ClassCHAOS:
		return dns.RcodeRefused
	case q.qtype == dns.TypeAXFR:
		return dns.RcodeNotImplemented
	}
	return 0
}

// readsCatalog reports whether the answer to a question depends on the servers.
func (q Question) readsCatalog() bool {
	if q.kind == ofDomain {
		return q.qtype == dns.TypeSOA || q.qtype == dns.TypeNS || q.qtype == dns.TypeANY
	}
	return q.kind <= ofQuery || q.kind == reverse
}

func (v view) reply() reply {
	switch {
	case v.invalid() != 0:
		return reply{rcode: v.invalid()}
	case v.elsewhere, v.kind == nonexistent:
		return reply{rcode: dns.RcodeNameError}
	case v.Token.Unknown && v.readsCatalog():
		return v.failure()
	}
	switch v.kind {
	case ofService:
		instances := v.instances(v.subject, v.tags, v.Settings.OnlyPassing, nil)
		lacksPort := func(i instance) bool { return v.port != "" && i.portNumber(v.port) == 0 }
		return v.instancesReply(slices.DeleteFunc(instances, lacksPort), v.Settings.serviceTTL(v.subject))
	case ofNode:
		return v.nodeReply()
	case ofQuery:
		return v.queryReply()
	case ofAddress:
		return reply{entries: addressEntries(v.name, v.qtype, v.ip.String(), int(v.Settings.NodeTTL))}
	case ofDomain:
		return v.domainReply()
	case reverse:
		return v.reverseReply()
	case external:
		return v.forward()
	}
	return reply{}
}

// failure returns the reply if the catalog cannot be read.
func (v view) failure() reply {
	if v.kind == reverse && len(v.Settings.Recursors) > 0 {
		return v.forward()
	}
	return reply{rcode: dns.RcodeServerFailure}
}

func (v view) forward() reply {
	switch {
	case len(v.Settings.Recursors) == 0:
		return reply{rcode: dns.RcodeRefused}
	case !v.upstream:
		return reply{rcode: dns.RcodeServerFailure}
	case !strings.EqualFold(v.name, externalHost):
		return reply{rcode: dns.RcodeNameError, forwarded: true}
	}
	if all := upstreamRecords(v.name, v.qtype, upstreamTTL); len(all) > 0 {
		return reply{entries: []entry{{answer: all}}, forwarded: true}
	}
	return reply{forwarded: true}
}

func upstreamRecords(owner string, qtype uint16, ttl int) (all []record) {
	for _, address := range upstreamAddresses(qtype) {
		all = append(all, newRecord(owner, ttl, qtype, address))
	}
	return all
}

// An instance is a service on a node.
type instance struct {
	*service
	node     *node
	statuses []string // of all its checks and the node's
}

func (v view) visible(w Write) bool {
	return v.Token.mayRead("node", w.node.Node) && (w.service == nil || v.Token.mayRead("service", w.service.Service))
}

// instances returns the healthy instances of a service that have all tags, except those with the prefix "!".
func (v view) instances(name string, tags []string, onlyPassing bool, ignoredChecks []string) (all []instance) {
	for _, w := range v.first {
		if w.service == nil || !strings.EqualFold(w.service.Service, name) || !v.visible(w) {
			continue
		}
		i, selected := instance{service: w.service, node: w.node}, true
		for _, tag := range tags {
			tag, excluded := strings.CutPrefix(tag, "!")
			has := slices.ContainsFunc(i.Tags, func(t string) bool { return strings.EqualFold(t, tag) })
			selected = selected && has != excluded
		}
		for _, other := range v.first {
			if c := other.check; c != nil && other.node == w.node && (c.ServiceID == "" || c.ServiceID == i.ID) {
				i.statuses = append(i.statuses, c.Status)
				healthy := c.Status == passing || c.Status != critical && !onlyPassing
				selected = selected && (healthy || slices.Contains(ignoredChecks, c.CheckID))
			}
		}
		if selected {
			all = append(all, i)
		}
	}
	return all
}

func (i instance) weight() int {
	switch {
	case slices.ContainsFunc(i.statuses, func(s string) bool { return s != passing && s != warning && s != critical }):
		return 1
	case slices.Contains(i.statuses, critical):
		return 0
	case slices.Contains(i.statuses, warning):
		return i.Weights.Warning
	}
	return i.Weights.Passing
}

// preferred returns the address that a type of question selects.
func preferred(qtype uint16, plain, ipv4, ipv6 string) string {
	switch qtype {
	case dns.TypeA:
		return cmp.Or(ipv4, plain)
	case dns.TypeAAAA:
		return cmp.Or(ipv6, plain)
	}
	return cmp.Or(ipv6, ipv4, plain)
}

func (n *node) address(qtype uint16) string {
	return preferred(qtype, n.Address, n.TaggedAddresses["lan_ipv4"], n.TaggedAddresses["lan_ipv6"])
}

func (s *service) address(qtype uint16) string {
	return preferred(qtype, s.Address, s.TaggedAddresses["lan_ipv4"].Address, s.TaggedAddresses["lan_ipv6"].Address)
}

// portNumber returns the port with a name, or 0. The empty name stands for Port or, without one, for the default port.
func (s *service) portNumber(name string) int {
	if name == "" && s.Port != 0 {
		return s.Port
	}
	for _, p := range s.Ports {
		isMeant := p.Default
		if name != "" {
			isMeant = strings.EqualFold(p.Name, name)
		}
		if isMeant && p.Port > 0 && p.Port <= 65535 {
			return p.Port
		}
	}
	return 0
}

// isHost reports whether an address of a zone is a host name.
func isHost(address string) bool { return strings.HasSuffix(address, ".") }

// addressRecords returns the record of an IP address, if it suits the type of a question.
func addressRecords(owner string, qtype uint16, address string, ttl int) []record {
	rrtype := dns.TypeA
	if strings.Contains(address, ":") {
		rrtype = dns.TypeAAAA
	}
	if qtype != rrtype && qtype != dns.TypeANY {
		return nil
	}
	return []record{newRecord(owner, ttl, rrtype, address)}
}

func addressEntries(owner string, qtype uint16, address string, ttl int) (all []entry) {
	for _, r := range addressRecords(owner, qtype, address, ttl) {
		all = append(all, single(r))
	}
	return all
}

// fullName returns the DNS name of a node or service, or "" if its name is no host name.
func (v view) fullName(name, keyword string) string {
	if strings.Contains(name, "+") {
		return ""
	}
	return name + "." + keyword + "." + datacenter + "." + v.domain
}

func (v view) instancesReply(instances []instance, ttl int) reply {
	if len(instances) == 0 {
		return reply{rcode: dns.RcodeNameError}
	}
	var entries, aliases []entry
	for _, i := range instances {
		switch address := cmp.Or(i.address(v.qtype), i.node.address(v.qtype)); {
		case v.qtype == dns.TypeSRV:
			entries = append(entries, v.srv(i, address, ttl))
		case isHost(address):
			aliases = append(aliases, v.alias(address, ttl))
		default:
			entries = append(entries, addressEntries(v.name, v.qtype, address, ttl)...)
		}
	}
	switch {
	case v.qtype == dns.TypeSRV:
		return reply{entries: entries}
	case len(entries) == 0:
		return reply{entries: aliases}
	}
	return reply{entries: entries, most: v.Settings.ARecordLimit}
}

// srv returns the SRV record of an instance. Its target is a host name, the node's name, or the address in hexadecimal.
func (v view) srv(i instance, address string, ttl int) entry {
	var e entry
	target, nodeName := address, v.fullName(i.node.Node, "node")
	if isHost(address) {
		e.extra = v.resolve(address, dns.TypeANY, ttl, nil)
	} else {
		target = v.fullName(fmt.Sprintf("%x", netip.MustParseAddr(address).AsSlice()), "addr")
		if i.address(v.qtype) == "" && address == i.node.Address {
			target = cmp.Or(nodeName, target)
		}
		e.extra = addressRecords(target, dns.TypeANY, address, ttl)
	}
	if v.Settings.NodeMetaTXT && nodeName != "" {
		e.extra = append(e.extra, i.node.metadata(nodeName, ttl)...)
	}
	e.key = fmt.Sprint(i.portNumber(v.port), " ", target)
	e.answer = []record{newRecord(v.name, ttl, dns.TypeSRV, fmt.Sprintf("1 %d %s", i.weight(), e.key))}
	return e
}

// alias returns a CNAME record with the records of its target. An answer has at most one.
func (v view) alias(host string, ttl int) entry {
	cname := []record{newRecord(v.name, ttl, dns.TypeCNAME, host)}
	return entry{key: "alias", answer: append(cname, v.resolve(host, v.qtype, ttl, []string{strings.ToLower(v.name)})...)}
}

// resolve returns the records of a host name. It does not follow a CNAME record to one of the visited names.
func (v view) resolve(host string, qtype uint16, ttl int, visited []string) (all []record) {
	if host == externalHost && v.upstream {
		for _, t := range []uint16{dns.TypeA, dns.TypeAAAA} {
			if qtype == t || qtype == dns.TypeANY {
				all = append(all, upstreamRecords(host, t, ttl)...)
			}
		}
		return all
	}
	n := v.findNode(v.later, strings.TrimSuffix(host, nodeSuffix))
	if n == nil || slices.Contains(visited, strings.ToLower(host)) || !wantsAddress(qtype) {
		return nil
	}
	address := n.address(qtype)
	if !isHost(address) {
		return addressRecords(host, qtype, address, ttl)
	}
	return append([]record{newRecord(host, ttl, dns.TypeCNAME, address)},
		v.resolve(address, qtype, ttl, append(visited, strings.ToLower(host)))...)
}

func wantsAddress(qtype uint16) bool {
	return qtype == dns.TypeA || qtype == dns.TypeAAAA || qtype == dns.TypeANY
}

func (v view) findNode(writes []Write, name string) *node {
	for _, w := range writes {
		if w.addsNode() && strings.EqualFold(w.node.Node, name) && v.visible(w) {
			return w.node
		}
	}
	return nil
}

// metadata returns a node's TXT records (RFC 1464), with "|" between their strings and backslashes doubled.
func (n *node) metadata(owner string, ttl int) (all []record) {
	const maxString = 255
	for _, key := range slices.Sorted(maps.Keys(n.NodeMeta)) {
		text := n.NodeMeta[key]
		if !strings.HasPrefix(key, "rfc1035-") {
			text = key + "=" + strings.ReplaceAll(text, "`", "``")
		}
		if len(text) > maxString {
			text = text[:maxString] + "|" + text[maxString:]
		}
		all = append(all, newRecord(owner, ttl, dns.TypeTXT, strings.ReplaceAll(text, `\`, `\\`)))
	}
	return all
}

func (v view) nodeReply() (r reply) {
	n, ttl := v.findNode(v.first, v.subject), int(v.Settings.NodeTTL)
	if n == nil {
		return reply{rcode: dns.RcodeNameError}
	}
	if address := n.address(v.qtype); !isHost(address) {
		r.entries = addressEntries(v.name, v.qtype, address, ttl)
	} else if wantsAddress(v.qtype) || v.qtype == dns.TypeCNAME {
		r.entries = []entry{v.alias(address, ttl)}
	}
	if v.qtype == dns.TypeTXT || v.qtype == dns.TypeANY {
		for i, txt := range n.metadata(v.name, ttl) {
			r.entries = append(r.entries, entry{key: fmt.Sprint(i), answer: []record{txt}})
		}
	} else if len(r.entries) > 0 && v.Settings.NodeMetaTXT {
		r.entries[0].extra = n.metadata(v.name, ttl)
	}
	return r
}

// queryReply executes a prepared query. The setting only_passing does not apply.
func (v view) queryReply() reply {
	for _, w := range v.first {
		if w.query == nil || !strings.HasPrefix(v.subject, w.query.Name) {
			continue
		}
		s := w.query.Service
		name := strings.ReplaceAll(s.Service, "${name.suffix}", strings.TrimPrefix(v.subject, w.query.Name))
		ttl := v.Settings.serviceTTL(name)
		if d, err := time.ParseDuration(w.query.DNS.TTL); err == nil {
			ttl = int(d / time.Second)
		}
		return v.instancesReply(v.instances(name, s.Tags, s.OnlyPassing, s.IgnoreCheckIDs), ttl)
	}
	return reply{rcode: dns.RcodeNameError}
}

// reverseReply names a node with the address or else a service, whatever their health and the type of the question.
func (v view) reverseReply() reply {
	var entries []entry
	add := func(w Write, address, name string) {
		if address == v.ip.String() && name != "" && v.visible(w) {
			entries = append(entries, single(newRecord(v.name, 0, dns.TypePTR, name)))
		}
	}
	for _, w := range v.first {
		if w.addsNode() {
			add(w, w.node.Address, v.fullName(w.node.Node, "node"))
		}
	}
	if len(entries) == 0 {
		for _, w := range v.later {
			if w.service != nil {
				add(w, w.service.Address, v.fullName(w.service.Service, "service"))
			}
		}
	}
	switch {
	case len(entries) > 0:
		return reply{entries: entries, most: 1}
	case len(v.Settings.Recursors) > 0:
		return v.forward()
	}
	return reply{rcode: dns.RcodeNameError}
}

// soa returns the SOA record without its serial number, which is the time of day.
func (v view) soa() record {
	s := v.Settings
	return newRecord(v.domain, int(s.MinTTL), dns.TypeSOA,
		fmt.Sprintf("ns.%s hostmaster.%s %d %d %d %d", v.domain, v.domain, s.Refresh, s.Retry, s.Expire, s.MinTTL))
}

// domainReply names up to three healthy servers.
func (v view) domainReply() reply {
	if !v.readsCatalog() {
		return reply{}
	}
	r := reply{most: 3, uncertain: !v.ServersHealthy, soa: v.qtype == dns.TypeSOA}
	if v.qtype != dns.TypeNS {
		r.entries, r.most = []entry{single(v.soa())}, r.most+1
	}
	for _, server := range slices.Sorted(maps.Keys(v.Servers)) {
		name := v.fullName(server, "node")
		e := single(newRecord(v.domain, int(v.Settings.NodeTTL), dns.TypeNS, name))
		e.extra = addressRecords(name, dns.TypeANY, v.Servers[server], int(v.Settings.NodeTTL))
		r.entries = append(r.entries, e)
	}
	return r
}
