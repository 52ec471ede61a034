package dns_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	miekg "github.com/miekg/dns"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/dns"
)

// An addressKind says what the address of an instance is.
type addressKind string

const (
	nodeIP       addressKind = "the node's IPv4 address"
	serviceIPv6  addressKind = "an IPv6 address of its own"
	ownHost      addressKind = "the name of another service"
	externalHost addressKind = "an alias at the recursor"
)

// hostCount is the number of host names of each kind.
const hostCount = 8

// A largeService describes the instances of a service, and a query for them. The port of an instance is its index.
type largeService struct {
	name      string
	instances int
	kinds     []addressKind // of the instances, in turn
	padding   int           // the longest addition to the name of a node or a host
	metadata  int           // the length of its value
	addresses int           // of each host name and family

	settings dns.Settings
	qtype    uint16
	size     int // what the client accepts; 0: it has no EDNS
	tcp      bool
}

func genLargeService(rt *rapid.T) largeService {
	allKinds := []addressKind{nodeIP, serviceIPv6, ownHost, externalHost}
	s := largeService{settings: dns.DefaultSettings()}
	s.name = strings.Repeat("s", rapid.IntRange(1, 63).Draw(rt, "name"))
	s.instances = rapid.OneOf(rapid.IntRange(1, 60), rapid.IntRange(1, 500)).Draw(rt, "instances")
	s.kinds = rapid.SliceOfN(rapid.SampledFrom(allKinds), 1, 3).Draw(rt, "kinds")
	s.padding = rapid.IntRange(0, 55).Draw(rt, "padding")
	s.metadata = rapid.IntRange(0, 512).Draw(rt, "metadata")
	s.addresses = rapid.SampledFrom([]int{1, 2, 8, 40, 120}).Draw(rt, "addresses")
	s.settings.DisableCompression = rapid.Bool().Draw(rt, "no compression")
	s.settings.UDPAnswerLimit = rapid.SampledFrom([]int{0, 3}).Draw(rt, "udp_answer_limit")
	s.settings.Recursors = []string{"10.0.5.1"}
	s.qtype = rapid.SampledFrom([]uint16{miekg.TypeSRV, miekg.TypeSRV, miekg.TypeA, miekg.TypeAAAA}).Draw(rt, "type")
	commonSizes := rapid.SampledFrom([]int{0, 1232, 4096, 8192})
	s.size = rapid.OneOf(commonSizes, rapid.IntRange(512, 65467)).Draw(rt, "size")
	s.tcp = rapid.IntRange(0, 4).Draw(rt, "TCP") == 4
	return s
}

func (s largeService) limit() int {
	if s.tcp {
		return miekg.MaxMsgSize
	}
	return max(s.size, miekg.MinMsgSize)
}

func (s largeService) kind(i int) addressKind { return s.kinds[i%len(s.kinds)] }

// label returns the name of node or host i. The names differ in length.
func (s largeService) label(i int) string {
	return fmt.Sprint("n", i, strings.Repeat("x", s.padding/(1+i%3)))
}

func (s largeService) instance(i int) api.CheckServiceNode {
	node := api.Node{Node: s.label(i), Address: fmt.Sprintf("10.1.%d.%d", i/256, i%256)}
	node.Meta = map[string]string{"role": strings.Repeat("m", s.metadata), "zone": "a"}
	service := api.NodeService{Service: s.name, Port: i}
	switch s.kind(i) {
	case serviceIPv6:
		service.Address = fmt.Sprintf("fd00::%x", i)
	case ownHost:
		service.Address = s.label(i%hostCount) + ".service.consul"
	case externalHost:
		service.Address = s.label(i%hostCount) + ".example.com"
	}
	return instance(node, service, api.HealthPassing)
}

// catalog returns the instances, followed by those of the services that they name.
func (s largeService) catalog() (all []api.CheckServiceNode) {
	for i := range s.instances {
		all = append(all, s.instance(i))
	}
	for host := range hostCount {
		for i := range s.addresses {
			for _, address := range []string{fmt.Sprint("10.2.0.", i), fmt.Sprint("fd02::", i)} {
				all = append(all, instance(n1, api.NodeService{Service: s.label(host), Address: address}, api.HealthPassing))
			}
		}
	}
	return all
}

