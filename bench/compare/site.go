//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"
)

// The measurements of the part "site".
const (
	staleLoad      operation = "site, 500 stale watchers"
	routerLoad     operation = "site, 500 stale watchers and 4 routers"
	largeLoad      operation = "site, 8,000 instances and 2 routers"
	siteLoad       operation = "site, 1,000 watchers"
	tenfoldLoad    operation = "site, 10,000 watchers"
	waitingQueries operation = "10,000 blocking queries"
)

// siteSize is the size of a site and of its load. Each service has the usual number of instances, and there are as many
// nodes as services.
type siteSize struct {
	agents, services, watchers int
	changeRate                 int  // per second
	stale                      bool // the watchers ask as templates do: for passing instances, with ?stale and a token each
	routers                    int  // programs that watch all checks and the list of services
}

// onlyRouters reports whether the site has no clients but the routers and those that make the changes. The latency is
// then that of the routers.
func (s siteSize) onlyRouters() bool { return s.watchers == 0 }

// followers returns how many clients must see each change.
func (s siteSize) followers() int {
	if s.onlyRouters() {
		return s.routers
	}
	return s.watchers / s.services
}

// sizeOf returns the site on which a load is measured.
func sizeOf(load operation) siteSize {
	return map[operation]siteSize{
		staleLoad:   {agents: 4, services: 100, watchers: 500, changeRate: 20, stale: true},
		routerLoad:  {agents: 4, services: 100, watchers: 500, changeRate: 10, stale: true, routers: 4},
		largeLoad:   {agents: 2, services: 800, changeRate: 2, routers: 2},
		siteLoad:    {agents: 10, services: 200, watchers: 1000, changeRate: 50},
		tenfoldLoad: {agents: 10, services: 200, watchers: 10000, changeRate: 50},
	}[load]
}

// The requests per second of a site with watchers.
const (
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

// siteRounds returns how often a load is measured. Under the lightest one, the systems differ by no more than two runs of
// one system may, so only a median says which is ahead.
func (o options) siteRounds(load operation) int {
	const forMedian = 5
	if load != staleLoad || o.part == partQuick {
		return 1
	}
	return min(o.rounds, forMedian)
}

// selectedSiteLoads returns the loads of a site to measure.
func (s *study) selectedSiteLoads() []operation {
	loads := []operation{staleLoad, routerLoad, largeLoad, siteLoad, tenfoldLoad}
	return slices.DeleteFunc(loads, func(op operation) bool { return !s.selects(partSite, op) })
}

// describeSites returns the method of the selected loads, for the report.
func (s *study) describeSites() string {
	text := fmt.Sprintf("A site has three protected servers, and services with %d instances each. For %v, its client agents "+
		"receive changes of checks, and in a load with watchers %d DNS queries and %d renewals of sessions per second. "+
		"Each watcher follows the health of one service. Stale watchers have a token each; the others share one, and use "+
		"the default consistency mode. A router follows all checks and the list of services.",
		instances, s.siteDuration(), dnsRate, renewalRate)
	for _, load := range s.selectedSiteLoads() {
		size := sizeOf(load)
		text += fmt.Sprintf(" The load %q has %d client agents, %d services and %d changes per second.",
			load, size.agents, size.services, size.changeRate)
	}
	return text
}

// site sends the requests of a site's applications to its agents, over plain HTTP.
type site struct {
	siteSize
	entry   *cluster // the agents that receive the requests
	changes *changeLog
	tokens  []string // of the stale watchers; all other clients use the agents' default token
	failed  failureLog
}

// withSite starts three servers and the client agents, calls f, and stops them.
func (s *study) withSite(ctx context.Context, sys consul, size siteSize, f func(servers *cluster, t *site) error) error {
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
			return f(servers, t)
		})
	})
}

// measureSite measures one load.
func (s *study) measureSite(ctx context.Context, sys consul, load operation, size siteSize) error {
	return s.withSite(ctx, sys, size, func(servers *cluster, t *site) error {
		ctx := t.entry.ctx
		if err := t.fill(ctx); err != nil {
			return err
		}
		if err := t.createTokens(ctx); err != nil {
			return err
		}
		metrics, err := t.measure(ctx, servers, s.siteDuration())
		t.failed.print(os.Stderr, fmt.Sprintf("%s, %s", sys.name(), load))
		if err != nil {
			return err
		}
		s.results.add(sys, pathServers, load, metrics)
		return nil
	})
}

