package agent_test

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/miekg/dns"

	"tribune/impl/config"
	"tribune/impl/pki"
	"tribune/internal/quantile"
)

const (
	managementSecret  = "11111111-1111-4111-8111-111111111111"
	applicationSecret = "22222222-2222-4222-8222-222222222222"
	applicationRules  = `key_prefix "k" { policy = "write" } key_prefix "k/private/" { policy = "deny" }`
)

// BenchmarkProtection reports the loss of throughput from ACL tokens and HTTPS, in percent. It alternates
// between an unprotected cluster and a protected one, so that other load slows both alike.
func BenchmarkProtection(b *testing.B) {
	for _, tokens := range []int{1, 10_000} {
		b.Run(fmt.Sprint("tokens=", tokens), func(b *testing.B) {
			unprotected := startCluster(b, 3, longRaftTimeouts)
			unprotected.register("web", 100)
			unprotected.register("few", 10)
			protected, roots := startProtected(b, tokens)
			for _, scheme := range []string{"http", "https"} {
				baseline := operations(b, unprotected, "http", "", nil)
				for i, op := range operations(b, protected, scheme, applicationSecret, roots) {
					b.Run(scheme+"/"+op.name, func(b *testing.B) {
						b.ReportMetric(100*(1-medianRatio(b, baseline[i], op)), "%cost")
						unprotected.checkLeader(b)
						protected.checkLeader(b)
					})
				}
			}
		})
	}
}

// longRaftTimeouts makes leader changes under load unlikely.
func longRaftTimeouts(c *config.Config) { c.Raft.Multiplier = 5 }

// startProtected starts servers whose ACLs deny by default and that also serve HTTPS, and creates the
// given number of tokens. It returns the cluster and its root CA.
func startProtected(b *testing.B, tokens int) (cluster, *x509.CertPool) {
	must := func(err error) {
		if b.Helper(); err != nil {
			b.Fatal(err)
		}
	}
	ca, err := pki.NewCA(pki.CAOptions{}, time.Now(), 48*time.Hour)
	must(err)
	pair, err := pki.Issue(ca, pki.Server.Identity("dc1", "consul"), time.Now(), 24*time.Hour)
	must(err)
	file := filepath.Join(b.TempDir(), "server.pem")
	must(os.WriteFile(file, []byte(pair.Cert+pair.Key), 0o600))
	c := startCluster(b, 3, longRaftTimeouts, func(c *config.Config) {
		c.ACL.Enabled, c.ACL.DefaultPolicy = true, "deny"
		c.ACL.Tokens = config.ACLTokens{
			InitialManagement: managementSecret, Default: managementSecret, DNS: applicationSecret,
		}
		c.Ports.HTTPS = freePort(b)
		must(c.Merge(fmt.Appendf(nil, "tls { https { cert_file = %q key_file = %[1]q } }", file), false))
	})
	c.register("web", 100)
	c.register("few", 10)
	policy, _, err := c.leader.ACL().PolicyCreate(&api.ACLPolicy{Name: "application", Rules: applicationRules}, nil)
	must(err)
	operation{clients: 64, do: func(i int) error {
		token := &api.ACLToken{
			Policies:          []*api.ACLLink{{ID: policy.ID}},
			ServiceIdentities: []*api.ACLServiceIdentity{{ServiceName: fmt.Sprint("app-", i)}},
		}
		if i == 0 {
			token.SecretID = applicationSecret
		}
		_, _, err := c.leader.ACL().TokenCreate(token, nil)
		return err
	}}.repeat(b, tokens)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca.Cert))
	return c, roots
}

// operation is a request and the number of concurrent clients that send it.
type operation struct {
	name    string
	clients int
	do      func(i int) error
}

// repeat spreads n operations over the concurrent clients, and returns the elapsed time.
func (o operation) repeat(b *testing.B, n int) time.Duration {
	started := time.Now()
	var clients sync.WaitGroup
	for first := range o.clients {
		clients.Go(func() {
			for i := first; i < n && !b.Failed(); i += o.clients {
				if err := o.do(i); err != nil {
					b.Error(err)
				}
			}
		})
	}
	clients.Wait()
	return time.Since(started)
}

