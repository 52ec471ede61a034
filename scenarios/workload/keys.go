package workload

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/impl/text"
	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/internal/base"
	"tribune/sim"
)

// keys is the workload of clients that read and write keys.
type keys struct {
	*base.Env
	base.NoResults
	nodes         []*sim.Node
	probe, reader *sim.Node // see probe.go
}

func newKeys(s *base.Env) Workload {
	k := &keys{Env: s, nodes: s.AddNodes("c", s.Plan.Scenario.Topology.Clients)}
	k.probe = s.AddNode("probe")
	k.reader = s.AddNode("reader")
	return k
}

func describeKeys(s spec.Scenario) string {
	w := s.Workload
	var b strings.Builder
	var mix []string
	for _, name := range slices.Sorted(maps.Keys(w.Mix)) {
		if n := w.Mix[name]; n > 0 {
			mix = append(mix, fmt.Sprintf("%s %d", name, n))
		}
	}
	fmt.Fprintf(&b,
		"Together the clients aim for %g operations/s on %s (weights: %s), with %s reads, and talk to %s.\n",
		w.Rate, text.Count(w.Keys, "key"), strings.Join(mix, ", "), w.Reads, w.Via)
	onFailure := "switches to a random one of them after an error"
	if w.Stick {
		onFailure = "stays with one of them"
	}
	fmt.Fprintf(&b, "Each abandons an operation after %v, and %s.", w.Timeout, onFailure)
	if w.MaxStale.Duration > 0 {
		fmt.Fprintf(&b, "\nStale reads, and the DNS of client agents, allow data to be %v old.", w.MaxStale)
	}
	if w.Twice > 0 {
		fmt.Fprintf(&b, "\nWith probability %g a write is followed at once by another write to the same key.", w.Twice)
	}
	return b.String()
}

// Start implements Workload.
func (k *keys) Start() []*sim.Node {
	return k.StartClients(k.nodes, 1, k.work)
}

// Report implements Workload.
func (k *keys) Report(r *verdict.Result) { r.History = k.History }

// work executes one operation after the other, with pauses derived from the scenario's rate. It skips operations
// while a restore could still undo them.
func (k *keys) work(ctx context.Context, c *base.Client) {
	w := k.Plan.Scenario.Workload
	if w.Stick && len(k.nodes) >= len(c.Endpoints) {
		c.Current = (c.Ordinal - 1) % len(c.Endpoints) // so that each side of a partition has clients
	}
	mean := float64(len(k.nodes)) / w.Rate * float64(time.Second)
	for {
		// Uniformly distributed around the mean, so that clients do not run in lockstep.
		base.Sleep(ctx, time.Duration((0.5+c.Rand.Float64())*mean))
		if ctx.Err() != nil {
			return
		}
		if k.RestoresPending > 0 {
			continue
		}
		o := c.Operate(ctx, k.generate(c))
		if o.Kind != linearizability.Get && w.Twice > 0 && c.Rand.Float64() < w.Twice {
			c.Operate(ctx, linearizability.Op{Kind: linearizability.Put, Key: o.Key, Value: c.NewValue()})
		}
	}
}

// generate returns the next operation of a client.
func (k *keys) generate(c *base.Client) linearizability.Op {
	w := c.Plan.Scenario.Workload
	o := linearizability.Op{Key: fmt.Sprintf("k%d", c.Rand.IntN(w.Keys)), Mode: w.Reads}
	total := 0
	for _, name := range spec.Operations() {
		total += w.Mix[name]
	}
	n := c.Rand.IntN(total)
	for _, name := range spec.Operations() {
		if n -= w.Mix[name]; n < 0 {
			o.Kind = linearizability.Kind(name)
			break
		}
	}
	if o.Mode == "stale" {
		o.MaxStale = w.MaxStale.Duration
	}
	useSeen := c.Rand.IntN(4) > 0
	switch o.Kind {
	case linearizability.CAS, linearizability.DeleteCAS:
		if index := c.Seen[o.Key]; useSeen || o.Kind == linearizability.DeleteCAS {
			o.Index = index
		}
		if o.Kind == linearizability.DeleteCAS && o.Index == 0 {
			o.Kind = linearizability.CAS
		}
	}
	if o.Kind == linearizability.Put || o.Kind == linearizability.CAS {
		o.Value = c.NewValue()
	}
	return o
}
