package dns_test

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	miekg "github.com/miekg/dns"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/dns"
)

var (
	n1 = api.Node{Node: "n1", Address: "10.0.0.1", Meta: map[string]string{"rack": "a=7", "rfc1035-note": "as `it` is"}}
	n2 = api.Node{Node: "N2", Address: "10.0.0.2", TaggedAddresses: map[string]string{"lan_ipv6": "fd00::2"}}
	n3 = api.Node{Node: "n3", Address: "fd00::3"}
	n4 = api.Node{Node: "host.example.com", Address: "elsewhere.example.com", Meta: map[string]string{"rack": "b"}}
	n5 = api.Node{Node: "not a host name", Address: "10.0.0.5"}
	n6 = api.Node{Node: "n6", Address: "elsewhere.example.com", TaggedAddresses: map[string]string{"lan_ipv4": "10.0.0.6"}}
)

var weights = api.Weights{Passing: 3, Warning: 2}

// sampleCatalog returns a catalog whose entries cover the kinds of addresses and health statuses.
func sampleCatalog() *fakeCatalog {
	return &fakeCatalog{nodes: []api.Node{n1, n2, n3, n4, n5, n6}, instances: []api.CheckServiceNode{
		instance(n1, api.NodeService{ID: "web1", Service: "Web", Port: 80, Tags: []string{"Blue", "v1.2"},
			Weights: weights}, api.HealthPassing),
		instance(n2, api.NodeService{ID: "web2", Service: "Web", Port: 81, Tags: []string{"blue", "fast"},
			Weights: weights, Address: "10.1.0.2"}, api.HealthWarning),
		instance(n3, api.NodeService{ID: "web3", Service: "Web", Port: 80, Weights: weights}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "web4", Service: "Web", Port: 80, Weights: weights, Address: "10.1.0.4"},
			api.HealthCritical),
		instance(n1, api.NodeService{ID: "down", Service: "down", Port: 80, Weights: weights}, api.HealthCritical),
		instance(n1, api.NodeService{ID: "db", Service: "db", Port: 5432, Weights: weights}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "far", Service: "far", Port: 443, Weights: weights,
			Address: "far.example.com"}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "mixed1", Service: "mixed", Weights: weights, Address: "far.example.com"},
			api.HealthPassing),
		instance(n1, api.NodeService{ID: "mixed2", Service: "mixed", Weights: weights, Address: "10.1.0.7"},
			api.HealthPassing),
		instance(n1, api.NodeService{ID: "tagged", Service: "tagged", Weights: weights, Address: "far.example.com",
			TaggedAddresses: map[string]api.ServiceAddress{"lan_ipv4": {Address: "10.1.0.8"}}}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "alias", Service: "alias", Port: 443, Weights: weights,
			Address: "db.service.consul"}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "loop2", Service: "loop2", Port: 443, Weights: weights,
			Address: "loop1.service.consul"}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "loop1", Service: "loop1", Port: 443, Weights: weights,
			Address: "loop2.service.consul"}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "self", Service: "self", Port: 443, Weights: weights,
			Address: "self.service.consul"}, api.HealthPassing),
		instance(n2, api.NodeService{ID: "dual", Service: "dual", Port: 1, Weights: weights}, api.HealthPassing),
		instance(n6, api.NodeService{ID: "custom", Service: "custom", Port: 2, Weights: weights}, "unknown"),
		// The name of this node cannot be an SRV target.
		instance(n5, api.NodeService{ID: "odd", Service: "odd", Port: 7, Weights: weights}, api.HealthPassing),
		instance(n1, api.NodeService{ID: "consul", Service: "consul", Port: 8300, Weights: weights}, api.HealthPassing),
	}}
}

const (
	soa     = "consul. 30 SOA ns.consul. hostmaster.consul. 1 3600 600 86400 30"
	n1Meta  = "\nn1.node.dc1.consul. 0 TXT \"as `it` is\"\nn1.node.dc1.consul. 0 TXT \"rack=a=7\""
	blueSRV = "blue.web.service.consul. 0 SRV 1 2 81 0a010002.addr.dc1.consul.\n" +
		"blue.web.service.consul. 0 SRV 1 3 80 n1.node.dc1.consul."
)

// response is a DNS response with its sections as text.
type response struct {
	Rcode                    string
	Answer, Authority, Extra string
}

func responseOf(m *miekg.Msg) response {
	return response{miekg.RcodeToString[m.Rcode], text(m.Answer), text(m.Ns), text(m.Extra)}
}

// testCase is a question with its expected response.
type testCase struct {
	name  string
	qtype uint16
	want  response
}

const ok, nxdomain = "NOERROR", "NXDOMAIN"

