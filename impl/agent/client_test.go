package agent_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/config"
)

// joinServers configures an agent that joins the machines 1 to n: as one of n servers, or as a client agent.
func joinServers(n int, server bool) func(*config.Config) {
	return func(c *config.Config) {
		c.Server, c.BootstrapExpect = server, 0
		if server {
			c.BootstrapExpect = n
		}
		for i := range n {
			c.Join.Retry = append(c.Join.Retry, fmt.Sprintf("10.0.0.%d", i+1))
		}
		c.Join.Interval = time.Second
	}
}

// startServers starts a cluster of n servers; the caller must close the agents.
func (w world) startServers(n int) (machines []machine, agents []*agent.Agent) {
	w.Helper()
	for i := range n {
		m := w.machine(i + 1)
		machines = append(machines, m)
		agents = append(agents, m.start(joinServers(n, true)))
	}
	return machines, agents
}

// eventually waits until f returns no error, and fails the test after the timeout.
func (w world) eventually(timeout time.Duration, f func() error) {
	w.Helper()
	for start := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		err := f()
		if err == nil {
			return
		}
		if time.Since(start) > timeout {
			w.Fatalf("the condition did not hold within %v: %v", timeout, err)
		}
	}
}

// health returns "NODE=STATUS" for each instance of a service, separated by spaces.
func health(c *capi.Client, service string) (string, error) {
	found, _, err := c.Health().Service(service, "", false, nil)
	var list []string
	for _, e := range found {
		list = append(list, e.Node.Node+"="+e.Checks.AggregatedStatus())
	}
	return strings.Join(list, " "), err
}

func (w world) awaitHealth(timeout time.Duration, c *capi.Client, service, want string) {
	w.Helper()
	w.eventually(timeout, func() error {
		got, err := health(c, service)
		if err == nil && got != want {
			err = fmt.Errorf("health of %s = %q, want %q", service, got, want)
		}
		return err
	})
}

func TestClientAgentServesRequests(t *testing.T) {
	inWorld(t, func(w world) {
		_, servers := w.startServers(1)
		m := w.machine(9)
		a := m.start(joinServers(1, false))
		m.waitReady(a)
		c := m.client(a)
		if self, err := c.Agent().Self(); err != nil || self["Config"]["Server"] != false ||
			self["Stats"]["consul"].(map[string]any)["known_servers"] != "1" {
			w.Errorf("Self() = %v, %v; want a client agent with one known server", self, err)
		}
		if _, err := c.KV().Put(&capi.KVPair{Key: "k", Value: []byte("v")}, nil); err != nil {
			w.Error(err)
		}
		if p, _, err := c.KV().Get("k", &capi.QueryOptions{AllowStale: true}); err != nil || string(p.Value) != "v" {
			w.Errorf("stale Get(k) = %+v, %v; want the value v", p, err)
		}
		if keys, _, err := c.KV().Keys("", "", nil); err != nil || strings.Join(keys, " ") != "k ready" {
			w.Errorf("Keys() = %v, %v; want [k ready]", keys, err)
		}
		if leader, err := c.Status().Leader(); err != nil || leader != "10.0.0.1:8300" {
			w.Errorf("Leader() = %s, %v; want 10.0.0.1:8300", leader, err)
		}
		if peers, err := c.Status().Peers(); err != nil || len(peers) != 1 {
			w.Errorf("Peers() = %s, %v; want one peer", peers, err)
		}
		w.eventually(10*time.Second, func() error {
			_, _, err := c.Session().Create(&capi.SessionEntry{}, nil) // fails until the leader has registered this node
			return err
		})
		ok, response, _, err := c.Txn().Txn(capi.TxnOps{{KV: &capi.KVTxnOp{Verb: capi.KVSet, Key: "t",
			Value: []byte("1")}}}, nil)
		if !ok || err != nil || len(response.Results) != 1 {
			w.Errorf("Txn() = %t, %+v, %v; want success with one result", ok, response, err)
		}
		time.Sleep(5 * time.Second) // until both agents are in the catalog and it stops changing
		nodes, meta, err := c.Catalog().Nodes(nil)
		if err != nil || len(nodes) != 2 || nodes[1].Node != "m9" || nodes[1].Meta["consul-version"] != api.ConsulVersion {
			w.Errorf("Nodes() = %+v, %v; want two, the second m9 with consul-version", nodes, err)
		}
		start := time.Now()
		if _, _, err := c.Catalog().Nodes(&capi.QueryOptions{WaitIndex: meta.LastIndex,
			WaitTime: 20 * time.Second}); err != nil || time.Since(start) < 20*time.Second {
			w.Errorf("blocking Nodes() returned %v after %v, want nil after at least 20s", err, time.Since(start))
		}
		if members, err := c.Agent().Members(false); err != nil || len(members) != 2 || members[1].Tags["role"] != "node" {
			w.Errorf("Members() = %+v, %v; want two, the second with the role node", members, err)
		}
		if err := a.Leave(w.Context()); err != nil {
			w.Error(err)
		}
		w.close(a)
		w.eventually(10*time.Second, func() error {
			nodes, _, err := w.machine(1).client(servers[0]).Catalog().Nodes(nil)
			if err == nil && len(nodes) != 1 {
				err = fmt.Errorf("len(Catalog().Nodes()) = %d, want 1", len(nodes))
			}
			return err
		})
		w.close(servers[0])
	})
}

