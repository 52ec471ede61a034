package workload

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/impl/text"
	"tribune/linearizability"
	"tribune/scenarios/cluster"
	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
)

const (
	localLimit    = time.Second
	failFastLimit = 5 * time.Second
	wanPause      = 300 * time.Millisecond // mean pause between the operations of a client
	oncePrefix    = "once/"                // prefix of the keys that are written only once
)

// route holds the indexes of a client's datacenter and of the datacenter whose keys it uses.
type route struct{ from, to int }

func (r route) String() string {
	return spec.DatacenterName(r.from) + " to " + spec.DatacenterName(r.to)
}

// wan is the workload of scenarios with several datacenters. Each route has a client of its own, so that a client
// that waits on a dead link does not block the other routes.
type wan struct {
	*shared
	noResults
	routes       []route
	lastOK       map[route]time.Duration // start time of the last successful operation on the key k0
	lastVerified map[int]time.Duration   // start time of the last successful check of the write-once keys, by datacenter
	setUpAt      map[int]time.Duration   // when a datacenter got its failover services and queries
}

func newWAN(s *shared) Workload {
	w := &wan{
		shared: s,
		lastOK: map[route]time.Duration{}, lastVerified: map[int]time.Duration{}, setUpAt: map[int]time.Duration{},
	}
	for from := range s.Plan.Scenario.Datacenters {
		for to := range s.Plan.Scenario.Datacenters {
			w.routes = append(w.routes, route{from, to})
		}
	}
	return w
}

func describeWAN(s spec.Scenario) string {
	if len(s.Datacenters) == 0 {
		return ""
	}
	var b strings.Builder
	for i, dc := range s.Datacenters {
		fmt.Fprintf(&b, "%s has %s in %s.\n", spec.DatacenterName(i), text.Count(len(s.ServersOf(i)), "server"), dc.Region)
	}
	b.WriteString("Clients in each datacenter use the keys of all datacenters, " +
		"and resolve prepared queries that fail over.")
	if !hasTimingGuarantees(s) {
		b.WriteString("\nTheir response times are not checked: that needs the network \"lan\" without overrides, " +
			"fast disks, clocks at most 9 % slow, and a client timeout of at least " + failFastLimit.String() + ".")
	}
	return b.String()
}

// Start implements Workload.
func (w *wan) Start() (nodes []*sim.Node) {
	w.networks++
	start := func(name string, number int, work func(context.Context, *client, host.Network)) {
		agents := w.Plan.Endpoints()
		if dc := spec.DatacenterOf(name); dc > 0 {
			agents = w.Plan.Scenario.ServersOf(dc)
		}
		n := w.addNodeAt(name, cluster.ClientNetworks+w.networks, len(nodes)+1)
		n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
			c, err := w.newClientOf(agents, number, name, h.Network(), w.Timeout())
			if err == nil {
				work(ctx, c, h.Network())
			}
			return err
		})
		nodes = append(nodes, n)
	}
	for _, r := range w.routes {
		name, number := spec.WANClient(r.from, r.to)
		start(name, number, func(ctx context.Context, c *client, _ host.Network) {
			c.repeat(ctx, wanPause, func(ctx context.Context) { w.step(ctx, c, r) })
		})
	}
	for dc := range w.Plan.Scenario.Datacenters {
		start(spec.DatacenterName(dc)+"-dns", 0, w.resolveFailovers)
	}
	return nodes
}

// datacenterOfKey returns the datacenter of a key such as dc2/k0, and "" for a key such as k0.
func datacenterOfKey(key string) string {
	if dc, _, ok := strings.Cut(key, "/"); ok && strings.HasPrefix(dc, "dc") {
		return dc
	}
	return ""
}

