package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"tribune/impl/host"
	"tribune/scenarios/internal/apimodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/trace"
)

var fuzzersGroup = Group{
	Key: spec.Fuzzers, Nodes: "fuzz", Least: 1, Most: 2,
	Does: "send every kind of request, valid or not, on a few shared names; a reference model checks the responses",
}

const (
	fuzzEvery   = 300 * time.Millisecond // between the bursts of a client
	watchEvery  = time.Second            // between its series of blocking queries
	fuzzTimeout = 3 * time.Second        // of a request, beyond its wait
	maxInFlight = 3
	auditLimit  = 30 * time.Second
)

// fuzzers is the workload of package apimodel.
type fuzzers struct {
	*shared
	nodes     []*sim.Node
	generator *apimodel.Generator
	ops       []apimodel.Op
	epoch     time.Time
}

func newFuzzers(s *shared) Workload {
	scenario := s.Plan.Scenario
	return &fuzzers{
		shared: s, nodes: s.addGroup(fuzzersGroup),
		generator: apimodel.NewGenerator(s.World.Stream("fuzzers"), apimodel.Features{
			ACLs:      scenario.HasACLs(),
			Autopilot: scenario.Workload.Groups[spec.Restorers] == 0, // Consul's snapshot has other settings
		}),
	}
}

// Start implements Workload.
func (w *fuzzers) Start() []*sim.Node {
	for _, n := range w.nodes {
		w.startFuzzer(n, func(ctx context.Context, f *fuzzer) {
			defer f.running.Wait()
			f.running.Go(func() { f.repeat(ctx, watchEvery, f.watch) })
			f.repeat(ctx, fuzzEvery, f.burst)
		})
	}
	return w.nodes
}

func (w *fuzzers) startFuzzer(n *sim.Node, run func(context.Context, *fuzzer)) {
	n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		w.epoch = time.Now().Add(-w.World.Now()) // the clocks of clients are exact
		transport := &http.Transport{DialContext: h.Network().Dial, DisableCompression: true,
			MaxIdleConnsPerHost: maxInFlight + 1}
		defer transport.CloseIdleConnections()
		for w.Plan.Scenario.HasACLs() && w.management == "" && ctx.Err() == nil {
			sleep(ctx, retryEvery) // until a tenant has bootstrapped
		}
		c := &client{shared: w.shared, name: n.Name(), agents: w.Plan.Endpoints(), rng: w.World.Stream("client " + n.Name())}
		run(ctx, &fuzzer{client: c, group: w, transport: w.counted(n.Name(), transport)})
		return nil
	})
}

// Settle implements Workload. It reads the whole state, so that every write is followed by a read.
func (w *fuzzers) Settle(*verdict.Recovered) {
	if len(w.nodes) == 0 {
		return
	}
	w.startFuzzer(w.nodes[0], func(ctx context.Context, f *fuzzer) {
		ctx, cancel := context.WithTimeout(ctx, auditLimit)
		defer cancel()
		for _, r := range w.generator.Audit() {
			for f.send(ctx, r).Index == 0 && ctx.Err() == nil {
				sleep(ctx, retryEvery)
			}
		}
	})
	w.nodes[0].Wait()
}

// fuzzer sends the requests as they are: Consul's Go client would refuse or correct many of them.
type fuzzer struct {
	*client
	group     *fuzzers
	transport http.RoundTripper
	running   sync.WaitGroup
	inFlight  int // requests of bursts
}

// burst sends a request, or several at once so that they race. It does not wait for them: a server that is paused
// then gets requests that began after its successor's writes.
func (f *fuzzer) burst(ctx context.Context) {
	for n := []int{1, 1, 1, maxInFlight}[f.rng.IntN(4)]; n > 0 && f.inFlight < maxInFlight; n-- {
		r := f.group.generator.Next()
		f.inFlight++
		f.running.Go(func() {
			f.send(ctx, r)
			f.inFlight--
		})
	}
}

// watch sends a read, and follows it with a few blocking queries.
func (f *fuzzer) watch(ctx context.Context) {
	r := f.group.generator.Watch()
	index := f.send(ctx, r).Index
	for n := 1 + f.rng.IntN(2); n > 0 && index > 0 && ctx.Err() == nil; n-- {
		if f.rng.IntN(20) == 0 {
			index += 1 << 30 // as from a cluster that had a longer log
		}
		index = f.send(ctx, r.Blocking(index, time.Duration(1+f.rng.IntN(6))*time.Second)).Index
	}
}

// send sends a request to any agent, and records the operation.
func (f *fuzzer) send(ctx context.Context, r apimodel.Request) apimodel.Op {
	o := apimodel.Op{Request: r, Client: f.name, Agent: f.agents[f.rng.IntN(len(f.agents))], Call: f.World.Now()}
	f.World.Recordf(trace.Op, f.name, o.Agent, "%v", r)
	if err := f.exchange(ctx, &o); err != nil {
		o.Status, o.Body, o.Index, o.Abandoned = 0, []byte(err.Error()), 0, ctx.Err() != nil
	}
	o.Return = f.World.Now()
	f.World.Recordf(trace.Op, f.name, o.Agent, "request of %v returns %d at index %d: %.200q", o.Call, o.Status, o.Index, o.Body)
	f.group.generator.Learn(o)
	f.group.ops = append(f.group.ops, o)
	return o
}

func (f *fuzzer) exchange(ctx context.Context, o *apimodel.Op) error {
	ctx, cancel := context.WithTimeout(ctx, fuzzTimeout+2*o.Wait())
	defer cancel()
	request, err := o.HTTP(ctx, net.JoinHostPort(o.Agent, fmt.Sprint(httpPort)), f.management)
	if err != nil {
		return err
	}
	response, err := f.transport.RoundTrip(request)
	if err != nil {
		return err
	}
	o.Status = response.StatusCode
	o.Index, _ = strconv.ParseUint(response.Header.Get("X-Consul-Index"), 10, 64) // 0 if there is none
	o.Body, err = io.ReadAll(response.Body)
	return errors.Join(err, response.Body.Close())
}
