package dns

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// listTimeout limits the wait for the list of datacenters. It is short because, with our domain as a search
// domain, a misspelled host name arrives as NAME.DOMAIN, which looks like a datacenter.
const listTimeout = time.Second

// remote reports whether the query is about another datacenter.
func (r *request) remote() bool { return !strings.EqualFold(r.datacenter, r.config.Datacenter) }

// emptyNonTerminal answers for a name without records, but with names below it. Such a name
// exists only if its datacenter does.
func (r *request) emptyNonTerminal() (reply, error) {
	if !r.remote() {
		return reply{}, nil
	}
	ctx, cancel := context.WithTimeout(r.ctx, listTimeout)
	defer cancel()
	known, err := r.config.Datacenters(ctx)
	if err == nil && !slices.Contains(known, r.datacenter) {
		return reply{rcode: dns.RcodeNameError}, nil
	}
	return reply{}, err
}

// selectAddress selects the address that suits the type of the question, from the primary address of a node or a
// service and its tagged ones. Unless the question is for IPv4, IPv6 comes first, as in Consul.
func (r *request) selectAddress(primary string, tagged func(name string) string) string {
	if r.config.Translated && r.remote() {
		// The primary address is the WAN address already; only the other family needs a tagged address.
		switch ip, ok := parseIP(primary); {
		case !ok || ip.Is4() == (r.q.Qtype == dns.TypeA):
			return primary
		case r.q.Qtype == dns.TypeA:
			return cmp.Or(tagged("wan_ipv4"), ifPublic(tagged("lan_ipv4")), primary)
		case r.q.Qtype == dns.TypeAAAA:
			return cmp.Or(tagged("wan_ipv6"), ifPublic(tagged("lan_ipv6")), primary)
		}
		return cmp.Or(tagged("wan_ipv6"), primary) // here a LAN address would displace the WAN address
	}
	switch r.q.Qtype {
	case dns.TypeA:
		return cmp.Or(tagged("lan_ipv4"), primary)
	case dns.TypeAAAA:
		return cmp.Or(tagged("lan_ipv6"), primary)
	}
	return cmp.Or(tagged("lan_ipv6"), tagged("lan_ipv4"), primary)
}

// ifPublic returns an IP address that other datacenters can be expected to reach, and "" for any other address.
func ifPublic(address string) string {
	ip, ok := parseIP(address)
	if !ok || !ip.IsGlobalUnicast() || ip.IsPrivate() {
		return ""
	}
	shared := netip.MustParsePrefix("100.64.0.0/10") // RFC 6598
	siteLocal := netip.MustParsePrefix("fec0::/10")  // RFC 3879
	if shared.Contains(ip) || siteLocal.Contains(ip) {
		return ""
	}
	return address
}
