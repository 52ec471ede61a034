//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"gonum.org/v1/gonum/stat"
)

// throughputClients is the number of clients that measure throughput. Latency is measured with one.
const throughputClients = 16

// timeout is how long a cluster may take until a request succeeds.
const timeout = 5 * time.Minute

// load has clients that use the servers of a cluster in turn.
type load struct {
	cluster *cluster
	clients []client
	next    atomic.Int64 // number of the next request
}

func (c *cluster) connect() (*load, error) {
	l := &load{cluster: c}
	for i := range throughputClients {
		one, err := c.system.connect(c.servers[i%len(c.servers)])
		if err != nil {
			return nil, err
		}
		l.clients = append(l.clients, one)
	}
	return l, nil
}

func (l *load) close() {
	for _, c := range l.clients {
		_ = c.close() // the measurements are over
	}
}

// fill writes the data that the requests need, as soon as the cluster takes writes.
func (l *load) fill(ctx context.Context) error {
	for _, data := range []struct {
		op    operation
		count int
	}{{kvWrite, keys}, {registration, services * instances}} {
		work, ctx := errgroup.WithContext(ctx)
		for i, c := range l.clients {
			work.Go(func() error {
				for n := i; n < data.count; n += len(l.clients) {
					if err := l.retry(ctx, c, data.op, n); err != nil {
						return err
					}
				}
				return nil
			})
		}
		if err := work.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// retry repeats a request until it succeeds.
func (l *load) retry(ctx context.Context, c client, op operation, n int) error {
	late := time.After(timeout)
	for {
		err := c.requests[op](ctx, n)
		if err == nil {
			return nil
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-late:
			return l.cluster.explain(0, fmt.Errorf("%s: %w", op, err))
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// outcome has the durations of successful requests, in seconds and sorted.
type outcome struct {
	latencies []float64
	failed    int
	err       error // of a failed request
}

func (o outcome) quantile(p float64) float64 {
	if len(o.latencies) == 0 {
		return 0
	}
	return stat.Quantile(p, stat.Empirical, o.latencies, nil)
}

// repeat makes clients send requests, each one at a time and at least one, while a condition holds.
func (l *load) repeat(ctx context.Context, op operation, clients []client, more func() bool) (all outcome) {
	each := make([]outcome, len(clients))
	var wait sync.WaitGroup
	for i, c := range clients {
		wait.Go(func() {
			for first := true; (first || more()) && ctx.Err() == nil; first = false {
				n := int(l.next.Add(1) - 1)
				started := time.Now()
				if err := c.requests[op](ctx, n); err != nil {
					each[i].failed++
					each[i].err = err
					continue
				}
				each[i].latencies = append(each[i].latencies, time.Since(started).Seconds())
			}
		})
	}
	wait.Wait()
	for _, o := range each {
		all.latencies = append(all.latencies, o.latencies...)
		if all.failed += o.failed; o.err != nil {
			all.err = o.err
		}
	}
	slices.Sort(all.latencies)
	return all
}

// measure measures an operation for twice the given time: one client alone, then all together.
func (l *load) measure(ctx context.Context, op operation, lasts time.Duration) (map[metric]float64, error) {
	for _, c := range l.clients {
		if err := l.retry(ctx, c, op, 0); err != nil { // a follower may lack the last data
			return nil, err
		}
	}
	until := func() func() bool {
		end := time.Now().Add(lasts)
		return func() bool { return time.Now().Before(end) }
	}
	alone := l.repeat(ctx, op, l.clients[:1], until())
	before, err := l.cluster.usage()
	if err != nil {
		return nil, err
	}
	started := time.Now()
	together := l.repeat(ctx, op, l.clients, until())
	seconds := time.Since(started).Seconds()
	after, err := l.cluster.usage()
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	count := float64(len(together.latencies))
	if count == 0 || len(alone.latencies) == 0 {
		return nil, fmt.Errorf("%s: all requests failed: %w", op, together.err)
	}
	return map[metric]float64{
		rate: count / seconds, cpuTime: (after.cpuSeconds - before.cpuSeconds) / count,
		median: alone.quantile(.5), p90: alone.quantile(.9), tail: alone.quantile(.99),
		busyMedian: together.quantile(.5), busyTail: together.quantile(.99),
		failures:      float64(alone.failed + together.failed),
		backgroundCPU: (after.others - before.others) / seconds,
	}, nil
}