// checkResponses sends the questions to a server with the sample catalog, and compares the responses.
func checkResponses(t *testing.T, cases []testCase) {
	for _, c := range cases {
		t.Run(c.name+" "+miekg.TypeToString[c.qtype], func(t *testing.T) {
			inWorld(t, sampleCatalog(), func(d *dns.Config) {
				d.Settings.NodeTTL = 7 * time.Second
				d.Settings.SOA.MinTTL = 30
				d.AltDomain = "Other.org"
				d.Execute = execute
			}, func(w *world) {
				m, _ := w.exchange(query(c.name, c.qtype).SetEdns0(4096, false), false)
				if diff := cmp.Diff(c.want, responseOf(m)); diff != "" {
					t.Errorf("response for %s (-want +got):\n%s", c.name, diff)
				}
			})
		})
	}
}

func TestServiceNames(t *testing.T) {
	web := func(name string) string {
		return name + " 0 A 10.0.0.1\n" + name + " 0 A 10.1.0.2"
	}
	checkResponses(t, []testCase{
		{"web.service.consul", miekg.TypeA, response{ok, web("web.service.consul."), "", ""}},
		{"WEB.Service.dc1.CONSUL", miekg.TypeA, response{ok, web("WEB.Service.dc1.CONSUL."), "", ""}},
		{"web.service.DC1.dc.consul", miekg.TypeA, response{ok, web("web.service.DC1.dc.consul."), "", ""}},
		{"web.service.consul", miekg.TypeAAAA, response{ok, "web.service.consul. 0 AAAA fd00::3", "", ""}},
		{"web.service.consul", miekg.TypeANY,
			response{ok, web("web.service.consul.") + "\nweb.service.consul. 0 AAAA fd00::3", "", ""}},
		{"blue.web.service.consul", miekg.TypeSRV,
			response{ok, blueSRV, "", "0a010002.addr.dc1.consul. 0 A 10.1.0.2\nn1.node.dc1.consul. 0 A 10.0.0.1" + n1Meta}},
		{"v1.2.web.service.consul", miekg.TypeA, response{ok, "v1.2.web.service.consul. 0 A 10.0.0.1", "", ""}},
		{"fast.blue.web.service.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"odd.service.consul", miekg.TypeSRV, response{ok, "odd.service.consul. 0 SRV 1 3 7 0a000005.addr.dc1.consul.",
			"", "0a000005.addr.dc1.consul. 0 A 10.0.0.5"}},
		{"_web._fast.service.consul", miekg.TypeA, response{ok, "_web._fast.service.consul. 0 A 10.1.0.2", "", ""}},
		{"_db._tcp.service.consul", miekg.TypeA, response{ok, "_db._tcp.service.consul. 0 A 10.0.0.1", "", ""}},
		{"_db._tcp.dc1.consul", miekg.TypeSRV, response{ok, "_db._tcp.dc1.consul. 0 SRV 1 3 5432 n1.node.dc1.consul.",
			"", "n1.node.dc1.consul. 0 A 10.0.0.1" + n1Meta}},
		{"_db._udp.service.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"down.service.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"missing.service.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"web.service.dc2.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"db.service.consul", miekg.TypeAAAA, response{ok, "", soa, ""}},
		{"db.service.consul", miekg.TypeTXT, response{ok, "", soa, ""}},
		{"db.service.consul", miekg.TypeSOA, response{ok, "", soa, ""}},
	})
}

func TestServiceAddressIsHostName(t *testing.T) {
	checkResponses(t, []testCase{
		{"far.service.consul", miekg.TypeA, response{ok, "far.service.consul. 0 CNAME far.example.com.", "", ""}},
		{"far.service.consul", miekg.TypeSRV, response{ok, "far.service.consul. 0 SRV 1 3 443 far.example.com.", "",
			strings.TrimPrefix(n1Meta, "\n")}},
		{"alias.service.consul", miekg.TypeA,
			response{ok, "alias.service.consul. 0 CNAME db.service.consul.\ndb.service.consul. 0 A 10.0.0.1", "", ""}},
		{"self.service.consul", miekg.TypeA, response{ok, "self.service.consul. 0 A 10.0.0.1", "", ""}},
		{"loop2.service.consul", miekg.TypeA, response{ok,
			"loop1.service.consul. 0 CNAME loop2.service.consul.\nloop2.service.consul. 0 CNAME loop1.service.consul.", "", ""}},
	})
}

