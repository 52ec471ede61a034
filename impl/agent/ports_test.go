package agent_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/agent"
)

// wantPorts checks the Port of a service in the catalog and in DNS, and that DNS finds its port "admin", which is 81.
func (m machine) wantPorts(a *agent.Agent, service string, want int) {
	m.Helper()
	m.eventually(time.Minute, func() error {
		found, _, err := m.client(a).Catalog().Service(service, "", nil)
		if err != nil || len(found) != 1 || found[0].ServicePort != want {
			return fmt.Errorf("Service(%s) = %+v, %v; want one instance with port %d", service, found, err, want)
		}
		for name, tagged := range found[0].ServiceTaggedAddresses {
			if tagged.Port != want {
				return fmt.Errorf("Service(%s) has the tagged address %s = %v, want port %d", service, name, tagged, want)
			}
		}
		return nil
	})
	for name, want := range map[string]int{service + ".service.consul.": want, service + ".service.admin.port.consul.": 81} {
		if got := m.resolve(a, name, dns.TypeSRV); len(got.Answer) != 1 || int(got.Answer[0].(*dns.SRV).Port) != want {
			m.Errorf("SRV %s = %v, want one record with port %d", name, got, want)
		}
	}
}

func TestDefaultPortOnEveryWayToRegister(t *testing.T) {
	const ports = `"Ports": [{"Name": "admin", "Port": 81}, {"Name": "http", "Port": 8080, "Default": true}]`
	file := func(port int) string {
		return fmt.Sprintf(`client_addr = "{{ GetPrivateIP }}"
			service {
				name = "file"
				address = "192.0.2.1"
				ports = [{ name = "admin", port = 81 }, { name = "http", port = %d, default = true }]
			}`, port)
	}
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", file(8080))
		a := m.startFrom("/etc/a.hcl")
		m.waitReady(a)
		m.wantPorts(a, "file", 8080)

		for _, c := range []struct{ service, path, body string }{
			{"agent", "/v1/agent/service/register", `{"Name": "agent", "Address": "192.0.2.1", %s}`},
			{"catalog", "/v1/catalog/register", `{"Node": "ext", "Address": "192.0.2.2", "Service": {"Service": "catalog", %s}}`},
			{"set", "/v1/txn", `[{"Service": {"Verb": "set", "Node": "ext", "Service": {"Service": "set", %s}}}]`},
			{"cas", "/v1/txn", `[{"Service": {"Verb": "cas", "Node": "ext", "Service": {"Service": "cas", %s}}}]`},
		} {
			body := fmt.Sprintf(c.body, ports)
			if status, response, err := m.request(a, http.MethodPut, c.path, body); status != http.StatusOK {
				w.Fatalf("PUT %s %s = %d %s, %v; want 200", c.path, body, status, response, err)
			}
			m.wantPorts(a, c.service, 8080)
		}

		m.writeEtcFile("/etc/a.hcl", file(8081))
		w.must(a.Reload())
		m.wantPorts(a, "file", 8081)

		w.close(a)
		a = m.startFrom("/etc/a.hcl") // the saved definition has only Ports, like those of earlier releases
		defer w.close(a)
		m.waitReady(a)
		if s, _, err := m.client(a).Agent().Service("agent", nil); err != nil || s.Port != 8080 {
			w.Errorf("Service(agent) after a restart = %+v, %v; want port 8080", s, err)
		}
	})
}