// step executes one operation on a route, through a random agent.
func (w *wan) step(ctx context.Context, c *client, r route) {
	c.current = c.rng.IntN(len(c.apis))
	dc := spec.DatacenterName(r.to)
	o := linearizability.Op{Kind: linearizability.Get, Key: dc + "/k0", Mode: "consistent"}
	switch n := c.rng.IntN(8); {
	case n == 0 && r.from == r.to:
		w.verifyWriteOnceKeys(ctx, c, r.to)
		return
	case n < 3 && r.from != r.to:
		// The outcome does not matter: verifyWriteOnceKeys detects whether the write was applied twice.
		options := (&api.QueryOptions{Datacenter: dc}).WithContext(ctx)
		_, _, _, _ = c.apis[c.current].Txn().Txn(writeOnce(oncePrefix+c.newValue()), options)
		return
	case n < 4:
		o.Kind, o.Value = linearizability.Put, c.newValue()
	case n < 5:
		o.Kind, o.Value, o.Index = linearizability.CAS, c.newValue(), c.seen[o.Key]
	}
	o = c.operate(ctx, o)
	if o.Outcome == linearizability.OK {
		w.lastOK[r] = o.Call
	}
	if ctx.Err() == nil {
		w.checkResponse(w.faultLog(), r, o)
	}
}

// writeOnce returns a transaction that changes the key's ModifyIndex if it is applied a second time. A plain PUT
// would not, because setting the same value again leaves the index unchanged.
func writeOnce(key string) api.TxnOps {
	return api.TxnOps{
		{KV: &api.KVTxnOp{Verb: api.KVSet, Key: key, Value: []byte("first")}},
		{KV: &api.KVTxnOp{Verb: api.KVSet, Key: key}},
	}
}

// verifyWriteOnceKeys checks that no write-once key of the client's own datacenter was written twice.
func (w *wan) verifyWriteOnceKeys(ctx context.Context, c *client, dc int) {
	start := w.World.Now()
	pairs, _, err := c.apis[c.current].KV().List(oncePrefix, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
	if err == nil {
		w.checkWrittenOnce(pairs)
		w.lastVerified[dc] = start
	}
}

func (w *wan) checkWrittenOnce(pairs api.KVPairs) {
	for _, p := range pairs {
		if p.ModifyIndex != p.CreateIndex {
			invariant.RemoteWriteAtMostOnce.Violate(w.World, "%s was sent once, but applied at index %d and at %d",
				p.Key, p.CreateIndex, p.ModifyIndex)
		}
	}
}

// checkResponse checks an operation against the timing guarantees.
func (w *wan) checkResponse(faults faultLog, r route, o linearizability.Op) {
	took := o.Return - o.Call
	failed := o.Outcome != linearizability.OK
	switch {
	case !faults.datacenterHealthy(r.from, o.Call):
	case r.from == r.to && (failed || took > localLimit):
		invariant.LocalOperationsUndisturbed.Violate(w.World,
			"%s of %s at %s took %v with the outcome %s, although that "+
				"datacenter had no recent fault", o.Kind, o.Key, o.ServedBy, took, o.Outcome)
	case faults.dead(r, o.Call) && took >= failFastLimit:
		invariant.DeadLinkFailsFast.Violate(w.World, "a request from %v through %s hung for %v", r, o.ServedBy, took)
	case faults.healthy(r, o.Call) && failed:
		invariant.HealedLinkWorks.Violate(w.World, "a request from %v through %s failed: %s", r, o.ServedBy, o.Error)
	}
}

// Settle implements Workload.
func (w *wan) Settle(r *verdict.Recovered) {
	if len(w.routes) > 0 {
		r.Datacenters = w.Until(w.remaining(w.Plan.Scenario.Recovery.Converge.Duration), w.settled)
	}
}

// settled reports whether every route has worked, and all write-once keys were checked, since the faults and
// restores ended.
func (w *wan) settled() (bool, string) {
	for _, r := range w.routes {
		switch {
		case w.lastOK[r] <= w.healed:
			return false, fmt.Sprintf(
				"no operation on k0 from %v has begun and succeeded since the faults and restores ended", r)
		case w.lastVerified[r.to] <= w.healed:
			return false, fmt.Sprintf("the write-once keys of %s have not been read since the faults and restores ended",
				spec.DatacenterName(r.to))
		}
	}
	return true, ""
}