// recursorResponse makes each name an alias of one with s.addresses addresses.
func (s largeService) recursorResponse(q *miekg.Msg) *miekg.Msg {
	name, qtype := q.Question[0].Name, q.Question[0].Qtype
	target := "pool." + name
	m := new(miekg.Msg).SetReply(q)
	m.Compress = true
	m.Answer = []miekg.RR{&miekg.CNAME{Hdr: miekg.RR_Header{Name: name, Rrtype: miekg.TypeCNAME, Class: miekg.ClassINET}, Target: target}}
	header := miekg.RR_Header{Name: target, Rrtype: qtype, Class: miekg.ClassINET}
	for i := range s.addresses {
		if qtype == miekg.TypeA {
			m.Answer = append(m.Answer, &miekg.A{Hdr: header, A: net.IPv4(192, 0, 2, byte(i))})
		} else {
			m.Answer = append(m.Answer, &miekg.AAAA{Hdr: header, AAAA: net.ParseIP(fmt.Sprint("2001:db8::", i))})
		}
	}
	return m
}

// A consumer asks for a largeService, as a load balancer or a resolver does.
type consumer struct {
	largeService
	rt *rapid.T
	w  *world
}

func (c consumer) ask(name string, settings dns.Settings) *miekg.Msg {
	if err := c.w.server.Apply(settings); err != nil {
		c.rt.Fatal(err)
	}
	q := query(name, c.qtype)
	if c.size > 0 {
		q.SetEdns0(uint16(c.size), false)
	}
	m, size := c.w.exchange(q, c.tcp)
	if size > c.limit() {
		c.rt.Fatalf("%s: the response has %d bytes, want at most %d", name, size, c.limit())
	}
	m.Compress = !settings.DisableCompression
	return m
}

// isLimited reports whether a setting allows no more than n instances.
func (c consumer) isLimited(n int) bool {
	return c.limit() == miekg.MinMsgSize && c.settings.UDPAnswerLimit > 0 && n == c.settings.UDPAnswerLimit
}

// route follows the CNAME records from a name. It returns them with the first address, or nil if they lead to none.
func route(records []miekg.RR, name string) (found []miekg.RR) {
	for _, rr := range records {
		if rr.Header().Name != name {
			continue
		}
		switch rr := rr.(type) {
		case *miekg.CNAME:
			found = append(found, rr)
			name = rr.Target
		case *miekg.A, *miekg.AAAA:
			return append(found, rr)
		}
	}
	return nil
}

// alone returns the SRV record of instance i for a name, and the route to its target.
func (c consumer) alone(i int, name string) (*miekg.SRV, []miekg.RR) {
	m, _ := c.w.exchange(query(fmt.Sprintf("only-%d.query.consul", i), miekg.TypeSRV), true)
	srv := m.Answer[0].(*miekg.SRV)
	srv.Hdr.Name = miekg.Fqdn(name)
	return srv, route(m.Extra, srv.Target)
}

// checkSRV checks the response to a query that lists the instances in the order of their ports.
func (c consumer) checkSRV(name string, m *miekg.Msg) {
	least := m.Copy() // with one address of each target
	least.Extra = slices.DeleteFunc(least.Extra, func(rr miekg.RR) bool { return rr.Header().Rrtype != miekg.TypeOPT })
	targets := map[string]bool{}
	add := func(target string, records []miekg.RR) {
		if !targets[target] {
			targets[target] = true
			least.Extra = append(least.Extra, records...)
		}
	}
	for i, rr := range m.Answer {
		srv := rr.(*miekg.SRV)
		if int(srv.Port) != i {
			c.rt.Fatalf("answer %d has port %d, want the order of the query", i, srv.Port)
		}
		records := route(m.Extra, srv.Target)
		if records == nil {
			_, records = c.alone(i, name)
			least.Extra = append(least.Extra, records...)
			if len(m.Answer) > 1 || least.Len() <= c.limit() {
				c.rt.Fatalf("the response has no address of %s:\n%v", srv.Target, m)
			}
			return // not even the first instance fits with its address
		}
		add(srv.Target, records)
	}
	sent := len(m.Answer)
	if sent == c.instances || c.isLimited(sent) {
		return
	}
	next, records := c.alone(sent, name)
	least.Answer = append(least.Answer, next)
	add(next.Target, records)
	if size := least.Len(); size <= c.limit() {
		c.rt.Fatalf("the answer has %d of %d instances, want more: the next would fit, in %d of %d bytes",
			sent, c.instances, size, c.limit())
	}
}