func TestLeaveRemovesNodeFromCatalog(t *testing.T) {
	inWorld(t, func(w world) {
		_, servers := w.startServers(1)
		m := w.machine(9)
		a := m.start(joinServers(1, false))
		m.waitReady(a)
		if err := a.Local().AddService(api.ServiceDefinition{Name: "web",
			Checks: []api.CheckDefinition{{CheckID: "alive", TTL: time.Hour}}}, false); err != nil {
			w.Fatal(err)
		}
		c := w.machine(1).client(servers[0])
		checkNodeCount := func(want int) error {
			nodes, _, err := c.Catalog().Nodes(nil)
			if err == nil && len(nodes) != want {
				err = fmt.Errorf("len(Catalog().Nodes()) = %d, want %d", len(nodes), want)
			}
			return err
		}
		w.eventually(10*time.Second, func() error { return checkNodeCount(2) })
		leaveErr := make(chan error)
		go func() { leaveErr <- a.Leave(w.Context()) }()
		w.eventually(10*time.Second, func() error { return checkNodeCount(1) })
		a.Local().UpdateCheck("alive", api.HealthPassing, "")
		time.Sleep(time.Second)
		if err := checkNodeCount(1); err != nil {
			w.Error(err)
		}
		if err := <-leaveErr; err != nil {
			w.Error(err)
		}
		w.close(a)
		w.close(servers[0])
	})
}

func TestClientAgentSurvivesServerFailure(t *testing.T) {
	inWorld(t, func(w world) {
		machines, servers := w.startServers(3)
		m := w.machine(9)
		a := m.start(joinServers(3, false))
		m.waitReady(a)
		for i := range servers {
			machines[i].labMachine.Cut() // partitions it from all other machines
			start := time.Now()
			w.eventually(time.Minute, func() error {
				_, _, err := m.client(a).KV().Get("ready", nil)
				return err
			})
			if took := time.Since(start); took > 10*time.Second {
				w.Errorf("with server %d cut off, KV().Get() first succeeded after %v, want at most 10s", i+1, took)
			}
			machines[i].labMachine.Heal()
			w.eventually(time.Minute, func() error {
				if members := servers[(i+1)%3].Members(); members[i].Status != 1 {
					return fmt.Errorf("Members()[%d] = %+v, want status alive", i, members[i])
				}
				return nil
			})
		}
		w.close(a)
		for _, s := range servers {
			w.close(s)
		}
	})
}

func TestClientAgentWithoutServers(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(9)
		a := m.start(func(c *config.Config) { c.Server, c.BootstrapExpect = false, 0 })
		start := time.Now()
		status, response, err := m.request(a, "GET", "/v1/kv/x", "")
		if status != http.StatusInternalServerError || response != "No known Consul servers" || err != nil {
			w.Errorf("GET /v1/kv/x = %d %q, %v; want 500 No known Consul servers", status, response, err)
		}
		if took := time.Since(start); took < 6*time.Second || took > 8*time.Second {
			w.Errorf("GET /v1/kv/x took %v, want 6s to 8s", took)
		}
		w.close(a)
	})
}

// serveStatus starts a web server on port 7000 of the machine. It responds with *status.
func (m machine) serveStatus(status *int) *http.Server {
	m.Helper()
	l, err := m.Network().Listen(m.Context(), "tcp", ":7000")
	if err != nil {
		m.Fatal(err)
	}
	s := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(*status) })}
	go func() { _ = s.Serve(l) }()
	return s
}

func (w world) must(err error) {
	w.Helper()
	if err != nil {
		w.Error(err)
	}
}

