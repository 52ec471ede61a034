//go:build unix

package agent_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/metrics"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
)

// BenchmarkSnapshot saves and restores keys with random values of 100 bytes. The save benchmark also
// reports the slowest concurrent write, and the bytes that one save allocates as a percentage of the live heap.
func BenchmarkSnapshot(b *testing.B) {
	for _, keys := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint("keys=", keys), func(b *testing.B) {
			server := startCluster(b, 1).leader
			server.fill(b, keys)
			file := filepath.Join(b.TempDir(), "snap")
			live := liveHeap()
			before := allocatedBytes()
			server.save(b, file)
			allocatedFraction := float64(allocatedBytes()-before) / float64(live)

			b.Run("save", func(b *testing.B) {
				defer reportCPU(b, cpuTime(b))
				stop := server.keepWriting(b)
				for b.Loop() {
					server.save(b, file)
				}
				b.ReportMetric(stop().Seconds()*1000, "slowest-write-ms")
				b.ReportMetric(100*allocatedFraction, "allocated-%")
				b.ReportMetric(float64(live)/1e6, "heap-MB")
			})
			b.Run("restore", func(b *testing.B) {
				defer reportCPU(b, cpuTime(b))
				for b.Loop() {
					f, err := os.Open(file)
					if err == nil {
						err = server.Snapshot().Restore(nil, f) // closes f
					}
					if err != nil {
						b.Fatal(err)
					}
				}
			})
		})
	}
}

func (m *member) fill(b *testing.B, keys int) {
	const batch = 125
	for first := 0; first < keys; first += batch {
		var ops api.TxnOps
		for i := first; i < first+batch; i++ {
			op := &api.KVTxnOp{Verb: api.KVSet, Key: fmt.Sprintf("app/%d/setting-%d", i/1000, i), Value: make([]byte, 100)}
			rand.Read(op.Value)
			ops = append(ops, &api.TxnOp{KV: op})
		}
		if ok, _, _, err := m.Txn().Txn(ops, nil); !ok {
			b.Fatalf("Txn(%d KV sets) = false, %v; want true", len(ops), err)
		}
	}
}

func (m *member) save(b *testing.B, file string) {
	body, _, err := m.Snapshot().Save(nil)
	if err != nil {
		b.Fatal(err)
	}
	defer body.Close()
	f, err := os.Create(file)
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	if _, err := io.Copy(f, body); err != nil {
		b.Fatal(err)
	}
}

// keepWriting writes a key every few milliseconds until stop is called, which returns the longest latency.
func (m *member) keepWriting(b *testing.B) (stop func() time.Duration) {
	ctx, cancel := context.WithCancel(b.Context())
	result := make(chan time.Duration, 1)
	go func() {
		var slowest time.Duration
		for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			started := time.Now()
			if err := m.put("probe", []byte(started.String())); err != nil {
				b.Error(err)
			}
			slowest = max(slowest, time.Since(started))
		}
		result <- slowest
	}()
	return func() time.Duration {
		cancel()
		return <-result
	}
}

// allocatedBytes returns the number of bytes that the process has ever allocated.
func allocatedBytes() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func reportCPU(b *testing.B, before time.Duration) {
	b.ReportMetric((cpuTime(b)-before).Seconds()/float64(b.N), "cpu-s/op")
}
