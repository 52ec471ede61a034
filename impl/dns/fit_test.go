package dns_test

import (
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	miekg "github.com/miekg/dns"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/dns"
)

// randomService is a random service with a question about it.
type randomService struct {
	instances []api.CheckServiceNode
	settings  dns.Settings
	qtype     uint16
	tcp       bool
	edns      int // bytes, 0 for none
}

func genService(rt *rapid.T) randomService {
	status := rapid.SampledFrom([]string{api.HealthPassing, api.HealthPassing, api.HealthWarning, api.HealthCritical})
	d := randomService{settings: dns.DefaultSettings()}
	n := rapid.SampledFrom([]int{0, 1, 2, 3, 4, 8, 30, 120}).Draw(rt, "instances")
	for i := range n {
		nodeID := rapid.IntRange(0, n).Draw(rt, "node") // the node's name, address and metadata derive from it
		node := api.Node{
			Node: fmt.Sprintf("node%d", nodeID), Address: fmt.Sprintf("10.1.0.%d", nodeID),
			Meta: map[string]string{"role": strings.Repeat("x", nodeID)},
		}
		s := api.NodeService{ID: fmt.Sprint(i), Service: "web", Port: rapid.IntRange(1, 3).Draw(rt, "port"),
			Weights: weights}
		if rapid.Bool().Draw(rt, "has an address") {
			s.Address = fmt.Sprintf(rapid.SampledFrom([]string{"10.2.0.%d", "10.3.0.%d", "fd00::%x"}).Draw(rt,
				"address"), nodeID)
		}
		c := instance(node, s, status.Draw(rt, "status"))
		if rapid.IntRange(0, 9).Draw(rt, "node is down") == 0 {
			c.Checks[0].Status = api.HealthCritical
		}
		d.instances = append(d.instances, c)
	}
	d.settings.OnlyPassing = rapid.Bool().Draw(rt, "only passing")
	d.settings.EnableTruncate = rapid.Bool().Draw(rt, "truncate")
	d.settings.DisableCompression = rapid.Bool().Draw(rt, "no compression")
	d.settings.NodeMetaTXT = rapid.Bool().Draw(rt, "metadata")
	d.settings.UDPAnswerLimit = rapid.SampledFrom([]int{0, 1, 3, 20}).Draw(rt, "UDP answers")
	d.settings.ARecordLimit = rapid.SampledFrom([]int{0, 0, 1, 5}).Draw(rt, "A records")
	d.qtype = rapid.SampledFrom([]uint16{miekg.TypeA, miekg.TypeAAAA, miekg.TypeSRV, miekg.TypeANY}).Draw(rt, "type")
	d.tcp = rapid.Bool().Draw(rt, "TCP")
	d.edns = rapid.SampledFrom([]int{0, 1, 512, 600, 1232, 4096, 65535}).Draw(rt, "EDNS")
	return d
}

// healthy returns the instances that have no critical check and, with OnlyPassing, no warning.
func (d randomService) healthy() []api.CheckServiceNode {
	var found []api.CheckServiceNode
	for _, i := range d.instances {
		bad := false
		for _, c := range i.Checks {
			bad = bad || c.Status == api.HealthCritical || d.settings.OnlyPassing && c.Status == api.HealthWarning
		}
		if !bad {
			found = append(found, i)
		}
	}
	return found
}

// expected returns the answer records and the additional records of a complete response.
func (d randomService) expected() (records, additional map[string]bool) {
	records = map[string]bool{}
	additional = map[string]bool{}
	for _, i := range d.healthy() {
		at := i.Service.Address
		target := ""
		if at == "" {
			at = i.Node.Address
			target = i.Node.Node + ".node.dc1.consul."
		}
		ip := netip.MustParseAddr(at)
		if target == "" {
			target = hex.EncodeToString(ip.AsSlice()) + ".addr.dc1.consul."
		}
		kind := "A"
		qtype := miekg.TypeA
		if ip.Is6() {
			kind = "AAAA"
			qtype = miekg.TypeAAAA
		}
		switch {
		case d.qtype == miekg.TypeSRV:
			records[fmt.Sprintf("SRV %s %d", target, i.Service.Port)] = true
			additional[fmt.Sprintf("%s 0 %s %s", target, kind, ip)] = true
			if d.settings.NodeMetaTXT {
				additional[fmt.Sprintf("%s.node.dc1.consul. 0 TXT \"role=%s\"", i.Node.Node, i.Node.Meta["role"])] = true
			}
		case d.qtype == qtype, d.qtype == miekg.TypeANY:
			records[kind+" "+ip.String()] = true
		}
	}
	return records, additional
}

// summarize returns the records of an answer in the model's form.
func summarize(m *miekg.Msg) (records, additional []string) {
	for _, rr := range m.Answer {
		switch rr := rr.(type) {
		case *miekg.A:
			records = append(records, "A "+rr.A.String())
		case *miekg.AAAA:
			records = append(records, "AAAA "+rr.AAAA.String())
		case *miekg.SRV:
			records = append(records, fmt.Sprintf("SRV %s %d", rr.Target, rr.Port))
		default:
			records = append(records, rr.String())
		}
	}
	if t := text(m.Extra); t != "" {
		additional = strings.Split(t, "\n")
	}
	return records, additional
}

