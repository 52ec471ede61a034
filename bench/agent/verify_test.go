//go:build unix

package agent_test

import (
	"fmt"
	"testing"

	"tribune/impl/api"
	"tribune/impl/config"
)

func withoutPeriodicRounds(c *config.Config) { c.Raft.VerifyInterval = 0 }

// BenchmarkVerifyRound measures what a comparison of the replicas costs one server with values of 100 bytes: its processor
// time, and all bytes that it allocates as a percentage of the live heap.
func BenchmarkVerifyRound(b *testing.B) {
	for _, keys := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint("keys=", keys), func(b *testing.B) {
			server := startCluster(b, 1, withoutPeriodicRounds).leader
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
