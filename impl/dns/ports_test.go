package dns_test

import (
	"slices"
	"strings"
	"testing"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
)

func catalogWithPorts() *fakeCatalog {
	web := func(n api.Node, tag string, ports ...api.ServicePort) api.CheckServiceNode {
		return instance(n, api.NodeService{Service: "web", Tags: []string{tag}, Port: 80, Ports: ports}, api.HealthPassing)
	}
	return &fakeCatalog{nodes: []api.Node{n1}, instances: []api.CheckServiceNode{
		web(n1, "blue", api.ServicePort{Name: "http", Port: 80, Default: true}, api.ServicePort{Name: "Metrics", Port: 9101}),
		web(n2, "green", api.ServicePort{Name: "metrics", Port: 9102}, api.ServicePort{Name: "huge", Port: 70000}),
		web(n5, "blue"),
	}}
}

func TestQueryNamesAPort(t *testing.T) {
	inWorld(t, catalogWithPorts(), nil, func(w *world) {
		for _, c := range []struct {
			name string
			want []uint16 // nil: the name does not exist
		}{
			{"web.service.metrics.port", []uint16{9101, 9102}},
			{"web.service.HTTP.Port", []uint16{80}},
			{"web.service.metrics.port.dc1", []uint16{9101, 9102}},
			{"web.service.metrics.port.dc1.dc", []uint16{9101, 9102}},
			{"web.service.dc1.dc.metrics.port", []uint16{9101, 9102}},
			{"blue.web.service.metrics.port", []uint16{9101}},
			{"_web._green.service.metrics.port", []uint16{9102}},
			{"_web._tcp.metrics.port", []uint16{9101, 9102}},
			{"web.service", []uint16{80, 80, 80}}, // the queries before have not changed the catalog
			{"web.service.admin.port", nil},
			{"web.service.huge.port", nil},
			{"web.service.port", nil},
			{"web.service.metrics.port.dc2", nil},
			{"web.service.http.port.metrics.port", nil},
			{"web.service.dc1.dc.dc1", nil},
			{"n1.node.metrics.port", nil},
		} {
			srv := w.lookup(c.name+".consul", miekg.TypeSRV)
			var got []uint16
			for _, rr := range srv.Answer {
				got = append(got, rr.(*miekg.SRV).Port)
			}
			slices.Sort(got)
			if !slices.Equal(got, c.want) || (srv.Rcode == miekg.RcodeNameError) != (c.want == nil) {
				t.Errorf("SRV %s = %v, want the ports %v, or NXDOMAIN if there are none", c.name, srv, c.want)
			}
			if a := w.lookup(c.name+".consul", miekg.TypeA); len(a.Answer) != len(c.want) || a.Rcode != srv.Rcode {
				t.Errorf("A %s = %v, want %d addresses and the rcode of SRV", c.name, a, len(c.want))
			}
		}
	})
}

// A resolver with QNAME minimisation asks for each parent of a name.
func TestParentsOfAPortsNameExist(t *testing.T) {
	inWorld(t, catalogWithPorts(), nil, func(w *world) {
		for _, scope := range []string{"http.port", "http.port.dc1", "http.port.dc1.dc", "dc1.dc.http.port"} {
			for name := "service." + scope + ".consul"; name != "consul"; _, name, _ = strings.Cut(name, ".") {
				if m := w.lookup(name, miekg.TypeA); m.Rcode != miekg.RcodeSuccess || len(m.Answer) > 0 {
					t.Errorf("A %s = %v, want NOERROR without an answer", name, m)
				}
			}
		}
		for _, name := range []string{"port.dc2.consul", "http.port.dc2.consul", "dc.dc1.consul"} {
			if m := w.lookup(name, miekg.TypeA); m.Rcode != miekg.RcodeNameError {
				t.Errorf("A %s = %v, want NXDOMAIN", name, m)
			}
		}
	})
}
