// Package agent_test measures the speed of the agent: servers in this process that communicate over
// loopback and write to a real disk. It is separate from package bench, which uses the
// deterministic runtime. ../README.md says how to run and compare them.
package agent_test

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/internal/quantile"
)

// cluster is a cluster of servers in this process.
type cluster struct {
	*testing.B
	leader, follower *member // the same in a cluster of one server
}

// member is a server and the API clients that use it.
type member struct {
	*agent.Agent
	*api.Client
	http http.Client
	dns  string // address of the DNS server
}

// startCluster starts a cluster of servers, and waits until each accepts writes.
func startCluster(b *testing.B, servers int, configure ...func(*config.Config)) cluster {
	b.Helper()
	var members []*member
	var seeds []string
	for i := range servers {
		m := startServer(b, i, servers, seeds, configure)
		members = append(members, m)
		seeds = []string{fmt.Sprintf("127.0.0.1:%d", members[0].Config().Ports.SerfLAN)}
	}
	c := cluster{B: b}
	for _, m := range members {
		await(b, func() error { return m.put("ready", nil) })
		if m.Server().Raft().IsLeader() {
			c.leader = m
		} else {
			c.follower = m
		}
	}
	if servers == 1 {
		c.follower = c.leader
	}
	if c.leader == nil || c.follower == nil {
		b.Fatal("found no leader or no follower after startup, want both; leadership probably changed")
	}
	return c
}

// startServer starts a server that joins the seed addresses.
func startServer(b *testing.B, i, servers int, seeds []string, configure []func(*config.Config)) *member {
	b.Helper()
	c := config.Default()
	c.NodeName, c.DataDir = fmt.Sprintf("server-%d", i), b.TempDir()
	c.Server = true
	c.UI.Enabled = true
	c.BootstrapExpect = servers
	c.Join.Retry = seeds
	c.Raft.Multiplier = 1
	c.BindAddr, c.AdvertiseAddr = "127.0.0.1", "127.0.0.1"
	c.Ports = config.Ports{HTTP: 0, DNS: freePort(b), Server: freePort(b), SerfLAN: freePort(b)}
	for _, f := range configure {
		f(c)
	}
	a, err := agent.New(b.Context(), c, slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := a.Close(); err != nil {
			b.Error(err)
		}
	})
	m := &member{Agent: a, dns: fmt.Sprintf("127.0.0.1:%d", c.Ports.DNS)}
	m.Client, m.http = connect(b, a, "127.0.0.1")
	return m
}

// connect returns clients of an agent that use the given local address, since an agent limits the
// connections from each address.
func connect(b *testing.B, a *agent.Agent, localIP string) (*api.Client, http.Client) {
	b.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(localIP)}}
	transport := &http.Transport{DialContext: dialer.DialContext, MaxIdleConnsPerHost: 1 << 10}
	b.Cleanup(transport.CloseIdleConnections)
	client, err := api.NewClient(&api.Config{Address: a.HTTPAddr(), HttpClient: &http.Client{Transport: transport}})
	if err != nil {
		b.Fatal(err)
	}
	return client, http.Client{Transport: transport}
}

func freePort(b *testing.B) int {
	b.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close() // the agent opens the port again
	return l.Addr().(*net.TCPAddr).Port
}

// await retries an operation until it succeeds. It fails the benchmark after 30 seconds.
func await(b *testing.B, do func() error) {
	b.Helper()
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		err := do()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			b.Fatal(err)
		}
	}
}

func (m *member) put(key string, value []byte) error {
	_, err := m.KV().Put(&api.KVPair{Key: key, Value: value}, nil)
	return err
}

// get sends a request without Consul's client, and does not parse the response.
func (m *member) get(path string) error {
	resp, err := m.http.Get("http://" + m.HTTPAddr() + path)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s = %s, want 200", path, resp.Status)
	}
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}

// checkLeader fails a benchmark if c.leader is no longer the leader, as can happen on an overloaded machine.
// The results would then include the forwarding of requests.
func (c cluster) checkLeader(b *testing.B) {
	b.Helper()
	if !c.leader.Server().Raft().IsLeader() {
		b.Fatal("IsLeader() = false on the initial leader, want true for the whole benchmark")
	}
}

// measure repeats an operation sequentially, and reports the median and the 99th percentile of its
// duration.
func (c cluster) measure(b *testing.B, do func(i int) error) {
	b.Helper()
	b.ReportAllocs()
	var durations latencies
	for i := 0; b.Loop(); i++ {
		started := time.Now()
		if err := do(i); err != nil {
			b.Fatal(err)
		}
		durations = append(durations, time.Since(started))
	}
	durations.report(b)
	c.checkLeader(b)
}

// latencies are the durations of operations.
type latencies []time.Duration

func (l latencies) report(b *testing.B) {
	slices.Sort(l)
	b.ReportMetric(float64(quantile.Median(l).Nanoseconds()), "p50-ns")
	b.ReportMetric(float64(quantile.Of(0.99, l).Nanoseconds()), "p99-ns")
}

// instance returns the registration of a service instance with a passing check, on node number i.
func instance(service string, i int) *api.CatalogRegistration {
	return &api.CatalogRegistration{
		Node: fmt.Sprintf("node-%d", i), Address: fmt.Sprintf("10.0.%d.%d", i/250, i%250+1),
		Service: &api.AgentService{
			Service: service, Port: 8080, Tags: []string{"v1", "primary"}, Meta: map[string]string{"version": "1.2.3"},
		},
		Check: &api.AgentCheck{
			CheckID: service + ":http", Name: "HTTP", Status: api.HealthPassing, Output: "HTTP GET: 200 OK", ServiceID: service,
		},
	}
}

// register registers instances of a service, each on its own node.
func (c cluster) register(service string, instances int) {
	c.Helper()
	for i := range instances {
		if _, err := c.leader.Catalog().Register(instance(service, i), nil); err != nil {
			c.Fatal(err)
		}
	}
}
