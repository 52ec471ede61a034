package agent_test

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
)

// BenchmarkBlockingQueries starts 1,000 clients, each with a blocking query on its own service, and changes
// one service at a time. It fails if the change wakes another client.
func BenchmarkBlockingQueries(b *testing.B) {
	const services = 1000
	c := startCluster(b, 1)
	name := func(i int) string { return fmt.Sprintf("s%d", i) }
	for i := range services {
		c.register(name(i), 1)
	}
	ctx, stop := context.WithCancel(b.Context())
	woken := make(chan int)
	var ready, wg sync.WaitGroup
	var responses atomic.Int64
	ready.Add(services)
	defer wg.Wait()
	defer stop()
	for i := range services {
		client, _ := connect(b, c.leader.Agent, fmt.Sprintf("127.0.0.%d", i%10+1))
		wg.Go(func() {
			markReady := sync.OnceFunc(ready.Done)
			defer markReady()
			for o := (&api.QueryOptions{}).WithContext(ctx); ; {
				_, meta, err := client.Health().Service(name(i), "", false, o)
				if ctx.Err() != nil {
					return
				}
				if err != nil {
					b.Error(err)
					return
				}
				if o.WaitIndex > 0 {
					responses.Add(1)
					select {
					case woken <- i:
					case <-ctx.Done():
						return
					}
				}
				o.WaitIndex = meta.LastIndex
				markReady()
			}
		})
	}
	ready.Wait()
	changes := 0
	c.measure(b, func(int) error {
		i := changes * 7 % services
		changes++
		r := instance(name(i), 0)
		r.Service.Port = 10000 + changes
		if _, err := c.leader.Catalog().Register(r, nil); err != nil {
			return err
		}
		if got := <-woken; got != i {
			return fmt.Errorf("a change of service %d woke the client of service %d, want only its own", i, got)
		}
		return nil
	})
	select {
	case i := <-woken:
		b.Errorf("the client of service %d woke without a change, want it to keep blocking", i)
	case <-time.After(200 * time.Millisecond):
	}
	b.ReportMetric(float64(responses.Load())/float64(changes), "wakes/change")
}

// fullCatalogSize is the number of services in BenchmarkFullCatalog.
const fullCatalogSize = 5000

// registration returns the registration of one of many services, a hundred on each node.
func registration(i, port int) *api.CatalogRegistration {
	r := instance(fmt.Sprintf("service-%d", i), i/100)
	r.Service.Port = port
	return r
}

// BenchmarkFillCatalog registers new services in an empty catalog, from sixteen clients at once,
// and reports the memory per service, including the part of the raft log that is kept in
// memory.
func BenchmarkFillCatalog(b *testing.B) {
	c := startCluster(b, 1)
	before := liveHeap()
	c.measureConcurrent(b, 16, func(i int) error {
		_, err := c.leader.Catalog().Register(registration(i, 8080), nil)
		return err
	})
	b.ReportMetric(float64(liveHeap()-before)/float64(b.N), "heap-B/service")
}

// liveHeap returns the number of heap bytes in use after a garbage collection.
func liveHeap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // frees memory released by finalizers and pools
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// BenchmarkFullCatalog uses a catalog of 5,000 services.
func BenchmarkFullCatalog(b *testing.B) {
	c := startCluster(b, 1)
	for i := range fullCatalogSize {
		if _, err := c.leader.Catalog().Register(registration(i, 8080), nil); err != nil {
			b.Fatal(err)
		}
	}
	b.Run("register", func(b *testing.B) {
		c.measure(b, func(i int) error {
			_, err := c.leader.Catalog().Register(registration(i%fullCatalogSize, 10000+i), nil)
			return err
		})
	})
	b.Run("services/client", func(b *testing.B) {
		c.measure(b, func(int) error {
			found, _, err := c.leader.Catalog().Services(nil)
			if err == nil && len(found) != fullCatalogSize+1 { // plus the servers' own service, "consul"
				err = fmt.Errorf("Catalog().Services() returned %d services, want %d", len(found), fullCatalogSize+1)
			}
			return err
		})
	})
	b.Run("services/http", func(b *testing.B) {
		c.measure(b, func(int) error { return c.leader.get("/v1/catalog/services") })
	})
	b.Run("health", func(b *testing.B) {
		c.measure(b, func(i int) error {
			_, _, err := c.leader.Health().Service(fmt.Sprintf("service-%d", i%fullCatalogSize), "", false, nil)
			return err
		})
	})
	b.Run("snapshot", func(b *testing.B) {
		c.measure(b, func(int) error {
			if err := c.leader.put("k", nil); err != nil { // so that each snapshot has a new index
				return err
			}
			return c.leader.Server().Raft().Snapshot()
		})
	})
}
