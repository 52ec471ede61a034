//go:build interop

package interop

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
)

// unboundConfig configures a resolver with strict options: 0x20 case randomization, QNAME
// minimisation (RFC 9156), and harden-below-nxdomain (RFC 8020; it affects only DNSSEC-validated
// responses). The last lines direct queries for .consul to the agent.
const unboundConfig = `server:
  interface: 127.0.0.1
  port: %d
  do-daemonize: no
  username: ""
  chroot: ""
  directory: ""
  pidfile: ""
  use-syslog: no
  logfile: ""
  module-config: "iterator"
  do-not-query-localhost: no
  use-caps-for-id: yes
  qname-minimisation: yes
  harden-below-nxdomain: yes
%s:
  name: "consul"
  %s: 127.0.0.1@%d
`

// startUnbound starts unbound, with a stub or forward zone for .consul that points to agentPort, and returns
// unbound's port.
func startUnbound(t *testing.T, program, zoneClause, addrOption string, agentPort int) int {
	t.Helper()
	file := filepath.Join(t.TempDir(), "unbound.conf")
	listenPort := freePorts(t, 1)[0]
	must(t, os.WriteFile(file, fmt.Appendf(nil, unboundConfig, listenPort, zoneClause, addrOption, agentPort), 0o600))
	p := start(t, program, "-d", "-c", file)
	eventually(t, "unbound starts", func() error {
		if !strings.Contains(p.output(), "start of service") {
			return errNotYet
		}
		return nil
	})
	return listenPort
}

// queryCount counts the queries of a type for a name that an agent has logged.
func (a *agent) queryCount(name, rrtype string) int {
	n := 0
	for line := range strings.Lines(strings.ToLower(a.output())) {
		if strings.Contains(line, "dns query answered") && strings.Contains(line, "name="+name+". type="+rrtype+" ") {
			n++
		}
	}
	return n
}

func TestUnboundNegativeCaching(t *testing.T) {
	requireProgram(t, "dig", "dnsutils")
	program := requireProgram(t, "unbound", "unbound")
	c := startCluster(t, "dns_config { soa { min_ttl = 1 } }", "dns_config { soa { min_ttl = 3600 } }")
	register(t, c, "web1", "10.1.0.1", "web", 80, "", "v1")
	stub := startUnbound(t, program, "stub-zone", "stub-addr", c.client.dns)
	forward := startUnbound(t, program, "forward-zone", "forward-addr", c.server.dns)
	for _, port := range []int{stub, forward} {
		// A cached negative response must not hide other record types of the name, or other names.
		for _, q := range []struct {
			args, status string
			answer       []string
		}{
			{"web.service.consul AAAA", "NOERROR", nil},
			{"none.service.consul A", "NXDOMAIN", nil},
			{"none.node.consul A", "NXDOMAIN", nil},
			{"web.service.consul A", "NOERROR", []string{"web.service.consul. 0 IN A 10.1.0.1"}},
			{"v1.web.service.consul A", "NOERROR", []string{"v1.web.service.consul. 0 IN A 10.1.0.1"}},
			{"web.service.dc1.consul A", "NOERROR", []string{"web.service.dc1.consul. 0 IN A 10.1.0.1"}},
			{"web1.node.dc1.consul A", "NOERROR", []string{"web1.node.dc1.consul. 0 IN A 10.1.0.1"}},
			{"_web._tcp.service.consul SRV", "NOERROR",
				[]string{"_web._tcp.service.consul. 0 IN SRV 1 1 80 web1.node.dc1.consul."}},
		} {
			if d := dig(t, port, strings.Fields(q.args)...); d.status != q.status || !slices.Equal(d.answer, q.answer) {
				t.Errorf("dig %s through unbound: want status %s and answer %q; got:\n%s", q.args, q.status, q.answer, d.raw)
			}
		}
	}
	before := c.client.queryCount("web.service.consul", "aaaa")
	for range 20 {
		dig(t, stub, "web.service.consul", "AAAA")
	}
	if after := c.client.queryCount("web.service.consul", "aaaa"); before == 0 || after != before {
		t.Errorf("AAAA queries at the agent = %d after 20 cached lookups, want %d as before, and more than 0", after, before)
	}

	register(t, c, "web2", "2001:db8::2", "web", 80, "")
	register(t, c, "none", "10.1.0.3", "none", 80, "")
	for _, query := range []string{"none.service.consul A", "web.service.consul AAAA"} {
		args := strings.Fields(query)
		eventually(t, query+" resolves after the negative TTL of 1s", func() error {
			if d := dig(t, forward, args...); len(d.answer) != 1 {
				return fmt.Errorf("unbound returned %s %q, want one record", d.status, d.answer)
			}
			return nil
		})
		if d := dig(t, c.client.dns, args...); len(d.answer) != 1 {
			t.Errorf("dig %s at the agent: want one record; got:\n%s", query, d.raw)
		}
		if d := dig(t, stub, args...); len(d.answer) != 0 {
			t.Errorf("dig %s through unbound: want the cached negative response; got:\n%s", query, d.raw)
		}
	}
	_, err := c.client.Catalog().Deregister(&api.CatalogDeregistration{Node: "web1"}, nil)
	must(t, err)
	if d := dig(t, stub, "web.service.consul", "A"); len(d.answer) != 0 {
		t.Errorf("dig web.service.consul A after deregistration: want no record (TTL 0 forbids caching); got:\n%s", d.raw)
	}
}
