package agent_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
)

// BenchmarkKVPut writes with 1, 16 and 64 concurrent clients, each with one request at a time.
func BenchmarkKVPut(b *testing.B) {
	for _, servers := range []int{1, 3} {
		b.Run(fmt.Sprintf("servers=%d", servers), func(b *testing.B) {
			c := startCluster(b, servers)
			for _, clients := range []int{1, 16, 64} {
				b.Run(fmt.Sprintf("clients=%d", clients), func(b *testing.B) {
					c.measureConcurrent(b, clients, func(i int) error {
						return c.leader.put(fmt.Sprintf("k%d", i%100), fmt.Append(nil, i))
					})
				})
			}
		})
	}
}

// measureConcurrent is like measure, but calls do from the given number of concurrent clients.
func (c cluster) measureConcurrent(b *testing.B, clients int, do func(i int) error) {
	b.Helper()
	b.ReportAllocs()
	jobs := make(chan int)
	var mu sync.Mutex
	var durations latencies
	var wg sync.WaitGroup
	for range clients {
		wg.Go(func() {
			for i := range jobs {
				started := time.Now()
				if err := do(i); err != nil {
					b.Error(err)
				}
				mu.Lock()
				durations = append(durations, time.Since(started))
				mu.Unlock()
			}
		})
	}
	for i := 0; b.Loop(); i++ {
		jobs <- i
	}
	close(jobs)
	wg.Wait()
	durations.report(b)
	c.checkLeader(b)
}

// BenchmarkAgentService registers and deregisters a service with the agent.
func BenchmarkAgentService(b *testing.B) {
	c := startCluster(b, 1)
	c.measure(b, func(i int) error {
		id := fmt.Sprintf("web-%d", i)
		s := &api.AgentServiceRegistration{
			ID: id, Name: "web", Port: 8080, Tags: []string{"v1"}, Check: &api.AgentServiceCheck{TTL: "1m"},
		}
		if err := c.leader.Client.Agent().ServiceRegister(s); err != nil {
			return err
		}
		return c.leader.Client.Agent().ServiceDeregister(id)
	})
}
