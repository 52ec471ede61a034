package agent_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/gossip"
)

// A wanAgent is one agent of a WAN federation, with its machine.
type wanAgent struct {
	machine
	agent *agent.Agent
}

// startWANAgent starts the only server of datacenter "dc<i>" on machine i, unless change overrides that.
func (w world) startWANAgent(i int, change ...func(*config.Config)) wanAgent {
	m := w.machine(i)
	return wanAgent{m, m.start(func(c *config.Config) {
		c.Datacenter = fmt.Sprint("dc", i)
		for _, f := range change {
			f(c)
		}
	})}
}

func (a wanAgent) stop() {
	a.labMachine.Enter()
	if err := a.agent.Close(); err != nil {
		a.Errorf("Close: %v", err)
	}
}

func (a wanAgent) expect(method, path, body string, status int, substr string) {
	a.Helper()
	a.labMachine.Enter()
	code, got, err := a.request(a.agent, method, path, body)
	if err != nil || code != status || !strings.Contains(got, substr) {
		a.Errorf("%s %s = %d %q, %v; want %d with %q", method, path, code, got, err, status, substr)
	}
}

// inFederation runs f with three agents: client is a client agent of dc1 that translates addresses, server1 is the
// server of dc1, and server2 is the server of dc2.
func inFederation(t *testing.T, f func(client, server1, server2 wanAgent)) {
	inWorld(t, func(w world) {
		server1 := w.startWANAgent(1)
		defer server1.stop()
		server2 := w.startWANAgent(2, func(c *config.Config) { c.WAN.Join.Retry = []string{"10.0.0.1"} })
		defer server2.stop()
		client := w.startWANAgent(3, func(c *config.Config) {
			c.Datacenter, c.Server, c.BootstrapExpect = "dc1", false, 0
			c.Join.Retry, c.WAN.Translate = []string{"10.0.0.1"}, true
		})
		defer client.stop()
		time.Sleep(15 * time.Second)
		f(client, server1, server2)
	})
}

func TestRetryMaxWANCountsRetries(t *testing.T) {
	inWorld(t, func(w world) {
		server1 := w.startWANAgent(1, func(c *config.Config) {
			c.WAN.Join.Retry = []string{"10.0.0.2"}
			c.WAN.Join.Max = 1
			c.WAN.Join.Interval = time.Minute
		})
		defer server1.stop()
		time.Sleep(45 * time.Second) // the first attempt has failed
		server2 := w.startWANAgent(2)
		defer server2.stop()
		time.Sleep(time.Minute)
		server1.expect("GET", "/v1/catalog/datacenters", "", http.StatusOK, `["dc1","dc2"]`)
	})
}

func TestRequestsToAnotherDatacenter(t *testing.T) {
	inFederation(t, func(client, server1, server2 wanAgent) {
		const ok, failed = http.StatusOK, http.StatusInternalServerError
		client.expect("GET", "/v1/catalog/datacenters?dc=dc2", "", ok, `["dc1","dc2"]`)
		client.expect("PUT", "/v1/kv/where?dc=dc2", "two", ok, "true")
		for _, mode := range []string{"", "&stale", "&consistent", "&index=999&wait=1m"} {
			client.expect("GET", "/v1/kv/where?raw&datacenter=dc2"+mode, "", ok, "two")
		}
		server1.expect("GET", "/v1/kv/where", "", http.StatusNotFound, "")
		client.expect("GET", "/v1/kv/where?dc=dc9", "", failed, "No path to datacenter")
		client.expect("GET", "/v1/status/leader?dc=dc2", "", ok, "10.0.0.2:8300")
		client.expect("GET", "/v1/operator/raft/configuration?dc=dc2", "", ok, `"Node":"m2"`)
		client.expect("GET", "/v1/operator/usage?global", "", ok, `"dc2":{`)
		client.expect("GET", "/v1/coordinate/datacenters", "", ok, `"dc2","AreaID":"wan","Coordinates":[{"Node":"m2"`)
		client.expect("GET", "/v1/query/none/execute?dc=dc2", "", http.StatusNotFound, "Query not found")
		server1.expect("PUT", "/v1/session/create?dc=dc2", "", failed, "Missing node registration")
		client.expect("PUT", "/v1/session/create?dc=dc2", `{"Node":"m2"}`, ok, `"ID"`)
		client.expect("PUT", "/v1/agent/join/10.0.0.2?wan=1", "", failed, "Must be a server")
		client.expect("PUT", "/v1/event/fire/hello?dc=dc2", "hi", ok, `"Name":"hello"`)
		time.Sleep(time.Second)
		server2.expect("GET", "/v1/event/list", "", ok, `"Payload":"aGk="`)
		server1.expect("GET", "/v1/event/list", "", ok, "[]")
	})
}

