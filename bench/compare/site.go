//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"
)

// The measurements of the part "site".
const (
	siteLoad       operation = "site, 1,000 watchers"
	tenfoldLoad    operation = "site, 10,000 watchers"
	waitingQueries operation = "10,000 blocking queries"
)

// siteSize is the size of a site. Each service has the usual number of instances, and there are as many nodes as services.
type siteSize struct{ agents, services, watchers int }

func fullSite() siteSize { return siteSize{agents: 10, services: 200, watchers: 1000} }

// The requests per second of a site.
const (
	changeRate  = 50
	dnsRate     = 100
	renewalRate = 20
)

const (
	siteSessions = 100
	// deliveryTimeout is how long the watchers have to see the last change. A change that is still missing has failed.
	deliveryTimeout = 20 * time.Second
)

// siteDuration returns how long the load of a site lasts.
func (o options) siteDuration() time.Duration { return time.Duration(2*o.rounds) * o.duration }

// selectedSiteLoads returns the loads of a site to measure.
func (s *study) selectedSiteLoads() []operation {
	return slices.DeleteFunc([]operation{siteLoad, tenfoldLoad}, func(op operation) bool { return !s.selects(partSite, op) })
}

// site sends the requests of a site's applications to its agents, over plain HTTP with the agents' default token.
type site struct {
	siteSize
	entry   *cluster // the agents that receive the requests
	changes *changeLog
	failed  atomic.Int64 // requests
}

// measureSite starts three servers and the client agents, and measures the selected loads.
func (s *study) measureSite(ctx context.Context, sys consul, size siteSize) error {
	return s.withProcesses(ctx, sys, pathServers, func(servers *cluster) error {
		first := &servers.servers[0]
		err := servers.retry(servers.ctx, 0, preparation, func() error { return sys.protection.createToken(ctx, *first) })
		if err != nil {
			return err
		}
		sys.join = first
		return s.withProcesses(servers.ctx, sys, size.agents, func(agents *cluster) error {
			t := &site{siteSize: size, entry: agents, changes: newChangeLog(size.services)}
			if err := t.awaitAgents(servers.ctx); err != nil {
				return err
			}
			if err := t.fill(agents.ctx); err != nil {
				return err
			}
			for _, op := range s.selectedSiteLoads() {
				if op == tenfoldLoad {
					t.watchers *= 10
				}
				metrics, err := t.measure(agents.ctx, servers, s.siteDuration())
				if err != nil {
					return err
				}
				s.results.add(sys, pathServers, op, metrics)
			}
			return nil
		})
	})
}

// measureWaiting measures the memory of one server, on which ten times a site's watchers wait.
func (s *study) measureWaiting(ctx context.Context, sys consul, size siteSize) error {
	size.watchers *= 10
	return s.withProcesses(ctx, sys, 1, func(c *cluster) error {
		t := &site{siteSize: size, entry: c, changes: newChangeLog(size.services)}
		if err := t.fill(c.ctx); err != nil {
			return err
		}
		before, err := c.usage()
		if err != nil {
			return err
		}
		return t.withWatchers(c.ctx, func() error {
			after, err := c.usage()
			s.results.add(sys, 1, waitingQueries, map[metric]float64{memory: before.memory, peakMemory: after.peakMemory})
			return err
		})
	})
}

// agent returns the index of the agent of client n.
func (t *site) agent(n int) int { return n % len(t.entry.servers) }

// connect returns HTTP client n. Its responses are not compressed, which would take processor time from the servers.
func (t *site) connect(n int) *httpClient {
	address := t.entry.servers[t.agent(n)].addr(portHTTP)
	return &httpClient{base: "http://" + address, transport: &http.Transport{DisableCompression: true}}
}

// retry repeats a request of client n until it succeeds, and counts its failures.
func (t *site) retry(ctx context.Context, n int, op operation, send func() error) error {
	return t.entry.retry(ctx, t.agent(n), op, func() error {
		err := send()
		if err != nil && ctx.Err() == nil {
			t.failed.Add(1)
		}
		return err
	})
}

