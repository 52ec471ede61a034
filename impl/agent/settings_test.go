package agent_test

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/miekg/dns"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/internal/testenv"
)

func TestSeveralAddresses(t *testing.T) {
	inWorld(t, func(w world) { testSeveralAddresses(w.T) })
}

func testSeveralAddresses(t *testing.T) {
	c := config.Default()
	c.DataDir = "/var/tribune"
	c.Server = true
	c.Bootstrap = true
	c.BindAddr = "127.0.0.151"
	c.ClientAddr = "127.0.0.151 127.0.0.152"
	c.Addresses.DNS = "127.0.0.152 127.0.0.153"
	a, err := agent.New(t.Context(), c, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{"127.0.0.151", "127.0.0.152"} {
		client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		r, err := client.Get("http://" + address + ":8500/v1/agent/members")
		if err != nil {
			t.Error(err)
			continue
		}
		if r.StatusCode != http.StatusOK || r.Body.Close() != nil {
			t.Errorf("GET /v1/agent/members at %s: status = %s, want 200", address, r.Status)
		}
	}
	for _, address := range []string{"127.0.0.152", "127.0.0.153"} {
		for _, network := range []string{"udp", "tcp"} {
			client := dns.Client{Net: network, Timeout: 10 * time.Second} // long enough for the server to elect itself
			if _, _, err := client.Exchange(new(dns.Msg).SetQuestion("none.service.consul.", dns.TypeA),
				address+":8600"); err != nil {
				t.Error(err)
			}
		}
	}
	if err := a.Close(); err != nil {
		t.Error(err)
	}
}

func TestReloadWithWatchesButNoHTTPAddress(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", "client_addr = \"\"\n"+keyWatch)
		a := m.startFrom("/etc/a.hcl")
		if err := a.Reload(); err != nil || a.HTTPAddr() != "" {
			w.Errorf("Reload() = %v, HTTPAddr() = %q; want no error and no address", err, a.HTTPAddr())
		}
		w.close(a)
	})
}

func TestWithoutHTTPAPI(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		const noHTTP = "ports { http = -1 }\nclient_addr = \"0.0.0.0\"\n"
		m.writeEtcFile("/etc/a.hcl", noHTTP+"service { name = \"web\" }")
		a := m.startFrom("/etc/a.hcl")
		if conn, err := m.Network().Dial(m.Context(), "tcp", "10.0.0.1:8500"); a.HTTPAddr() != "" || err == nil {
			w.Errorf("HTTPAddr() = %q, Dial() = %v, %v; want no address and an error", a.HTTPAddr(), conn, err)
		}
		resolves := func(service string) func() error {
			return func() error {
				if got := m.resolve(a, service+".service.consul.", dns.TypeA); len(got.Answer) != 1 {
					return fmt.Errorf("lookup of %s = %v, want one address", service, got)
				}
				return nil
			}
		}
		w.eventually(time.Minute, resolves("web"))
		m.writeEtcFile("/etc/a.hcl", noHTTP+"service { name = \"db\" }")
		w.must(a.Reload())
		w.eventually(time.Minute, resolves("db"))
		m.writeEtcFile("/etc/a.hcl", keyWatch)
		if err := a.Reload(); err == nil ||
			!strings.HasSuffix(err.Error(), "the agent was started without it") {
			w.Errorf("Reload() with a watch = %v, want an error that the agent was started without the HTTP API", err)
		}
		w.must(resolves("db")())
		w.close(a)
		_ = m.wantStartError("watches require the HTTP API, but ports.http disables it", func(c *config.Config) {
			c.Ports.HTTP = -1
			c.Watches = []map[string]any{{"type": "key", "key": "k", "args": []any{"x"}}}
		})
		m.checkReleased()
	})
}

func TestAddressTemplate(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(3)
		a := m.start(func(c *config.Config) {
			c.BindAddr = "{{ GetPrivateIP }}"
			c.ClientAddr = "{{ GetPrivateIP }}"
		})
		if a.Advertise() != "10.0.0.3" || a.Config().ClientAddr != "10.0.0.3" {
			w.Errorf("advertised address, client address = %s, %s; want 10.0.0.3 for both",
				a.Advertise(), a.Config().ClientAddr)
		}
		w.close(a)
		_ = m.wantStartError(`bind_addr: this host has no address for the template "{{ GetPublicIP }}"`, func(c *config.Config) {
			c.BindAddr = "{{ GetPublicIP }}"
		})
		m.checkReleased()
	})
}

