package dns_test

import (
	"context"
	"strings"
	"testing"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
	"tribune/impl/dns"
)

func TestAddressFamiliesOfAnotherDatacenter(t *testing.T) {
	const wan4, wan6 = "203.0.113.2", "2001:db8:9::2"
	type tags = map[string]string
	catalog := &fakeCatalog{}
	translate := func(c *dns.Config) {
		c.Translated = true
		c.Datacenters = func(context.Context) ([]string, error) { return []string{"dc1", "dc2"}, nil }
	}
	inWorld(t, catalog, translate, func(w *world) {
		addresses := func(name string, qtype uint16) string {
			var found []string
			m := w.lookup(name, qtype)
			for _, rr := range append(m.Answer, m.Extra...) {
				switch rr := rr.(type) {
				case *miekg.A:
					found = append(found, rr.A.String())
				case *miekg.AAAA:
					found = append(found, rr.AAAA.String())
				}
			}
			return strings.Join(found, " ")
		}
		for _, c := range []struct {
			primary      string // translated already
			tagged       tags
			a, aaaa, srv string
		}{
			{wan4, tags{"lan_ipv4": "198.51.100.1", "lan_ipv6": "2001:db8::1"}, wan4, "2001:db8::1", wan4},
			{wan4, tags{"wan_ipv6": wan6, "lan_ipv6": "2001:db8::1"}, wan4, wan6, wan6},
			{wan4, tags{"lan_ipv6": "fd00::1"}, wan4, "", wan4},
			{wan4, tags{"lan_ipv6": "fe80::1"}, wan4, "", wan4},
			{wan4, tags{"lan_ipv6": "fec0::1"}, wan4, "", wan4},
			{wan6, tags{"lan_ipv4": "198.51.100.1"}, "198.51.100.1", wan6, wan6},
			{wan6, tags{"wan_ipv4": wan4, "lan_ipv4": "198.51.100.1"}, wan4, wan6, wan6},
			{wan6, tags{"lan_ipv4": "10.2.0.1"}, "", wan6, wan6},
			{wan6, tags{"lan_ipv4": "100.64.0.1"}, "", wan6, wan6},
			{wan6, tags{"lan_ipv4": "127.0.0.1"}, "", wan6, wan6},
		} {
			node := api.Node{Node: "far", Address: c.primary, TaggedAddresses: c.tagged}
			own := api.NodeService{Service: "own", Address: c.primary, TaggedAddresses: map[string]api.ServiceAddress{}}
			for name, address := range c.tagged {
				own.TaggedAddresses[name] = api.ServiceAddress{Address: address}
			}
			catalog.instances = []api.CheckServiceNode{
				instance(node, api.NodeService{Service: "web"}, api.HealthPassing), instance(n1, own, api.HealthPassing),
			}
			for _, name := range []string{"web.service.dc2.consul", "own.service.dc2.consul"} {
				for qtype, want := range map[uint16]string{miekg.TypeA: c.a, miekg.TypeAAAA: c.aaaa, miekg.TypeSRV: c.srv} {
					if got := addresses(name, qtype); got != want {
						w.Errorf("%s %s at %s with %v = %q, want %q", miekg.TypeToString[qtype], name, c.primary, c.tagged, got, want)
					}
				}
			}
		}
	})
}
