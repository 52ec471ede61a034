//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"tribune/internal/quantile"
)

// throughputClients is the number of clients that measure throughput, and latency under load.
const throughputClients = 16

// retryTimeout is how long cluster.retry repeats a failing request.
const retryTimeout = 5 * time.Minute

// load is a set of clients of a cluster.
type load struct {
	cluster *cluster
	clients []client
}

// connect returns throughputClients clients, assigned round-robin to the servers.
func (c *cluster) connect() (*load, error) {
	return c.connectClients(throughputClients, func(client int) int { return client % len(c.servers) })
}

func (c *cluster) connectClients(count int, serverOf func(client int) int) (*load, error) {
	l := &load{cluster: c}
	for i := range count {
		cl, err := c.system.connect(c.servers[serverOf(i)])
		if err != nil {
			return nil, err
		}
		cl.server = serverOf(i)
		l.clients = append(l.clients, cl)
	}
	return l, nil
}

// variants returns l and, if its clients can do that, the same load with one connection to each server. A system is
// credited with the faster one. Only l must be closed.
func (l *load) variants() []*load {
	if len(l.clients) == 1 || !l.clients[0].shareable {
		return []*load{l}
	}
	shared := &load{cluster: l.cluster}
	for _, c := range l.clients {
		first := slices.IndexFunc(l.clients, func(other client) bool { return other.server == c.server })
		shared.clients = append(shared.clients, l.clients[first])
	}
	return []*load{l, shared}
}

func (l *load) close() {
	for _, c := range l.clients {
		_ = c.close() // the measurements are over
	}
}

// fill writes the data that the requests need, as soon as the cluster accepts writes.
func (l *load) fill(ctx context.Context) error {
	if first := l.clients[0]; first.requests[preparation] != nil {
		if err := l.retry(ctx, first, preparation, 0); err != nil {
			return err
		}
	}
	for _, data := range []struct {
		op    operation
		count int
	}{{kvWrite, keys}, {registration, services * instances}} {
		group, ctx := errgroup.WithContext(ctx)
		for i, c := range l.clients {
			group.Go(func() error {
				for n := i; n < data.count; n += len(l.clients) {
					if err := l.retry(ctx, c, data.op, n); err != nil {
						return err
					}
				}
				return nil
			})
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
	l.cluster.next.Store(keys) // so that no write repeats a stored value
	return nil
}

// errPermanent marks the error of a request that no retry can make succeed.
var errPermanent = errors.New("permanent error")

func (l *load) retry(ctx context.Context, c client, op operation, n int) error {
	return l.cluster.retry(ctx, c.server, op, func() error { return c.requests[op](ctx, n) })
}

// retry repeats a request to a server until it succeeds or fails permanently, retryTimeout expires or ctx is canceled.
func (c *cluster) retry(ctx context.Context, server int, op operation, send func() error) error {
	deadline := time.After(retryTimeout)
	for {
		err := send()
		if err == nil {
			return nil
		}
		if errors.Is(err, errPermanent) {
			return fmt.Errorf("%s: %w", op, err)
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-deadline:
			return c.withLog(server, fmt.Errorf("%s: %w", op, err))
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// outcome is the result of a series of requests.
type outcome struct {
	latencies []float64 // of the successful requests, in seconds; repeat sorts them
	failed    int
	err       error // error of one of the failed requests
}

func (o outcome) quantile(p float64) float64 {
	if len(o.latencies) == 0 {
		return 0
	}
	return quantile.Of(p, o.latencies)
}

// repeat makes each client send requests sequentially while running returns true. Each sends at least one,
// unless ctx is canceled.
func (l *load) repeat(ctx context.Context, op operation, clients []client, running func() bool) (total outcome) {
	perClient := make([]outcome, len(clients))
	var wg sync.WaitGroup
	for i, c := range clients {
		wg.Go(func() {
			for first := true; (first || running()) && ctx.Err() == nil; first = false {
				n := int(l.cluster.next.Add(1) - 1)
				started := time.Now()
				if err := c.requests[op](ctx, n); err != nil {
					perClient[i].failed++
					perClient[i].err = err
					continue
				}
				perClient[i].latencies = append(perClient[i].latencies, time.Since(started).Seconds())
			}
		})
	}
	wg.Wait()
	for _, o := range perClient {
		total.latencies = append(total.latencies, o.latencies...)
		if total.failed += o.failed; o.err != nil {
			total.err = o.err
		}
	}
	slices.Sort(total.latencies)
	return total
}

// await returns once the operation has succeeded for each client. A follower may not have the data at first.
func (l *load) await(ctx context.Context, op operation) error {
	for _, c := range l.clients {
		if err := l.retry(ctx, c, op, 0); err != nil {
			return err
		}
	}
	return nil
}

// until returns a function that reports true for the given duration.
func until(duration time.Duration) func() bool {
	end := time.Now().Add(duration)
	return func() bool { return time.Now().Before(end) }
}

// A schedule has requests at a fixed rate per second.
type schedule struct {
	start    time.Time
	duration time.Duration
	rate     int
}

// run sends the share of one of several clients: each request when it is due, or at once if it is late.
func (s schedule) run(ctx context.Context, client, clients int, send func(n int, due time.Time) error) error {
	for n := client; ; n += clients {
		offset := time.Duration(n) * time.Second / time.Duration(s.rate)
		if offset >= s.duration {
			return nil
		}
		due := s.start.Add(offset)
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(time.Until(due)):
		}
		if err := send(n, due); err != nil {
			return err
		}
	}
}

// measure measures an operation for the given duration with one client, and then again with all clients.
func (l *load) measure(ctx context.Context, op operation, duration time.Duration) (map[metric]float64, error) {
	if err := l.await(ctx, op); err != nil {
		return nil, err
	}
	single := l.repeat(ctx, op, l.clients[:1], until(duration))
	var metrics map[metric]float64
	for _, variant := range l.variants() {
		measured, err := variant.measureAll(ctx, op, duration)
		if err != nil {
			return nil, err
		}
		if measured[throughput] > metrics[throughput] {
			metrics = measured
		}
	}
	if len(single.latencies) == 0 {
		return nil, fmt.Errorf("%s: all requests of a single client failed: %w", op, single.err)
	}
	metrics[median], metrics[p90], metrics[p99] = single.quantile(.5), single.quantile(.9), single.quantile(.99)
	metrics[failures] += float64(single.failed)
	return metrics, nil
}

// measureAll measures an operation for the given duration with all clients at once.
func (l *load) measureAll(ctx context.Context, op operation, duration time.Duration) (map[metric]float64, error) {
	before, err := l.cluster.usage()
	if err != nil {
		return nil, err
	}
	started := time.Now()
	concurrent := l.repeat(ctx, op, l.clients, until(duration))
	seconds := time.Since(started).Seconds()
	after, err := l.cluster.usage()
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	count := float64(len(concurrent.latencies))
	if count == 0 {
		return nil, fmt.Errorf("%s: all requests of one measurement failed: %w", op, concurrent.err)
	}
	return map[metric]float64{
		throughput: count / seconds, cpuTime: (after.cpuSeconds - before.cpuSeconds) / count,
		concurrentMedian: concurrent.quantile(.5), concurrentP99: concurrent.quantile(.99),
		peakMemory:    after.peakMemory,
		failures:      float64(concurrent.failed),
		backgroundCPU: (after.otherCPU - before.otherCPU) / seconds,
	}, nil
}
