package workload

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/trace"
)

// failoverNode is the external node that holds a datacenter's instances of all failover services.
const failoverNode = base.ExternalPrefix + "failover"

// failoverAddress returns the address of failoverNode in a datacenter. It shows which datacenter served a query.
func failoverAddress(dc int) string { return fmt.Sprint("192.0.2.", dc+1) }

// failoverQuery is a prepared query in one datacenter, for a service of the same name that is
// critical there.
type failoverQuery struct {
	name    string
	home    int             // the datacenter that stores the query
	healthy []int           // datacenters in which the service passes, nearest first
	rtt     []time.Duration // true round-trip times from home, by datacenter
}

// failoverQueries returns two queries for each datacenter. The first query's service passes in all other
// datacenters, and the second query's in all others except the nearest.
func failoverQueries(s spec.Scenario) (all []failoverQuery) {
	cloud := s.Cloud()
	for home, from := range s.Datacenters {
		var others []int
		var rtt []time.Duration
		for dc, to := range s.Datacenters {
			rtt = append(rtt, cloud.RoundTrip(from.Region, to.Region))
			if dc != home {
				others = append(others, dc)
			}
		}
		slices.SortStableFunc(others, func(a, b int) int { return cmp.Compare(rtt[a], rtt[b]) })
		name := spec.DatacenterName(home)
		all = append(all, failoverQuery{"near-" + name, home, others, rtt}, failoverQuery{"far-" + name, home, others[1:], rtt})
	}
	return all
}

// resolveFailovers sets up the failover services and queries in the client's datacenter, and then resolves that
// datacenter's queries repeatedly through DNS.
func (w *wan) resolveFailovers(ctx context.Context, c *base.Client, n host.Network) {
	home := spec.DatacenterOf(c.Name)
	queries := failoverQueries(w.Plan.Scenario)
	for _, q := range queries {
		for ctx.Err() == nil && q.setUp(ctx, c.APIs[c.Rand.IntN(len(c.APIs))], home) != nil {
			base.Sleep(ctx, base.RetryDelay)
		}
	}
	w.setUpAt[home] = w.World.Now()
	queries = slices.DeleteFunc(queries, func(q failoverQuery) bool { return q.home != home })
	c.Repeat(ctx, base.RetryDelay, func(ctx context.Context) {
		q, agent := queries[c.Rand.IntN(len(queries))], c.Endpoints[c.Rand.IntN(len(c.Endpoints))]
		call := w.World.Now()
		found, err := lookup(ctx, n, agent, q.name+".query", uint16(c.Rand.Uint32()))
		response := strings.Join(found, " ")
		if err != nil {
			response = err.Error()
		}
		w.World.Recordf(trace.Op, c.Name, agent, "%s.query: %s", q.name, response)
		if ctx.Err() == nil {
			w.checkFailover(w.FaultLog(), q, call, response)
		}
	})
}

// setUp registers the query's service in a datacenter. In the query's home, it also creates the query.
func (q failoverQuery) setUp(ctx context.Context, agent *api.Client, dc int) error {
	options := (&api.WriteOptions{}).WithContext(ctx)
	status := api.HealthCritical
	if slices.Contains(q.healthy, dc) {
		status = api.HealthPassing
	}
	_, err := agent.Catalog().Register(&api.CatalogRegistration{
		Node: failoverNode, Address: failoverAddress(dc), Service: &api.AgentService{ID: q.name, Service: q.name},
		Check: &api.AgentCheck{CheckID: q.name, Name: q.name, ServiceID: q.name, Status: status},
	}, options)
	if err != nil || dc != q.home {
		return err
	}
	_, _, err = agent.PreparedQuery().Create(&api.PreparedQueryDefinition{
		Name:    q.name,
		Service: api.ServiceQuery{Service: q.name, Failover: api.QueryFailoverOptions{NearestN: spec.MaxDatacenters}},
	}, options)
	if err != nil && strings.Contains(err.Error(), "aliases an existing query") {
		return nil // an earlier attempt succeeded
	}
	return err
}

// checkFailover finds the nearest datacenter of q.healthy that is set up and must be reachable, if any. It requires
// a response from that one, or from another of q.healthy that is at least as near. To allow for jitter, a round-trip
// time up to 20% plus 5 ms longer counts as equally near. Nothing is checked until q.home is set up.
func (w *wan) checkFailover(faults base.FaultLog, q failoverQuery, call time.Duration, response string) {
	ready := func(dc int) bool { return w.setUpAt[dc] > 0 && w.setUpAt[dc]+localLimit < call }
	i := slices.IndexFunc(q.healthy, func(dc int) bool { return ready(dc) && faults.Healthy(base.Route{From: q.home, To: dc}, call) })
	if i < 0 || !ready(q.home) {
		return
	}
	want := q.healthy[i]
	limit := q.rtt[want] + q.rtt[want]/5 + 5*time.Millisecond
	if !slices.ContainsFunc(q.healthy, func(dc int) bool { return q.rtt[dc] <= limit && response == failoverAddress(dc) }) {
		invariant.NearestFailover.Violate(w.World,
			"%s.query.consul gave %q, want %s of %s or a passing instance at least as near",
			q.name, response, failoverAddress(want), spec.DatacenterName(want))
	}
}
