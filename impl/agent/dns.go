package agent

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/impl/acl/agenttoken"
	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/dns"
	"tribune/impl/gossip"
	"tribune/impl/request"
)

// startDNS starts the DNS server, unless its port is disabled.
func (a *Agent) startDNS(ctx context.Context) (err error) {
	c := a.config
	if c.Ports.DNS < 0 {
		return nil
	}
	a.dns, err = dns.Start(ctx, dns.Config{
		Bind: dnsAddresses(c), Logger: a.log,
		Datacenter: c.Datacenter, Domain: c.Domain, AltDomain: c.AltDomain, Catalog: a.dnsBackend(), Execute: a.executeQuery,
		Isolated: a.isolated, Settings: c.DNS, Metrics: a.metrics,
		Datacenters: a.federation().Datacenters, Translated: c.WAN.Translate,
	})
	return err
}

// dnsAddresses returns each "IP:PORT" on which DNS is served.
func dnsAddresses(c *config.Config) []string {
	if c.Ports.DNS < 0 {
		return nil
	}
	return withPort(cmp.Or(c.Addresses.DNS, c.ClientAddr), c.Ports.DNS)
}

// dnsBackend returns a backend that uses the agent's DNS token, since DNS queries carry none.
func (a *Agent) dnsBackend() request.Stubs {
	return request.WithToken(a.discoveryBackend(), a.tokens.Source(agenttoken.DNS))
}

// isolated reports whether the LAN pool has no live server.
func (a *Agent) isolated() bool {
	return !slices.ContainsFunc(a.Members(), func(m api.Member) bool {
		_, isServer := gossip.ServerOf(m, a.config.Datacenter)
		return isServer && m.Status == gossip.StatusAlive
	})
}

// withPort returns "IP:PORT" for each address of a space-separated list.
func withPort(addresses string, port int) []string {
	var all []string
	for _, a := range strings.Fields(addresses) {
		all = append(all, net.JoinHostPort(a, strconv.Itoa(port)))
	}
	return all
}

// executeQuery runs a prepared query for DNS.
func (a *Agent) executeQuery(ctx context.Context, name string, client netip.Addr,
	o api.QueryOptions) (dns.QueryResult, error) {
	resp, err := a.dnsBackend().QueryExecute(ctx, api.QueryExecuteRequest{
		QueryIDOrName: name, Source: api.Source{IP: client.String()}, Agent: a.config.NodeName, Brief: true, QueryOptions: o,
	})
	result := dns.QueryResult{Instances: resp.Nodes, Datacenter: resp.Datacenter, TTL: -1, QueryMeta: resp.QueryMeta}
	if err == nil && resp.DNS.TTL != "" {
		result.TTL, err = time.ParseDuration(resp.DNS.TTL)
	}
	return result, err
}
