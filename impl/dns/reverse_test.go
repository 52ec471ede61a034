package dns_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
	"tribune/impl/dns"
)

func TestReverseLookupAmongManyServices(t *testing.T) {
	catalog := &fakeCatalog{}
	add := func(name, address string) {
		s := api.NodeService{Service: name, Address: address}
		catalog.instances = append(catalog.instances, instance(api.Node{}, s, api.HealthPassing))
	}
	for i := range 100 {
		add(fmt.Sprint("v4-", i), fmt.Sprint("10.1.0.", i))
		add(fmt.Sprint("v6-", i), fmt.Sprintf("FD00:0::%04X", i<<8))
	}
	add("mapped", "::ffff:10.2.0.1")
	inWorld(t, catalog, nil, func(w *world) {
		for ip, want := range map[string]string{
			"10.1.0.99": "v4-99", "fd00::a00": "v6-10", "fd00::": "v6-0", "10.2.0.1": "mapped",
		} {
			catalog.reads = nil
			name, _ := miekg.ReverseAddr(ip)
			got := text(w.lookup(name, miekg.TypePTR).Answer)
			if !strings.Contains(got, " "+want+".service.") || len(catalog.reads) > 4 {
				t.Errorf("PTR of %s = %q after %d reads, want %s after at most 4", ip, got, len(catalog.reads), want)
			}
		}
	})
}

func TestReverseLookupUsesRecursorIfCatalogHangs(t *testing.T) {
	const record = "9.0.0.10.in-addr.arpa. 60 PTR printer.example.com."
	for isolated, limit := range map[bool]time.Duration{true: 100 * time.Millisecond, false: 1100 * time.Millisecond} {
		set := func(c *dns.Config) {
			recursors("10.0.5.1")(c)
			c.Isolated = func() bool { return isolated }
		}
		inWorld(t, &fakeCatalog{hang: true}, set, func(w *world) {
			w.recursor("10.0.5.1", respondWith(0, record))
			start := time.Now()
			got := text(w.lookup("9.0.0.10.in-addr.arpa", miekg.TypePTR).Answer)
			if took := time.Since(start); got != record || took > limit {
				t.Errorf("isolated %t: PTR = %q after %v, want %q within %v", isolated, got, took, record, limit)
			}
		})
	}
}