// medianRatio returns the median of x's time divided by y's, over short, alternating batches of both operations.
func medianRatio(b *testing.B, x, y operation) float64 {
	const batch = 4 // operations per client
	var ratios []float64
	for b.Loop() {
		n := batch * x.clients
		// Run in the order x, y, y, x, so that neither operation benefits from its position.
		xTime, yTime := x.repeat(b, n), y.repeat(b, n)
		yTime += y.repeat(b, n)
		xTime += x.repeat(b, n)
		ratios = append(ratios, float64(xTime)/float64(yTime))
	}
	b.ReportMetric(0, "ns/op") // the combined time of both is meaningless
	slices.Sort(ratios)
	return quantile.Median(ratios)
}

// operations returns requests like those of the other benchmarks. The HTTP requests use persistent
// connections, and send secret as the ACL token unless it is empty.
func operations(b *testing.B, c cluster, scheme, secret string, roots *x509.CertPool) []operation {
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxIdleConnsPerHost: 64}
	b.Cleanup(transport.CloseIdleConnections)
	// send returns a function that sends a request. A denied or filtered response is an error, since it is
	// cheaper than a complete one.
	send := func(m *member, method, path, body string) func(int) error {
		url := "http://" + m.HTTPAddr() + path
		if scheme == "https" {
			url = fmt.Sprintf("https://127.0.0.1:%d%s", m.Config().Ports.HTTPS, path)
		}
		return func(int) error {
			r, err := http.NewRequest(method, url, strings.NewReader(body))
			if err != nil {
				return err
			}
			if secret != "" {
				r.Header.Set("X-Consul-Token", secret)
			}
			resp, err := transport.RoundTrip(r)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			filtered := resp.Header.Get("X-Consul-Results-Filtered-By-Acls")
			if resp.StatusCode != http.StatusOK || filtered != "" {
				return fmt.Errorf("%s %s = %s, filtered by ACLs: %q; want 200, unfiltered", method, url, resp.Status, filtered)
			}
			_, err = io.Copy(io.Discard, resp.Body)
			return err
		}
	}
	var writes atomic.Int64 // each write has a new value, since the state machine skips one that changes nothing
	put := func(i int) error { return send(c.leader, "PUT", "/v1/kv/k", fmt.Sprint(writes.Add(1)))(i) }
	await(b, func() error { return put(0) })
	register := send(c.leader, "PUT", "/v1/agent/service/register", `{"Name":"app-0","Check":{"TTL":"1m"}}`)
	deregister := send(c.leader, "PUT", "/v1/agent/service/deregister/app-0", "")
	ops := []operation{
		{"get", 1, send(c.leader, "GET", "/v1/kv/k", "")},
		{"get-consistent", 1, send(c.leader, "GET", "/v1/kv/k?consistent", "")},
		{"get-follower", 1, send(c.follower, "GET", "/v1/kv/k", "")},
		{"health", 1, send(c.leader, "GET", "/v1/health/service/web", "")},
		{"health-follower", 1, send(c.follower, "GET", "/v1/health/service/web", "")},
		{"put", 1, put},
		{"put-64", 64, put},
		{"agent-service", 1, func(i int) error { return cmp.Or(register(i), deregister(i)) }},
	}
	if scheme == "http" {
		ops = append(ops, operation{"dns", 1, lookup(b, c.leader, "few.service.consul.")})
	}
	return ops
}

// lookup returns a function that sends m a DNS query for the A records of name.
func lookup(b *testing.B, m *member, name string) func(int) error {
	conn, err := dns.Dial("udp", m.dns)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { conn.Close() })
	client := dns.Client{UDPSize: dns.DefaultMsgSize}
	q := new(dns.Msg).SetQuestion(name, dns.TypeA).SetEdns0(dns.DefaultMsgSize, false)
	return func(int) error {
		resp, _, err := client.ExchangeWithConn(q, conn)
		if err == nil && len(resp.Answer) == 0 {
			err = fmt.Errorf("A query for %s returned 0 records, want at least 1", name)
		}
		return err
	}
}
