package agent_test

import (
	"fmt"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/miekg/dns"
)

// BenchmarkHealthService reads the 100 instances of a service: "client" is Consul's client, which
// parses the JSON, and "http" reads only bytes. A follower forwards the request to the leader by
// gRPC.
func BenchmarkHealthService(b *testing.B) {
	const path, instances = "/v1/health/service/web", 100
	c := startCluster(b, 3)
	c.register("web", instances)
	for _, mode := range []struct {
		name    string
		query   string
		passing bool
		options api.QueryOptions
		target  *member
	}{
		{"default", "", false, api.QueryOptions{}, c.leader},
		{"passing", "?passing", true, api.QueryOptions{}, c.leader},
		{"stale", "?stale", false, api.QueryOptions{AllowStale: true}, c.leader},
		{
			"filter",
			`?filter=Service.Meta.version+%3D%3D+"1.2.3"`,
			false,
			api.QueryOptions{Filter: `Service.Meta.version == "1.2.3"`},
			c.leader,
		},
		{"near", "?near=_agent", false, api.QueryOptions{Near: "_agent"}, c.leader},
		{"follower", "", false, api.QueryOptions{}, c.follower},
	} {
		b.Run(mode.name+"/client", func(b *testing.B) {
			c.measure(b, func(int) error {
				found, _, err := mode.target.Health().Service("web", "", mode.passing, &mode.options)
				if err == nil && len(found) != instances {
					err = fmt.Errorf("Health().Service(web) returned %d instances, want %d", len(found), instances)
				}
				return err
			})
		})
		b.Run(mode.name+"/http", func(b *testing.B) {
			c.measure(b, func(int) error { return mode.target.get(path + mode.query) })
		})
	}
}

// BenchmarkDNS queries the 10 instances of a service over UDP.
func BenchmarkDNS(b *testing.B) {
	c := startCluster(b, 1)
	c.register("web", 10)
	for _, qtype := range []uint16{dns.TypeA, dns.TypeSRV} {
		b.Run(dns.TypeToString[qtype], func(b *testing.B) {
			conn, err := dns.Dial("udp", c.leader.dns)
			if err != nil {
				b.Fatal(err)
			}
			defer conn.Close()
			client := dns.Client{UDPSize: dns.DefaultMsgSize}
			q := new(dns.Msg).SetQuestion("web.service.consul.", qtype).SetEdns0(dns.DefaultMsgSize, false)
			c.measure(b, func(int) error {
				resp, _, err := client.ExchangeWithConn(q, conn)
				if err == nil && len(resp.Answer) != 10 {
					err = fmt.Errorf("query %v returned %d answer records, want 10", q.Question, len(resp.Answer))
				}
				return err
			})
		})
	}
}

// BenchmarkKVGet reads an entry in each consistency mode.
func BenchmarkKVGet(b *testing.B) {
	for _, servers := range []int{1, 3} {
		b.Run(fmt.Sprintf("servers=%d", servers), func(b *testing.B) {
			c := startCluster(b, servers)
			if err := c.leader.put("k", []byte("value")); err != nil {
				b.Fatal(err)
			}
			targets := map[string]*member{"leader": c.leader}
			if servers > 1 {
				targets["follower"] = c.follower
			}
			for _, mode := range []struct {
				name    string
				options api.QueryOptions
			}{
				{"default", api.QueryOptions{}},
				{"stale", api.QueryOptions{AllowStale: true}},
				{"consistent", api.QueryOptions{RequireConsistent: true}},
			} {
				for _, target := range []string{"leader", "follower"} {
					if targets[target] == nil {
						continue
					}
					b.Run(mode.name+"/"+target, func(b *testing.B) {
						await(b, func() error { return targets[target].get("/v1/kv/k?stale") }) // wait for the replication
						c.measure(b, func(int) error {
							_, _, err := targets[target].KV().Get("k", &mode.options)
							return err
						})
					})
				}
			}
		})
	}
}