func TestCNAMEOnlyWithoutAddressOfTheFamily(t *testing.T) {
	checkResponses(t, []testCase{
		{"mixed.service.consul", miekg.TypeA, response{ok, "mixed.service.consul. 0 A 10.1.0.7", "", ""}},
		{"mixed.service.consul", miekg.TypeANY, response{ok, "mixed.service.consul. 0 A 10.1.0.7", "", ""}},
		{"mixed.service.consul", miekg.TypeAAAA, response{ok, "mixed.service.consul. 0 CNAME far.example.com.", "", ""}},
		{"tagged.service.consul", miekg.TypeA, response{ok, "tagged.service.consul. 0 A 10.1.0.8", "", ""}},
		{"tagged.service.consul", miekg.TypeAAAA, response{ok, "tagged.service.consul. 0 CNAME far.example.com.", "", ""}},
		{"n6.node.consul", miekg.TypeA, response{ok, "n6.node.consul. 7 A 10.0.0.6", "", ""}},
		{"n6.node.consul", miekg.TypeAAAA, response{ok, "n6.node.consul. 7 CNAME elsewhere.example.com.", "", ""}},
	})
}

func TestTaggedAddressesComeFirst(t *testing.T) {
	const v6 = "fd000000000000000000000000000002.addr.dc1.consul."
	checkResponses(t, []testCase{
		{"dual.service.consul", miekg.TypeA, response{ok, "dual.service.consul. 0 A 10.0.0.2", "", ""}},
		{"dual.service.consul", miekg.TypeANY, response{ok, "dual.service.consul. 0 AAAA fd00::2", "", ""}},
		{"dual.service.consul", miekg.TypeSRV, response{ok, "dual.service.consul. 0 SRV 1 3 1 " + v6, "", v6 + " 0 AAAA fd00::2"}},
		{"tagged.service.consul", miekg.TypeANY, response{ok, "tagged.service.consul. 0 A 10.1.0.8", "", ""}},
		{"n2.node.consul", miekg.TypeANY, response{ok, "n2.node.consul. 7 AAAA fd00::2", "", ""}},
	})
}

func TestOnlyCriticalStatusRemovesInstance(t *testing.T) {
	checkResponses(t, []testCase{
		{"custom.service.consul", miekg.TypeA, response{ok, "custom.service.consul. 0 A 10.0.0.6", "", ""}},
		{"custom.service.consul", miekg.TypeSRV, response{ok, "custom.service.consul. 0 SRV 1 1 2 0a000006.addr.dc1.consul.",
			"", "0a000006.addr.dc1.consul. 0 A 10.0.0.6"}},
	})
}