// withService runs f with a server, and a client agent that has the service web with a TTL check and an
// HTTP check. local talks to the client agent, remote to the server; the HTTP check receives *status.
func (w world) withService(f func(m machine, local *capi.Agent, remote *capi.Client, status *int)) {
	_, servers := w.startServers(1)
	m := w.machine(9)
	a := m.start(joinServers(1, false))
	m.waitReady(a)
	status := http.StatusOK
	target := m.serveStatus(&status)
	local := m.client(a).Agent()
	w.must(local.ServiceRegister(&capi.AgentServiceRegistration{
		ID: "web1", Name: "web", Tags: []string{"v1"}, Port: 7000, Meta: map[string]string{"a": "b"},
		Weights:         &capi.AgentWeights{Passing: 3, Warning: 1},
		TaggedAddresses: map[string]capi.ServiceAddress{"lan": {Address: "10.0.0.9", Port: 7000}},
		Checks: capi.AgentServiceChecks{
			{CheckID: "up", HTTP: "http://10.0.0.9:7000/", Interval: "5s", Timeout: "1s"},
			{CheckID: "alive", TTL: "30s", Status: "passing"},
		},
	}))
	remote := w.machine(1).client(servers[0])
	w.awaitHealth(10*time.Second, remote, "web", "m9=passing")
	f(m, local, remote, &status)
	w.must(target.Close())
	w.close(a)
	w.close(servers[0])
}

func TestCheckResultsReachCatalog(t *testing.T) {
	inWorld(t, func(w world) {
		w.withService(func(_ machine, local *capi.Agent, remote *capi.Client, status *int) {
			*status = http.StatusTooManyRequests
			w.awaitHealth(10*time.Second, remote, "web", "m9=warning")
			*status = http.StatusInternalServerError
			w.awaitHealth(10*time.Second, remote, "web", "m9=critical")
			*status = http.StatusOK
			w.awaitHealth(10*time.Second, remote, "web", "m9=passing")
			time.Sleep(30 * time.Second)
			w.awaitHealth(time.Second, remote, "web", "m9=critical") // its TTL has expired
			w.must(local.UpdateTTL("alive", "well", "pass"))
			w.awaitHealth(time.Second, remote, "web", "m9=passing")
			w.must(local.EnableServiceMaintenance("web1", "why"))
			w.awaitHealth(time.Second, remote, "web", "m9=maintenance")
			w.must(local.DisableServiceMaintenance("web1"))
			w.must(local.EnableNodeMaintenance("why"))
			w.awaitHealth(time.Second, remote, "web", "m9=maintenance")
			w.must(local.DisableNodeMaintenance())
			w.awaitHealth(time.Second, remote, "web", "m9=passing")
			w.must(local.ServiceDeregister("web1"))
			w.awaitHealth(time.Second, remote, "web", "")
		})
	})
}

func TestRegistrationReturnsAfterCatalogUpdate(t *testing.T) {
	inWorld(t, func(w world) {
		_, servers := w.startServers(1)
		defer w.close(servers[0])
		m := w.machine(2)
		a := m.start(joinServers(1, false))
		defer w.close(a)
		m.waitReady(a)
		for _, c := range []struct {
			path, body string
			want       string
		}{
			{"service/register", `{"Name": "web", "Check": {"CheckID": "c", "TTL": "1h"}}`,
				`"CheckID":"c","Name":"Service 'web' check","Status":"critical"`},
			{"check/pass/c", "", `"CheckID":"c","Name":"Service 'web' check","Status":"passing"`},
			{"check/update/c", `{"Status": "warning"}`, `"CheckID":"c","Name":"Service 'web' check","Status":"warning"`},
			{"check/register", `{"Name": "n", "TTL": "1h", "Status": "passing"}`, `"CheckID":"n"`},
			{"service/maintenance/web?enable=true", "", `"CheckID":"_service_maintenance:web"`},
			{"check/deregister/c", "", `"CheckID":"n"`},
			{"service/deregister/web", "", `[]`},
		} {
			m.wantBody(a, "PUT", "/v1/agent/"+c.path, c.body, "")
			_, response, err := m.request(a, "GET", "/v1/health/service/web", "")
			if err != nil || !strings.Contains(response, c.want) ||
				strings.HasPrefix(c.path, "check/deregister") && strings.Contains(response, `"c"`) ||
				c.want == "[]" && strings.TrimSpace(response) != c.want {
				w.Errorf("GET /v1/health/service/web after %s = %s, %v; want %s and no deregistered check",
					c.path, response, err, c.want)
			}
			if c.path == "check/register" {
				if status, response, err := m.request(a, "PUT", "/v1/session/create", `{"NodeChecks": ["n"]}`); err != nil ||
					status != http.StatusOK {
					w.Errorf("PUT /v1/session/create with the check n = %d %s, %v; want 200", status, response, err)
				}
			}
		}
	})
}

func TestAgentServicesWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		w.withService(func(_ machine, local *capi.Agent, _ *capi.Client, _ *int) {
			s, _, err := local.Service("web1", nil)
			if err != nil || s.Service != "web" || s.Weights.Passing != 3 || s.ContentHash == "" ||
				s.TaggedAddresses["lan"].Port != 7000 {
				w.Errorf("Service() = %+v, %v; want the registered service with a content hash", s, err)
			}
			start := time.Now()
			unchanged, _, err := local.Service("web1", &capi.QueryOptions{WaitHash: s.ContentHash, WaitTime: 20 * time.Second})
			if err != nil || unchanged.ContentHash != s.ContentHash || time.Since(start) < 20*time.Second {
				w.Errorf("blocking Service() = %+v, %v after %v; want the same hash after at least 20s",
					unchanged, err, time.Since(start))
			}
			if s, err := local.ServicesWithFilter(`"v1" in Tags`); err != nil || len(s) != 1 {
				w.Errorf("ServicesWithFilter(v1) = %+v, %v; want one", s, err)
			}
			if s, err := local.ServicesWithFilter(`"v2" in Tags`); err != nil || len(s) != 0 {
				w.Errorf("ServicesWithFilter(v2) = %+v, %v; want none", s, err)
			}
			w.must(local.UpdateTTL("alive", "well", "pass"))
			if s, info, err := local.AgentHealthServiceByID("web1"); err != nil || s != "passing" || info.Service.ID != "web1" {
				w.Errorf("AgentHealthServiceByID(web1) = %s, %+v, %v; want passing", s, info, err)
			}
			if s, _, err := local.AgentHealthServiceByName("none"); err != nil || s != "critical" {
				w.Errorf("AgentHealthServiceByName(none) = %s, %v; want critical", s, err)
			}
			check := &capi.AgentCheckRegistration{ID: "tcp", Name: "tcp", ServiceID: "web1",
				AgentServiceCheck: capi.AgentServiceCheck{TCP: "10.0.0.9:7000", Interval: "2s"}}
			w.must(local.CheckRegister(check))
			if all, err := local.Checks(); err != nil || len(all) != 3 || all["tcp"].Type != "tcp" ||
				all["tcp"].ServiceName != "web" {
				w.Errorf("Checks() = %+v, %v; want three, with tcp on web", all, err)
			}
			w.must(local.CheckDeregister("tcp"))
			if all, err := local.Checks(); err != nil || len(all) != 2 {
				w.Errorf("Checks() = %+v, %v; want two", all, err)
			}
		})
	})
}

func TestInvalidRegistrationStatus(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		for _, c := range []struct {
			path, body string
			status     int
			text       string
		}{
			{"service/register", `{`, 400, "Request decode failed"},
			{"service/register", `[]`, 400, "Request decode failed"},
			{"service/register", `{}`, 400, "Missing service name"},
			{"service/register", `{"Name": 5}`, 400, "Request decode failed"},
			{"service/register", `{"Name": "a", "Port": "80"}`, 400, "Request decode failed"},
			{"service/register", `{"Name": "a", "Check": {"TTL": "soon"}}`, 400, `time: invalid duration "soon"`},
			{"service/register", `{"Name": "a", "Check": {"HTTP": "http://x"}}`, 400, "Interval must be > 0"},
			{"service/register", `{"Name": "a", "Check": {"Args": ["true"], "Interval": "1s"}}`, 400,
				"Scripts are disabled on this agent"},
			{"service/register", `{"Name": "a", "Kind": "connect-proxy"}`, 400,
				"Proxy.DestinationServiceName must be non-empty"},
			{"service/deregister/", ``, 404, `Unknown service ID ""`},
			{"service/deregister/none", ``, 404, `Unknown service ID "none"`},
			{"service/maintenance/none", ``, 400, "Missing value for enable"},
			{"service/maintenance/none?enable=perhaps", ``, 400, "Invalid value for enable"},
			{"service/maintenance/none?enable=true", ``, 404, `Unknown service ID "none"`},
			{"check/register", `{"TTL": "1m"}`, 400, "Missing check name"},
			{"check/register", `{"Name": "a", "TTL": "1m", "Status": "fine"}`, 400, "Bad check status"},
			{"check/register", `{"Name": "a", "TTL": "1m", "ServiceID": "none"}`, 404, `ServiceID "none" does not exist`},
			{"check/deregister/none", ``, 404, `Unknown check ID "none"`},
			{"check/pass/none", ``, 404, `Unknown check ID "none"`},
			{"check/update/none", `{"Status": "fine"}`, 400, "Invalid check status: 'fine'"},
			{"maintenance", ``, 400, "Missing value for enable"},
		} {
			status, got, err := m.request(a, "PUT", "/v1/agent/"+c.path, c.body)
			if status != c.status || !strings.Contains(got, c.text) || err != nil {
				w.Errorf("PUT %s %.80s = %d %q, %v; want %d %q", c.path, c.body, status, got, err, c.status, c.text)
			}
		}
		m.wantBody(a, "GET", "/v1/agent/services", "", "{}")
		m.wantBody(a, "GET", "/v1/agent/checks", "", "{}")
		w.close(a)
	})
}