// measureWaiting measures the memory of one server, on which a site's watchers wait.
func (s *study) measureWaiting(ctx context.Context, sys consul, size siteSize) error {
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
			t.failed.add(op, err)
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
		t.failed.reset()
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
		for range delivery.failed {
			t.failed.add("change", fmt.Errorf("a watcher has not seen it after %v", deliveryTimeout))
		}
		after, err := servers.usage()
		agentsAfter, agentsErr := t.entry.usage()
		agentSeconds := agentsAfter.cpuSeconds - agentsBefore.cpuSeconds
		metrics = map[metric]float64{
			cpuTime: (after.cpuSeconds - before.cpuSeconds) / duration.Seconds(), peakMemory: after.peakMemory,
			agentCPU: agentSeconds / duration.Seconds(), agentMemory: agentsAfter.peakMemory,
			concurrentMedian: delivery.quantile(.5), concurrentP99: delivery.quantile(.99),
			failures:      float64(t.failed.total()),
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
			return schedule{start, duration, t.changeRate}.run(ctx, service, t.services, func(_ int, due time.Time) error {
				output := t.changes.add(service, due, t.followers())
				return t.retry(ctx, service, registration, func() error { return t.register(ctx, h, service, 0, output) })
			})
		})
	}
	if t.onlyRouters() {
		return group.Wait()
	}
	for i, id := range sessions {
		group.Go(func() error {
			h := t.connect(i)
			defer h.transport.CloseIdleConnections()
			return schedule{start, duration, renewalRate}.run(ctx, i, len(sessions), func(int, time.Time) error {
				if _, err := h.do(ctx, http.MethodPut, "/v1/session/renew/"+id, nil); err != nil {
					t.failed.add("renewal of a session", err)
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
				if err := query(ctx, n); err != nil {
					t.failed.add(dnsQuery, err)
				}
				return nil
			})
		})
	}
	return group.Wait()
}

// createTokens gives each stale watcher a token with the policy of the load.
func (t *site) createTokens(ctx context.Context) error {
	if !t.stale {
		return nil
	}
	h := t.connect(0)
	h.token = managementSecret
	defer h.transport.CloseIdleConnections()
	for range t.watchers {
		var created struct{ SecretID string }
		if err := t.retry(ctx, 0, "creation of a token", func() error {
			response, err := h.put(ctx, "/v1/acl/token", object{"Policies": []object{{"Name": "load"}}})
			if err != nil {
				return err
			}
			return json.Unmarshal(response, &created)
		}); err != nil {
			return err
		}
		t.tokens = append(t.tokens, created.SecretID)
	}
	return nil
}

// newWatchers returns the watchers of services, and two for each router. Those of one service are spread evenly over
// the agents.
func (t *site) newWatchers() (all []*watcher) {
	for i := range t.watchers {
		service := i % t.services
		n := service + i/t.services
		w := &watcher{number: n, client: t.connect(n), changes: t.changes}
		w.path = fmt.Sprintf("/v1/health/service/service-%d?", service)
		if t.stale {
			w.path += "passing&stale&"
			w.client.token = t.tokens[i]
		}
		all = append(all, w)
	}
	for n := range t.routers {
		checks := &watcher{number: n, client: t.connect(n), path: "/v1/health/state/any?stale&"}
		if t.onlyRouters() {
			checks.changes = t.changes
		}
		all = append(all, checks, &watcher{number: n, client: t.connect(n), path: "/v1/catalog/services?stale&"})
	}
	return all
}

// withWatchers calls f while the watchers run.
func (t *site) withWatchers(ctx context.Context, f func() error) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var starting errgroup.Group
	starting.SetLimit(throughputClients)
	for _, w := range t.newWatchers() {
		next := func() error { return t.retry(ctx, w.number, serviceQuery, func() error { return w.next(ctx) }) }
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
