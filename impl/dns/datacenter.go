package dns

import (
	"context"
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

// selectAddress selects the address that suits the type of a question, from the primary address of a node or a
// service and its tagged ones.
func (r *request) selectAddress(qtype uint16, primary string, tagged func(name string) string) string {
	lan, wan := "lan_ipv4", "wan_ipv4"
	switch qtype {
	case dns.TypeA:
	case dns.TypeAAAA:
		lan, wan = "lan_ipv6", "wan_ipv6"
	default:
		return primary
	}
	address := tagged(lan)
	if r.config.Translated && r.remote() {
		// The primary address is the WAN address already; only the other family needs a tagged address.
		if ip, ok := parseIP(primary); !ok || ip.Is4() == (qtype == dns.TypeA) {
			return primary
		}
		address = tagged(wan)
	}
	if address == "" {
		return primary
	}
	return address
}