func TestEnablingScriptChecksNeedsRestart(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", "")
		a := m.startFrom("/etc/a.hcl")
		m.writeEtcFile("/etc/a.hcl",
			`enable_local_script_checks = true check { id = "disk" name = "disk" args = ["df"] interval = "1m" }`)
		err := a.Reload()
		if err == nil || !strings.Contains(err.Error(),
			`check "disk" is a script: enable_script_checks and enable_local_script_checks `+
				`take effect when the agent starts`) || strings.Contains(err.Error(), "to enable") {
			w.Errorf("Reload() with a script check = %v, want an error that the setting needs a restart", err)
		}
		w.close(a)
	})
}

func TestAutoReload(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", "auto_reload_config = true")
		a := m.startFrom("/etc/a.hcl")
		m.waitReady(a)
		c := m.client(a)
		has := func(id string) bool {
			services, err := c.Agent().Services()
			w.must(err)
			return services[id] != nil
		}
		lines, stop := make(chan string, 1000), make(chan struct{})
		logs, err := c.Agent().Monitor("error", stop, nil)
		w.must(err)
		go func() {
			for line := range logs {
				lines <- line
			}
		}()
		time.Sleep(time.Minute)
		m.writeEtcFile("/etc/a.hcl", "auto_reload_config = true\nservice { name = \"web\" }")
		time.Sleep(5 * time.Second)
		if !has("web") {
			w.Error("Services() lacks web 5s after it was added to the file, want it registered")
		}
		m.writeEtcFile("/etc/a.hcl", "auto_reload_config = true\nservice {")
		time.Sleep(time.Minute)
		if !has("web") {
			w.Error("web was deregistered after the file became invalid, want it kept")
		}
		m.writeEtcFile("/etc/a.hcl", "auto_reload_config = true\nservice { name = \"mail\" }")
		time.Sleep(5 * time.Second)
		if has("web") || !has("mail") {
			w.Errorf("after the file was fixed: web registered = %t, mail = %t; want only mail", has("web"), has("mail"))
		}
		close(stop)
		count := 0
		for range len(lines) {
			if line := <-lines; strings.Contains(line, "configuration reload failed") {
				count++
			}
		}
		if count != 1 {
			w.Errorf("the failed reload was logged %d times, want once", count)
		}
		w.close(a)
	})
}

func TestBlockingQueryWaitTimes(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start(func(c *config.Config) {
			c.Query.Default = 16 * time.Second
			c.Query.Max = 32 * time.Second
		})
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/agent/service/register", `{"Name": "web"}`, "")
		time.Sleep(time.Minute)
		service, _, err := m.client(a).Agent().Service("web", nil)
		w.must(err)
		for _, path := range []string{"/v1/kv/ready?index=1000000", "/v1/event/list?index=1",
			"/v1/agent/service/web?hash=" + service.ContentHash} {
			for wait, want := range map[string]time.Duration{"": 16 * time.Second, "&wait=1s": time.Second,
				"&wait=1h": 32 * time.Second} {
				start := time.Now()
				status, _, err := m.request(a, "GET", path+wait, "")
				if took := time.Since(start); err != nil || status != http.StatusOK || took < want ||
					took > want+want/16+time.Second/10 {
					w.Errorf("GET %s%s = %d after %v, %v; want 200 after %v", path, wait, status, took, err, want)
				}
			}
		}
		w.close(a)
	})
}

func TestRPCLimits(t *testing.T) {
	inWorld(t, func(w world) {
		_, servers := w.startServers(1)
		m := w.machine(9)
		a := m.start(joinServers(1, false), func(c *config.Config) { c.RPC.Rate, c.RPC.Burst = 1, 5 })
		m.waitReady(a)
		time.Sleep(time.Minute)
		var refused, served int
		for range 10 {
			switch status, response, err := m.request(a, "GET", "/v1/kv/ready", ""); {
			case err == nil && status == http.StatusOK:
				served++
			case err == nil && status == http.StatusTooManyRequests && response == "RPC rate limit exceeded":
				refused++
			default:
				w.Errorf("GET /v1/kv/ready = %d %s, %v; want 200, or 429 for the rate limit", status, response, err)
			}
		}
		if served == 0 || served > 6 || refused == 0 {
			w.Errorf("%d requests were served and %d refused, want 1 to 6 served and the rest refused", served, refused)
		}
		time.Sleep(3 * time.Second)
		if status, response, err := m.request(a, "GET", "/v1/kv/ready", ""); status != http.StatusOK {
			w.Errorf("GET /v1/kv/ready = %d %s, %v; want 200", status, response, err)
		}
		w.close(a)
		w.close(servers[0])
	})
}

func TestSessionTTLMin(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start(func(c *config.Config) { c.SessionTTLMin = time.Minute })
		m.waitReady(a)
		time.Sleep(10 * time.Second)
		c := m.client(a)
		if _, _, err := c.Session().Create(&capi.SessionEntry{TTL: "59s"}, nil); err == nil ||
			!strings.Contains(err.Error(), "must be between [1m0s=24h0m0s]") {
			w.Errorf("Create() with TTL 59s = %v, want an error with the range of TTLs", err)
		}
		_, _, err := c.Session().Create(&capi.SessionEntry{TTL: "1m"}, nil)
		w.must(err)
		if got := m.self(a).Config.SessionTTLMin; got != time.Minute {
			w.Errorf("Self().Config.SessionTTLMin = %v, want 1m", got)
		}
		w.close(a)
	})
}