// awaitAgents waits until all client agents reach a server. If one exits, it restarts them with ctx: Consul 1.7
// sometimes panics while a client agent with ACLs starts.
func (t *site) awaitAgents(ctx context.Context) error {
	const attempts = 10
	for attempt := 1; ; attempt++ {
		var err error
		for n := 0; n < t.agents && err == nil; n++ {
			h := t.connect(n)
			err = t.retry(t.entry.ctx, n, preparation, func() error {
				_, err := h.do(t.entry.ctx, http.MethodGet, "/v1/catalog/nodes", nil)
				return err
			})
			h.transport.CloseIdleConnections()
		}
		if t.entry.ctx.Err() == nil || attempt == attempts {
			return err
		}
		t.entry.close()
		if err := t.entry.launchAll(ctx); err != nil {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

// register registers an instance, whose check has the given output.
func (t *site) register(ctx context.Context, h *httpClient, service, instance int, output string) error {
	_, err := h.put(ctx, "/v1/catalog/register", instanceEntry(service, (service*instances+instance)%t.services, 8000, output))
	return err
}

// fill registers all instances.
func (t *site) fill(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(throughputClients)
	for service := range t.services {
		group.Go(func() (err error) {
			h := t.connect(service)
			defer h.transport.CloseIdleConnections()
			for i := 0; i < instances && err == nil; i++ {
				err = t.retry(ctx, service, registration, func() error { return t.register(ctx, h, service, i, passingOutput) })
			}
			return err
		})
	}
	return group.Wait()
}

// measure offers the load for the given duration. The processor time is per second of that duration, even if an
// overloaded system takes longer.
func (t *site) measure(ctx context.Context, servers *cluster, duration time.Duration) (metrics map[metric]float64, err error) {
	sessions, err := t.createSessions(ctx)
	if err != nil {
		return nil, err
	}
	err = t.withWatchers(ctx, func() error {
		t.failed.Store(0)
		before, err := servers.usage()
		agentsBefore, agentsErr := t.entry.usage()
		if err := errors.Join(err, agentsErr); err != nil {
			return err
		}
		started := time.Now()
		if err := t.offer(ctx, duration, sessions); err != nil {
			return err
		}
		delivery := t.changes.await(ctx, deliveryTimeout)
		after, err := servers.usage()
		agentsAfter, agentsErr := t.entry.usage()
		agentSeconds := agentsAfter.cpuSeconds - agentsBefore.cpuSeconds
		metrics = map[metric]float64{
			cpuTime: (after.cpuSeconds - before.cpuSeconds) / duration.Seconds(), peakMemory: after.peakMemory,
			agentCPU: agentSeconds / duration.Seconds(), agentMemory: agentsAfter.peakMemory,
			concurrentMedian: delivery.quantile(.5), concurrentP99: delivery.quantile(.99),
			failures:      float64(t.failed.Load()) + float64(delivery.failed),
			backgroundCPU: (after.otherCPU - before.otherCPU - agentSeconds) / time.Since(started).Seconds(),
		}
		return errors.Join(err, agentsErr)
	})
	return metrics, err
}

func (t *site) createSessions(ctx context.Context) ([]string, error) {
	h := t.connect(0)
	defer h.transport.CloseIdleConnections()
	var ids []string
	for range siteSessions {
		var created struct{ ID string }
		if err := t.retry(ctx, 0, "creation of a session", func() error {
			response, err := h.put(ctx, "/v1/session/create", object{"TTL": "10m"})
			if err != nil {
				return err
			}
			return json.Unmarshal(response, &created)
		}); err != nil {
			return nil, err
		}
		ids = append(ids, created.ID)
	}
	return ids, nil
}

// offer sends the changes, DNS queries and renewals. It has enough clients for the rates to hold while responses are slow.
func (t *site) offer(ctx context.Context, duration time.Duration, sessions []string) error {
	group, ctx := errgroup.WithContext(ctx)
	start := time.Now()
	for service := range t.services {
		group.Go(func() error {
			h := t.connect(service)
			defer h.transport.CloseIdleConnections()
			return schedule{start, duration, changeRate}.run(ctx, service, t.services, func(_ int, due time.Time) error {
				output := t.changes.add(service, due, t.watchers/t.services)
				return t.retry(ctx, service, registration, func() error { return t.register(ctx, h, service, 0, output) })
			})
		})
	}
	for i, id := range sessions {
		group.Go(func() error {
			h := t.connect(i)
			defer h.transport.CloseIdleConnections()
			return schedule{start, duration, renewalRate}.run(ctx, i, len(sessions), func(int, time.Time) error {
				if _, err := h.do(ctx, http.MethodPut, "/v1/session/renew/"+id, nil); err != nil {
					t.failed.Add(1)
				}
				return nil
			})
		})
	}
	for i := range dnsRate {
		group.Go(func() error {
			udp, err := dns.Dial("udp", t.entry.servers[t.agent(i)].addr(portDNS))
			if err != nil {
				return err
			}
			defer udp.Close()
			query := dnsRequest(udp, t.services)
			return schedule{start, duration, dnsRate}.run(ctx, i, dnsRate, func(n int, _ time.Time) error {
				if query(ctx, n) != nil {
					t.failed.Add(1)
				}
				return nil
			})
		})
	}
	return group.Wait()
}

// withWatchers calls f while the watchers run. Those of one service are spread evenly over the agents.
func (t *site) withWatchers(ctx context.Context, f func() error) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var starting errgroup.Group
	starting.SetLimit(throughputClients)
	for i := range t.watchers {
		service := i % t.services
		n := service + i/t.services
		w := &watcher{client: t.connect(n), service: service, changes: t.changes, seen: t.changes.count(service)}
		next := func() error { return t.retry(ctx, n, serviceQuery, func() error { return w.next(ctx) }) }
		starting.Go(func() error {
			err := next()
			wg.Go(func() {
				defer w.client.transport.CloseIdleConnections()
				for ctx.Err() == nil {
					if err := next(); err != nil {
						stop(err)
					}
				}
			})
			return err
		})
	}
	if err := starting.Wait(); err != nil {
		return fmt.Errorf("start the watchers: %w", err)
	}
	time.Sleep(time.Second) // for the last queries to reach the servers
	return errors.Join(f(), context.Cause(ctx))
}