// checkAddresses checks the response to an A or AAAA query.
func (c consumer) checkAddresses(name string, m *miekg.Msg) {
	direct := nodeIP
	if c.qtype == miekg.TypeAAAA {
		direct = serviceIPv6
	}
	want := 0
	hasHost := false
	for i := range c.instances {
		if c.kind(i) == direct {
			want++
		}
		hasHost = hasHost || c.kind(i) == ownHost || c.kind(i) == externalHost
	}
	isAlias := want == 0 && hasHost
	if isAlias {
		want = c.addresses
	}
	if want > 0 && route(m.Answer, miekg.Fqdn(name)) == nil {
		// Only a chain of CNAME records with long names may leave no room, and the client must then know to use TCP.
		const maxRecordSize = 250
		if !m.Truncated || m.Len()+maxRecordSize <= c.limit() {
			c.rt.Fatalf("the answer leads to no address, want up to %d:\n%v", want, m)
		}
	}
	addresses := slices.DeleteFunc(slices.Clone(m.Answer), func(rr miekg.RR) bool { return rr.Header().Rrtype != c.qtype })
	got := len(addresses)
	if got == want || got == 0 || !isAlias && c.isLimited(got) {
		return
	}
	m.Answer = append(m.Answer, addresses[0])
	if size := m.Len(); size <= c.limit() {
		c.rt.Fatalf("the answer has %d of %d addresses, want more: the next would fit, in %d of %d bytes", got, want, size, c.limit())
	}
}

func (c consumer) check() {
	name := c.name + ".query.consul" // unlike the name of the service, it has a fixed order
	m := c.ask(name, c.settings)
	withoutMetadata := c.settings
	withoutMetadata.NodeMetaTXT = false
	if got, want := len(m.Answer), len(c.ask(name, withoutMetadata).Answer); got != want {
		c.rt.Fatalf("the answer has %d records, want %d as without metadata", got, want)
	}
	serviceName := c.name + ".service.consul"
	shuffled := c.ask(serviceName, c.settings)
	if c.qtype != miekg.TypeSRV {
		c.checkAddresses(name, m)
		c.checkAddresses(serviceName, shuffled)
		return
	}
	if len(m.Answer) == 0 || len(shuffled.Answer) == 0 {
		c.rt.Fatalf("the query has %d answers and the service %d, want some of %d", len(m.Answer), len(shuffled.Answer), c.instances)
	}
	c.checkSRV(name, m)
}

func TestAnswerHasWhatAConsumerNeeds(t *testing.T) {
	var service largeService
	catalog := &fakeCatalog{}
	execute := func(_ context.Context, name string, _ netip.Addr, _ api.QueryOptions) (dns.QueryResult, error) {
		var i int
		if _, err := fmt.Sscanf(name, "only-%d", &i); err == nil {
			return dns.QueryResult{Instances: catalog.instances[i : i+1]}, nil
		}
		return dns.QueryResult{Instances: catalog.instances[:service.instances]}, nil
	}
	inWorld(t, catalog, func(c *dns.Config) { c.Execute = execute }, func(w *world) {
		w.recursor("10.0.5.1", func(q *miekg.Msg) *miekg.Msg { return service.recursorResponse(q) })
		rapid.Check(w.T, func(rt *rapid.T) {
			service = genLargeService(rt)
			catalog.instances = service.catalog()
			consumer{service, rt, w}.check()
		})
	})
}