func TestHealthOfUnknownService(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		for path, want := range map[string]string{
			"/v1/agent/health/service/id/none":               `{"AggregatedStatus":"critical","Service":null,"Checks":null}`,
			"/v1/agent/health/service/id/none?format=text":   "ServiceId none not found",
			"/v1/agent/health/service/name/none":             "[]",
			"/v1/agent/health/service/name/none?format=text": "ServiceName none Not Found",
		} {
			if status, response, err := m.request(a, "GET", path, ""); err != nil || status != http.StatusNotFound ||
				strings.TrimSpace(response) != want {
				w.Errorf("GET %s = %d %q, %v; want 404 %q", path, status, response, err, want)
			}
		}
		if status, info, err := m.client(a).Agent().AgentHealthServiceByID("none"); err != nil ||
			status != "critical" || info != nil {
			w.Errorf("AgentHealthServiceByID(none) = %s, %v, %v; want critical and no service", status, info, err)
		}
		w.close(a)
	})
}

// resolve sends a query to an agent's DNS server over TCP.
func (m machine) resolve(a *agent.Agent, name string, qtype uint16) *dns.Msg {
	m.Helper()
	conn, err := m.Network().Dial(m.Context(), "tcp", net.JoinHostPort(a.Config().ClientAddr, "8600"))
	if err != nil {
		m.Fatal(err)
	}
	d := dns.Conn{Conn: conn}
	w := m.world
	w.must(d.WriteMsg(new(dns.Msg).SetQuestion(name, qtype)))
	response, err := d.ReadMsg()
	w.must(err)
	w.must(d.Close())
	return response
}

// TestLongDNSWithoutLeader stops two of three servers: DNS then returns stale data or an error, but
// never an empty response for a name that exists.
func TestLongDNSWithoutLeader(t *testing.T) {
	testenv.Long(t)
	for _, c := range []struct {
		name string
		set  func(*config.Config)
		want int
	}{
		{"by default", func(*config.Config) {}, dns.RcodeSuccess},
		{"stale reads disallowed", func(c *config.Config) { c.DNS.AllowStale = false }, dns.RcodeServerFailure},
		{"too stale", func(c *config.Config) { c.DNS.MaxStale = time.Second }, dns.RcodeServerFailure},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w world) {
				var machines []machine
				var agents []*agent.Agent
				for i := 1; i <= 3; i++ {
					machines = append(machines, w.machine(i))
					agents = append(agents, machines[i-1].start(joinServers(3, true), c.set))
				}
				m, a := machines[0], agents[0]
				m.waitReady(a)
				w.must(m.client(a).Agent().ServiceRegister(&capi.AgentServiceRegistration{Name: "web", Port: 80}))
				w.awaitHealth(time.Minute, m.client(a), "web", "m1=passing")
				time.Sleep(time.Minute)
				questions := map[string]uint16{"web.service.consul.": dns.TypeA, "_web._tcp.service.consul.": dns.TypeSRV,
					"m1.node.consul.": dns.TypeA, "consul.": dns.TypeSOA}
				for name, qtype := range questions {
					if got := m.resolve(a, name, qtype); got.Rcode != dns.RcodeSuccess || len(got.Answer) == 0 {
						w.Errorf("query for %s with a leader = %v, want records", name, got)
					}
				}
				w.close(agents[1])
				w.close(agents[2])
				time.Sleep(time.Minute)
				if leader, err := m.client(a).Status().Leader(); err == nil && leader != "" {
					w.Errorf("Leader() = %s, want none", leader)
				}
				questions["consul."] = dns.TypeNS
				for name, qtype := range questions {
					got := m.resolve(a, name, qtype)
					if got.Rcode != c.want || (len(got.Answer) > 0) != (c.want == dns.RcodeSuccess) {
						w.Errorf("query for %s without a leader = %v, want %s (NOERROR with records, SERVFAIL without)",
							name, got, dns.RcodeToString[c.want])
					}
				}
				if got := m.resolve(a, "consul.", dns.TypeSOA); got.Rcode != c.want {
					w.Errorf("SOA query without a leader = %v, want %s", got, dns.RcodeToString[c.want])
				}
				if got := m.resolve(a, "none.service.consul.", dns.TypeA); c.want == dns.RcodeServerFailure && got.Rcode != c.want {
					w.Errorf("query for an unknown service without a leader = %v, want SERVFAIL", got)
				}
				w.close(a)
			})
		})
	}
}