// limit returns the number of bytes that the client accepts.
func (d randomService) limit() int {
	switch {
	case d.tcp:
		return 65535
	case d.edns == 65535:
		return 65467
	}
	return max(d.edns, 512)
}

func TestAnswersEqualModelAndFitClient(t *testing.T) {
	catalog := &fake{}
	inWorld(t, catalog, nil, func(w *world) { rapid.Check(w.T, func(rt *rapid.T) { checkAgainstModel(rt, w, catalog) }) })
}

// checkAgainstModel compares the answers to a query for generated instances with the model.
func checkAgainstModel(rt *rapid.T, w *world, catalog *fake) {
	d := genService(rt)
	q := query("web.service.consul", d.qtype)
	if d.edns > 0 {
		q.SetEdns0(uint16(d.edns), false)
	}
	catalog.instances = d.instances
	if err := w.server.Apply(d.settings); err != nil {
		rt.Fatal(err)
	}
	m, size := w.exchange(q, d.tcp)
	whole, wholeSize := w.exchange(q, true)
	records, additional := d.expected()
	wantRcode := miekg.RcodeSuccess
	if len(d.healthy()) == 0 {
		wantRcode = miekg.RcodeNameError
	}
	if m.Rcode != wantRcode {
		rt.Fatalf("rcode = %s, want %s", miekg.RcodeToString[m.Rcode], miekg.RcodeToString[wantRcode])
	}
	if (len(records) == 0) != (len(m.Ns) == 1 && m.Ns[0].Header().Rrtype == miekg.TypeSOA) {
		rt.Fatalf("authority with %d expected records = %v, want a SOA only without records", len(records), m.Ns)
	}
	if size > d.limit() {
		rt.Fatalf("response has %d bytes, want at most %d", size, d.limit())
	}
	gotRecords, gotAdditional := summarize(m)
	if !subset(gotRecords, records) || !subset(gotAdditional, additional) {
		rt.Fatalf("records = %v and %v\nwant distinct ones from %v and %v", gotRecords, gotAdditional, records, additional)
	}
	limit := len(records)
	if d.settings.ARecordLimit > 0 && d.qtype != miekg.TypeSRV {
		limit = min(limit, d.settings.ARecordLimit)
	}
	if len(whole.Answer) != limit || whole.Truncated {
		rt.Fatalf("%d answers over TCP, want %d without TC", len(whole.Answer), limit)
	}
	limited := !d.tcp && d.limit() == 512 && d.settings.UDPAnswerLimit > 0 && limit > d.settings.UDPAnswerLimit
	omitted := len(gotRecords) < limit || len(gotAdditional) < len(additional)
	if omitted != (limited || wholeSize > d.limit()) {
		rt.Fatalf("records omitted = %t, want %t (%d bytes, limit %d)", omitted, !omitted, wholeSize, d.limit())
	}
	if m.Truncated != (omitted && d.settings.EnableTruncate && !d.tcp) {
		rt.Fatalf("TC = %t, want %t (records omitted: %t)", m.Truncated, !m.Truncated, omitted)
	}
	if limit > 0 && len(gotRecords) == 0 {
		rt.Fatal("the response has no records, want at least one")
	}
	for _, rr := range m.Answer {
		if srv, ok := rr.(*miekg.SRV); ok && !slices.ContainsFunc(m.Extra, func(e miekg.RR) bool {
			return e.Header().Name == srv.Target
		}) {
			rt.Fatalf("additional section = %v, want an address for the target of %v", m.Extra, srv)
		}
	}
}

// subset reports whether all elements of list are in whole, without repetition.
func subset(list []string, whole map[string]bool) bool {
	seen := map[string]bool{}
	for _, s := range list {
		if !whole[s] || seen[s] {
			return false
		}
		seen[s] = true
	}
	return true
}

// manyServiceInstances returns a catalog with n instances of the service web.
func manyServiceInstances(n int) *fake {
	f := &fake{}
	for i := range n {
		node := api.Node{Node: fmt.Sprintf("n%d", i), Address: fmt.Sprintf("10.1.%d.%d", i/256, i%256)}
		f.instances = append(f.instances, instance(node, api.NodeService{Service: "web", Port: 80, Weights: weights},
			api.HealthPassing))
	}
	return f
}

func TestAnswerExceedsTCPMessageLimit(t *testing.T) {
	inWorld(t, manyServiceInstances(3000), func(c *dns.Config) { c.Settings.EnableTruncate = true }, func(w *world) {
		m, size := w.exchange(query("web.service.consul", miekg.TypeSRV), true)
		if size > 65535 || size < 65535-200 || m.Truncated || len(m.Answer) != len(m.Extra) {
			t.Errorf("SRV over TCP = %d bytes, TC %v, %d answers, %d additional; want nearly 65535, no TC, equal counts",
				size, m.Truncated, len(m.Answer), len(m.Extra))
		}
	})
}