func TestNodeAndAddressNames(t *testing.T) {
	checkResponses(t, []testCase{
		{"n1.node.consul", miekg.TypeA, response{ok, "n1.node.consul. 7 A 10.0.0.1", "",
			"n1.node.consul. 7 TXT \"as `it` is\"\nn1.node.consul. 7 TXT \"rack=a=7\""}},
		{"n1.node.dc1.dc.consul", miekg.TypeTXT,
			response{ok, "n1.node.dc1.dc.consul. 7 TXT \"as `it` is\"\nn1.node.dc1.dc.consul. 7 TXT \"rack=a=7\"", "", ""}},
		{"n1.node.consul", miekg.TypeANY, response{ok,
			"n1.node.consul. 7 A 10.0.0.1\nn1.node.consul. 7 TXT \"as `it` is\"\nn1.node.consul. 7 TXT \"rack=a=7\"", "", ""}},
		{"n2.node.consul", miekg.TypeAAAA, response{ok, "n2.node.consul. 7 AAAA fd00::2", "", ""}},
		{"n3.node.consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"host.example.com.node.consul", miekg.TypeA,
			response{ok, "host.example.com.node.consul. 7 CNAME elsewhere.example.com.", "",
				`host.example.com.node.consul. 7 TXT "rack=b"`}},
		{"host.example.com.node.consul", miekg.TypeTXT, response{ok, `host.example.com.node.consul. 7 TXT "rack=b"`, "", ""}},
		{"n9.node.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"n1.node.dc2.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"0a000001.addr.consul", miekg.TypeA, response{ok, "0a000001.addr.consul. 7 A 10.0.0.1", "", ""}},
		{"0A000001.addr.dc1.consul", miekg.TypeA, response{ok, "0A000001.addr.dc1.consul. 7 A 10.0.0.1", "", ""}},
		{"0a000001.addr.x.y.z.consul", miekg.TypeA, response{ok, "0a000001.addr.x.y.z.consul. 7 A 10.0.0.1", "", ""}},
		{"0a000001.addr.consul", miekg.TypeAAAA, response{ok, "", soa, ""}},
		{"fd000000000000000000000000000003.addr.consul", miekg.TypeAAAA,
			response{ok, "fd000000000000000000000000000003.addr.consul. 7 AAAA fd00::3", "", ""}},
		{"0a0001.addr.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"invalid.addr.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"a.0a000001.addr.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
	})
}

func TestPreparedQueries(t *testing.T) {
	checkResponses(t, []testCase{
		{"best.query.consul", miekg.TypeA, response{ok, "best.query.consul. 12 A 10.0.0.1", "", ""}},
		{"_best._tcp.query.dc1.consul", miekg.TypeA, response{ok, "_best._tcp.query.dc1.consul. 12 A 10.0.0.1", "", ""}},
		{"dotted.name.query.consul", miekg.TypeA, response{ok, "dotted.name.query.consul. 5 A 10.0.0.1", "", ""}},
		{"_dotted.name._tcp.query.consul", miekg.TypeA, response{ok, "_dotted.name._tcp.query.consul. 5 A 10.0.0.1", "", ""}},
		{"_dotted.name._udp.query.dc1.consul", miekg.TypeA, response{ok, "_dotted.name._udp.query.dc1.consul. 5 A 10.0.0.1", "", ""}},
		{"_ldap._tcp.dc._msdcs.query.consul", miekg.TypeA, response{ok, "_ldap._tcp.dc._msdcs.query.consul. 5 A 10.0.0.1", "", ""}},
		{"dotted.name._tcp.query.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"empty.query.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"missing.query.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"broken.query.consul", miekg.TypeA, response{"SERVFAIL", "", "", ""}},
	})
}

func TestApexAndEmptyNonTerminals(t *testing.T) {
	checkResponses(t, []testCase{
		{"consul", miekg.TypeSOA, response{ok, soa, "consul. 7 NS n1.node.dc1.consul.", "n1.node.dc1.consul. 7 A 10.0.0.1"}},
		{"consul", miekg.TypeNS, response{ok, "consul. 7 NS n1.node.dc1.consul.", "", "n1.node.dc1.consul. 7 A 10.0.0.1"}},
		{"consul", miekg.TypeANY, response{ok, "consul. 30 SOA ns.consul. hostmaster.consul. 1 3600 600 86400 30\n" +
			"consul. 7 NS n1.node.dc1.consul.", "", "n1.node.dc1.consul. 7 A 10.0.0.1"}},
		{"consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"web.service.other.org", miekg.TypeAAAA, response{ok, "web.service.other.org. 0 AAAA fd00::3", "", ""}},
		{"odd.service.other.org", miekg.TypeSRV, response{ok,
			"odd.service.other.org. 0 SRV 1 3 7 0a000005.addr.dc1.other.org.", "", "0a000005.addr.dc1.other.org. 0 A 10.0.0.5"}},
		{"service.consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"dc1.consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"dc.consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"dc1.dc.consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"service.dc1.dc.consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"_tcp.service.consul", miekg.TypeA, response{ok, "", soa, ""}},
		{"service.dc2.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"unknown.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"web.connect.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"web.virtual.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"web.ingress.consul", miekg.TypeA, response{nxdomain, "", soa, ""}},
	})
}

func TestReverseAndOutOfZoneNames(t *testing.T) {
	checkResponses(t, []testCase{
		{"1.0.0.10.in-addr.arpa", miekg.TypePTR, response{ok, "1.0.0.10.in-addr.arpa. 0 PTR n1.node.dc1.consul.", "", ""}},
		{"2.0.1.10.in-addr.arpa", miekg.TypePTR,
			response{ok, "2.0.1.10.in-addr.arpa. 0 PTR Web.service.dc1.consul.", "", ""}},
		{"3.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa", miekg.TypePTR, response{ok,
			"3.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa. 0 PTR n3.node.dc1.consul.", "", ""}},
		{"9.0.0.10.in-addr.arpa", miekg.TypePTR, response{nxdomain, "", soa, ""}},
		{"fd00::3.in-addr.arpa", miekg.TypePTR, response{"REFUSED", "", "", ""}},
		{"0.0.10.in-addr.arpa", miekg.TypePTR, response{"REFUSED", "", "", ""}},
		{"1.0.0.10.in-addr.arpa", miekg.TypeA, response{ok, "1.0.0.10.in-addr.arpa. 0 PTR n1.node.dc1.consul.", "", ""}},
		{"9.0.0.10.in-addr.arpa", miekg.TypeA, response{nxdomain, "", soa, ""}},
		{"example.com", miekg.TypeA, response{"REFUSED", "", "", ""}},
		{"consul", miekg.TypeAXFR, response{"NOTIMP", "", "", ""}},
	})
}

// execute implements a few prepared queries.
func execute(_ context.Context, name string, _ netip.Addr, _ api.QueryOptions) (dns.QueryResult, error) {
	found := []api.CheckServiceNode{instance(n1, api.NodeService{ID: "db", Service: "db", Port: 5432}, api.HealthPassing)}
	switch name {
	case "best":
		return dns.QueryResult{Instances: found, TTL: 12 * time.Second}, nil
	case "dotted.name", "_ldap._tcp.dc._msdcs":
		return dns.QueryResult{Instances: found, TTL: 5 * time.Second}, nil
	case "empty":
		return dns.QueryResult{}, nil
	case "broken":
		return dns.QueryResult{}, errors.New("query failed")
	}
	return dns.QueryResult{}, fault.New(fault.NotFound, "Query not found")
}