func TestNamesAndAddressesOfAnotherDatacenter(t *testing.T) {
	inFederation(t, func(client, server1, _ wanAgent) {
		client.expect("PUT", "/v1/catalog/register?dc=dc2", `{"Node":"n","Address":"10.2.0.1",
			"TaggedAddresses":{"lan_ipv4":"10.2.0.1","wan":"192.0.2.1","wan_ipv6":"2001:db8::1"},
			"Service":{"Service":"db","Port":1,"TaggedAddresses":{"wan":{"Port":2}}}}`, http.StatusOK, "true")
		client.expect("POST", "/v1/query", `{"Name":"q","Service":{"Service":"db","Failover":{"NearestN":1}}}`,
			http.StatusOK, "ID")
		for _, path := range []string{
			"catalog/nodes?dc=dc2", "catalog/node/n?dc=dc2", "catalog/service/db?dc=dc2",
			"health/service/db?dc=dc2", "health/service/db?dc=dc2&cached", "query/q/execute",
		} {
			client.expect("GET", "/v1/"+path, "", http.StatusOK, `"Address":"192.0.2.1"`)
			server1.expect("GET", "/v1/"+path, "", http.StatusOK, `"Address":"10.2.0.1"`)
		}
		for _, c := range []struct {
			via   wanAgent
			name  string
			qtype uint16
			want  string
		}{
			{server1, "db.service.dc2", dns.TypeA, "10.2.0.1"},
			{client, "db.service.DC2.dc", dns.TypeA, "192.0.2.1"},
			{client, "n.node.dc2", dns.TypeAAAA, "2001:db8::1"},
			{client, "q.query", dns.TypeSRV, "1 1 2 20010db8000000000000000000000001.addr.dc2.consul."}, // prefers IPv6
			{client, "service.dc2", dns.TypeA, "NOERROR"},
			{client, "dc2", dns.TypeA, "NOERROR"},
			{client, "dc9", dns.TypeA, "NXDOMAIN"},
			{client, "db.service.dc9", dns.TypeA, "NXDOMAIN"},
			{client, "db.service", dns.TypeA, "NXDOMAIN"},
		} {
			c.via.labMachine.Enter()
			m, err := dns.Exchange(new(dns.Msg).SetQuestion(c.name+".consul.", c.qtype), "127.0.0.1:8600")
			if err != nil || !strings.Contains(m.String(), c.want) {
				client.Errorf("DNS query %s %s = %v, %v; want %s", dns.TypeToString[c.qtype], c.name, m, err, c.want)
			}
		}
	})
}

func TestDatacenterIsRemoved(t *testing.T) {
	for name, remove := range map[string]func(server1, server2 wanAgent){
		"leave": func(_, server2 wanAgent) { server2.expect("PUT", "/v1/agent/leave", "", http.StatusOK, "") },
		"force-leave": func(server1, server2 wanAgent) {
			server2.stop()
			time.Sleep(2 * time.Minute)
			server1.expect("GET", "/v1/kv/a?dc=dc2", "", http.StatusInternalServerError, "no server currently reachable")
			server1.expect("PUT", "/v1/agent/force-leave/dc2?wan=1", "", http.StatusOK, "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inFederation(t, func(client, server1, server2 wanAgent) {
				remove(server1, server2)
				client.expect("GET", "/v1/catalog/datacenters", "", http.StatusOK, `["dc1"]`)
				client.expect("GET", "/v1/kv/a?dc=dc2", "", http.StatusInternalServerError, "No path to datacenter")
			})
		})
	}
}

func TestWANJoinErrorsAndWarningsNameTheCause(t *testing.T) {
	inWorld(t, func(w world) {
		server1 := w.startWANAgent(1)
		defer server1.stop()
		unreachable := w.startWANAgent(2, func(c *config.Config) { c.Tagged.WAN = "10.0.0.99" })
		defer unreachable.stop()
		unreachable.expect("PUT", "/v1/agent/join/10.0.0.1:8301?wan=1", "", http.StatusInternalServerError, "a LAN pool")
		unreachable.expect("PUT", "/v1/agent/join/10.0.0.1:8302", "", http.StatusInternalServerError, "with -wan")
		unreachable.expect("PUT", "/v1/agent/join/10.0.0.1?wan=1", "", http.StatusOK, "advertises 10.0.0.99:8300")
		server1.expect("PUT", "/v1/agent/join/10.0.0.2?wan=1", "", http.StatusOK, "check advertise_addr_wan")
	})
}

func TestServerStartsWithoutWANPool(t *testing.T) {
	for name, change := range map[string]func(*config.Config){
		"port in use":   func(*config.Config) {},
		"port disabled": func(c *config.Config) { c.WAN.Port = -1 },
		"bad address":   func(c *config.Config) { c.WAN.Port, c.WAN.Bind = 9302, "nowhere" },
		"bad networks":  func(c *config.Config) { c.WAN.Port, c.WAN.Gossip.Allowed = 9302, []string{"all"} },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				first := w.startWANAgent(1)
				defer first.stop()
				second := w.startWANAgent(1, change, func(c *config.Config) {
					c.DataDir = "/second"
					c.Ports = config.Ports{HTTP: 9500, DNS: 9600, Server: 9300, SerfLAN: 9301}
				})
				defer second.stop()
				second.expect("PUT", "/v1/kv/a", "1", http.StatusOK, "true")
				second.expect("PUT", "/v1/agent/join/10.0.0.1?wan=1", "", http.StatusInternalServerError, "disabled")
			})
		})
	}
}

// Gossip alone tries a failed member only twice a minute.
func TestServerRejoinsWANPoolOnceProbesReachIt(t *testing.T) {
	inFederation(t, func(_, server1, server2 wanAgent) {
		wantStatus := func(when string, want int) {
			if got := server1.memberStatus("/v1/agent/members?wan=1", "m2.dc2"); got != want {
				server1.Errorf("GET /v1/agent/members?wan=1 lists m2.dc2 with status %d %s, want %d", got, when, want)
			}
		}
		for range 4 {
			server2.labMachine.Cut()
			time.Sleep(3 * time.Minute)
			wantStatus("during a partition", gossip.StatusFailed)
			server2.labMachine.Heal()
			time.Sleep(8 * time.Second)
			wantStatus("8s after a partition", gossip.StatusAlive)
		}
	})
}
