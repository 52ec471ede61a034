//go:build unix

package agent_test

import (
	"fmt"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
)

func verifyEvery(interval time.Duration) func(*config.Config) {
	return func(c *config.Config) { c.Raft.VerifyInterval = interval }
}

// BenchmarkVerifyRound measures what a comparison of the replicas costs one server with values of 100 bytes: its processor
// time, and all bytes that it allocates as a percentage of the live heap.
func BenchmarkVerifyRound(b *testing.B) {
	for _, keys := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint("keys=", keys), func(b *testing.B) {
			server := startCluster(b, 1, verifyEvery(0)).leader
			server.fill(b, keys)
			live := liveHeap()
			allocatedBefore := allocatedBytes()
			defer reportCPU(b, cpuTime(b))
			for b.Loop() {
				var report api.RaftVerification
				if _, err := server.Raw().Query("/v1/operator/raft/verify", &report, nil); err != nil {
					b.Fatal(err)
				}
				if got := report.Servers[0]; got.Status != api.RaftAgrees {
					b.Fatalf("GET /v1/operator/raft/verify = %+v, want a server that agrees", got)
				}
			}
			allocated := float64(allocatedBytes()-allocatedBefore) / float64(b.N)
			b.ReportMetric(100*allocated/float64(live), "allocated-%")
			b.ReportMetric(float64(live)/1e6, "heap-MB")
		})
	}
}

// BenchmarkVerifyWrites writes to three servers with 64 clients, without comparisons and with one every second. The
// processor time is that of all servers and clients.
func BenchmarkVerifyWrites(b *testing.B) {
	for _, interval := range []time.Duration{0, time.Second} {
		b.Run(fmt.Sprint("interval=", interval), func(b *testing.B) {
			c := startCluster(b, 3, verifyEvery(interval))
			before := cpuTime(b)
			c.measureConcurrent(b, 64, func(i int) error { return c.leader.put(fmt.Sprintf("k%d", i%100), fmt.Append(nil, i)) })
			b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
		})
	}
}
