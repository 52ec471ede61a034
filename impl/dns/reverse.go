package dns

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/api"
)

// parseReverseName parses the address in a lower-case name under in-addr.arpa or ip6.arpa.
func parseReverseName(name string) (netip.Addr, bool) {
	if digits, ok := strings.CutSuffix(name, ".in-addr.arpa."); ok {
		parts := strings.Split(digits, ".")
		slices.Reverse(parts)
		a, err := netip.ParseAddr(strings.Join(parts, "."))
		return a, err == nil && a.Is4()
	}
	digits, ok := strings.CutSuffix(name, ".ip6.arpa.")
	if !ok {
		return netip.Addr{}, false
	}
	nibbles := strings.Split(digits, ".")
	if slices.ContainsFunc(nibbles, func(n string) bool { return len(n) != 1 }) {
		return netip.Addr{}, false
	}
	slices.Reverse(nibbles)
	b, err := hex.DecodeString(strings.Join(nibbles, ""))
	a, ok := netip.AddrFromSlice(b)
	return a, err == nil && ok && a.Is6()
}

// Most reverse queries are for addresses outside the catalog. If there are recursors, such a query
// must not fail or wait long when the servers are unavailable.
const (
	reverseTimeout  = time.Second
	isolatedTimeout = 20 * time.Millisecond // while no server is alive
)

// reverse answers a reverse query with the node at address a, or else with a service that has an instance at a, or
// else with NXDOMAIN. If reading the catalog fails, it returns the result of errorReply.
func (r *request) reverse(a netip.Addr) reply {
	r.domain = r.domains[0]
	if len(r.recursors) > 0 {
		var cancel context.CancelFunc
		r.ctx, cancel = context.WithTimeout(r.ctx, reverseTimeout)
		defer cancel()
		timer := time.AfterFunc(isolatedTimeout, func() { // Isolated is too expensive to call on every query
			if r.config.Isolated != nil && r.config.Isolated() {
				cancel()
			}
		})
		defer timer.Stop()
	}
	name, err := r.nodeAt(a)
	if err == nil && name == "" {
		name, err = r.serviceAt(a)
	}
	if err != nil {
		return r.errorReply(err)
	}
	if name == "" {
		return reply{rcode: dns.RcodeNameError, authoritative: true, authority: []dns.RR{r.soa()}}
	}
	ptr := &dns.PTR{Hdr: header(r.q.Name, dns.TypePTR, 0), Ptr: name} // as in Consul, node_ttl does not apply
	return reply{authoritative: true, entries: []entry{{answer: []dns.RR{ptr}}}}
}

// nodeAt returns the first valid DNS name of a node whose address is a, or "" if there is none.
func (r *request) nodeAt(a netip.Addr) (string, error) {
	var nodes []api.Node
	err := r.read("nodes", func(ctx context.Context, o api.QueryOptions) (api.QueryMeta, error) {
		found, err := r.config.Catalog.Nodes(ctx, api.CatalogRequest{Address: a.String(), QueryOptions: o})
		nodes = found.Items
		return found.QueryMeta, err
	})
	if err != nil {
		return "", err
	}
	for _, n := range nodes {
		if ip, ok := parseIP(n.Address); ok && ip == a {
			if name, ok := r.dnsName(n.Node, "node"); ok {
				return name, nil
			}
		}
	}
	return "", nil
}

// addressFilter returns a filter that matches every notation of a, and possibly other addresses: the
// canonical form, any IPv6 address with the same last group, and IPv6 with a dotted quad. It narrows the result of
// servers that ignore api.CatalogRequest.Address.
func addressFilter(a netip.Addr) string {
	b := a.As16()
	lastGroup := strings.TrimLeft(hex.EncodeToString(b[14:]), "0")
	return fmt.Sprintf("ServiceAddress == %q or ServiceAddress matches `(?i):0*%s(%%|$)|:.*[.]`", a, lastGroup)
}

// serviceAt returns the first valid DNS name of a service with an instance whose service address is a, or "".
func (r *request) serviceAt(a netip.Addr) (string, error) {
	var services map[string][]string
	err := r.read("services", func(ctx context.Context, o api.QueryOptions) (api.QueryMeta, error) {
		o.Filter = addressFilter(a)
		found, err := r.config.Catalog.Services(ctx, api.CatalogRequest{Address: a.String(), QueryOptions: o})
		services = found.Services
		return found.QueryMeta, err
	})
	if err != nil {
		return "", err
	}
	for _, name := range slices.Sorted(maps.Keys(services)) {
		full, ok := r.dnsName(name, "service")
		if !ok {
			continue
		}
		var instances []api.CatalogService
		err := r.read("instances of "+name, func(ctx context.Context, o api.QueryOptions) (api.QueryMeta, error) {
			o.Filter = addressFilter(a)
			found, err := r.config.Catalog.ServiceNodes(ctx, api.CatalogRequest{Service: name, QueryOptions: o})
			instances = found.Items
			return found.QueryMeta, err
		})
		if err != nil {
			return "", err
		}
		if slices.ContainsFunc(instances, func(i api.CatalogService) bool {
			ip, ok := parseIP(i.ServiceAddress)
			return ok && ip == a
		}) {
			return full, nil
		}
	}
	return "", nil
}