func TestLongMetadataIsShortened(t *testing.T) {
	big := api.Node{Node: "big", Address: "10.0.0.1", Meta: map[string]string{"a": strings.Repeat("a", 200),
		"b": strings.Repeat("b", 300)}}
	catalog := &fake{nodes: []api.Node{big}, instances: []api.CheckServiceNode{instance(big,
		api.NodeService{Service: "web", Port: 80, Weights: weights}, api.HealthPassing)}}
	inWorld(t, catalog, func(c *dns.Config) { c.Settings.EnableTruncate = true }, func(w *world) {
		m, _ := w.exchange(query("web.service.consul", miekg.TypeSRV), false)
		if len(m.Answer) != 1 || len(m.Extra) != 2 || !m.Truncated {
			t.Errorf("SRV over UDP = %v, want 1 answer, 2 additional records and TC", m)
		}
		m, _ = w.exchange(query("web.service.consul", miekg.TypeSRV), true)
		if len(m.Answer) != 1 || len(m.Extra) != 3 || m.Truncated {
			t.Errorf("SRV over TCP = %v, want 1 answer, 3 additional records and no TC", m)
		}
		if m, _ = w.exchange(query("big.node.consul", miekg.TypeTXT), true); len(m.Answer) != 2 ||
			strings.Join(m.Answer[1].(*miekg.TXT).Txt, "") != "b="+strings.Repeat("b", 300) {
			t.Errorf("TXT query: response = %v, want two records, the second with 300 letters", m)
		}
	})
}

func TestNXDOMAINOfLongDomainOmitsSOAToFit(t *testing.T) {
	label := strings.Repeat("d", 60)
	domain := strings.Join([]string{label, label, label}, ".") + "."
	inWorld(t, &fake{}, func(c *dns.Config) {
		c.Domain = domain
		c.Settings.DisableCompression = true
		c.Settings.EnableTruncate = true
	}, func(w *world) {
		m := w.lookup("x.node."+domain, miekg.TypeA)
		if m.Rcode != miekg.RcodeNameError || len(m.Ns) != 0 || !m.Truncated {
			t.Errorf("A query: response = %v, want a truncated NXDOMAIN without SOA", m)
		}
	})
}

func TestAnswerMayReachExactLimit(t *testing.T) {
	for _, plain := range []bool{false, true} {
		inWorld(t, manyServiceInstances(40), func(c *dns.Config) {
			c.Settings.EnableTruncate = true
			c.Settings.DisableCompression = plain
		}, func(w *world) {
			for _, qtype := range []uint16{miekg.TypeA, miekg.TypeSRV} {
				_, whole := w.exchange(query("web.service.consul", qtype).SetEdns0(4096, false), true)
				for _, size := range []int{whole - 1, whole, whole + 1} {
					m, got := w.exchange(query("web.service.consul", qtype).SetEdns0(uint16(size), false), false)
					if m.Truncated != (size < whole) || got > size || size >= whole && got != whole {
						t.Errorf("type %d, uncompressed %v, limit %d: got %d of %d bytes, TC %v; want truncation only if needed",
							qtype, plain, size, got, whole, m.Truncated)
					}
				}
			}
		})
	}
}

func TestSOAOfLongDomainOmitsNameServersToFit(t *testing.T) {
	label := strings.Repeat("d", 60)
	domain := strings.Join([]string{label, label, label[:30]}, ".") + "."
	catalog := &fake{instances: []api.CheckServiceNode{instance(n1, api.NodeService{Service: "consul"},
		api.HealthPassing)}}
	inWorld(t, catalog, func(c *dns.Config) { c.Domain, c.Settings.DisableCompression = domain, true }, func(w *world) {
		if m, _ := w.exchange(query(domain, miekg.TypeSOA),
			true); len(m.Answer) != 1 || len(m.Ns) != 1 || len(m.Extra) != 1 {
			t.Errorf("SOA over TCP = %v, want one record in each section", m)
		}
		if m, _ := w.exchange(query(domain, miekg.TypeSOA).SetEdns0(900, false), false); len(m.Answer) != 1 ||
			len(m.Ns) != 0 || m.Truncated {
			t.Errorf("SOA over UDP = %v, want 1 answer, no authority record and no TC", m)
		}
	})
}

func TestAtMostThreeNameServers(t *testing.T) {
	servers := manyServiceInstances(5)
	for i := range servers.instances {
		servers.instances[i].Service.Service = "consul"
	}
	inWorld(t, servers, nil, func(w *world) {
		if m, _ := w.exchange(query("consul", miekg.TypeNS), true); len(m.Answer) != 3 || len(m.Extra) != 3 {
			t.Errorf("NS query: response = %v, want 3 answers and 3 additional records", m)
		}
	})
}
