package workload

import (
	"context"
	"sync"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
)

// One in uniqueOneIn of the puts and CAS operations goes to a unique key; see verdict.UniquePrefix.
const uniqueOneIn = 4

// A kvClient is one client of the workload keys.
type kvClient struct {
	keys   *keys
	client *base.Client
}

// run starts operations at the scenario's rate until ctx is done, and then waits for those that are under way.
func (c *kvClient) run(ctx context.Context) {
	k, client := c.keys, c.client
	if len(k.nodes) >= len(client.Endpoints) {
		client.Current = (client.Ordinal - 1) % len(client.Endpoints) // so that each agent has clients, even if they stick
	}
	mean := float64(len(k.nodes)) / k.Plan.Scenario.Workload.Rate * float64(time.Second)
	var requests sync.WaitGroup
	defer requests.Wait()
	period := k.Plan.Scenario.Workload.BurstEvery.Duration
	var steady time.Duration // when the last operation was due, without bursts
	for {
		last := steady
		// Uniformly distributed around the mean, so that clients do not run in lockstep.
		steady += time.Duration((0.5 + client.Rand.Float64()) * mean)
		base.Sleep(ctx, inBursts(steady, period)-inBursts(last, period))
		if ctx.Err() != nil {
			return
		}
		if k.mayOperate() {
			endpoint := c.nextEndpoint()
			o := k.generate(client)
			requests.Go(func() { c.operate(ctx, endpoint, o) })
		}
	}
}

// inBursts moves a time into the first eighth of its period. All clients start together, so their bursts coincide.
func inBursts(at, period time.Duration) time.Duration {
	const compression = 8
	if period == 0 {
		return at
	}
	return at.Truncate(period) + at%period/compression
}

// nextEndpoint chooses the agent of a request. Taking them in turn leaves none without requests during a fault.
func (c *kvClient) nextEndpoint() int {
	if !c.keys.Plan.Scenario.Workload.Stick {
		c.client.Current = (c.client.Current + 1) % len(c.client.Endpoints)
	}
	return c.client.Current
}

// operate executes a scheduled operation, and the writes that follow from it.
func (c *kvClient) operate(ctx context.Context, endpoint int, o linearizability.Op) {
	k, client := c.keys, c.client
	agent := client.Endpoints[endpoint]
	isWrite := o.Kind != linearizability.Get
	call := k.World.Now()
	skipped, admitted := k.throttle.admit(client.Number, agent, isWrite, call)
	if !admitted {
		return
	}
	var ok bool
	defer func() { k.throttle.release(client.Number, agent, call, ok) }()
	request := meter.Request{Write: isWrite, Skipped: skipped.all, Shed: skipped.shed}
	if !isWrite {
		ok = c.send(ctx, endpoint, o, request) == linearizability.OK
		return
	}

	twice := client.Rand.Float64() < k.Plan.Scenario.Workload.Twice
	if o.Value != "" && !twice && client.Rand.IntN(uniqueOneIn) == 0 {
		o = c.onUniqueKey(o)
	}
	ok = c.write(ctx, endpoint, o, request)
	if twice && ctx.Err() == nil {
		second := linearizability.Op{Kind: linearizability.Put, Key: o.Key, Value: client.NewValue()}
		ok = c.write(ctx, endpoint, second, meter.Request{Write: true})
	}
	if !ok {
		k.sender.retry(ctx, func() {
			c.write(ctx, c.nextEndpoint(), c.onUniqueKey(o), meter.Request{Write: true, Retry: true})
		})
	}
}

// write sends a write, to a unique key if its own has too many unfinished ones. It reports whether the write succeeded.
func (c *kvClient) write(ctx context.Context, endpoint int, o linearizability.Op, request meter.Request) bool {
	unfinished := c.keys.unfinished
	agent := c.client.Endpoints[endpoint]
	if !unfinished.hasRoom(o.Key, agent) {
		o = c.onUniqueKey(o)
	}
	w := unfinished.begin(o.Key, agent)
	outcome := c.send(ctx, endpoint, o, request)
	unfinished.end(w, outcome)
	return outcome == linearizability.OK
}

// onUniqueKey returns a write of the same kind as o, to a key that no other operation uses.
func (c *kvClient) onUniqueKey(o linearizability.Op) linearizability.Op {
	name := c.client.NewValue()
	o.Key = verdict.UniquePrefix + name
	if o.Value != "" {
		o.Value = name
		o.Index = 0 // a CAS creates the key
	}
	return o
}

// send executes and measures an operation. The end of ctx does not cancel it, which would look like a failure.
func (c *kvClient) send(ctx context.Context, endpoint int, o linearizability.Op, request meter.Request) linearizability.Outcome {
	request.Member, _ = c.keys.Observer.Meter.Index(c.client.Endpoints[endpoint]) // all endpoints are members

	// The measures follow an outage past the fault phase, so these requests keep the workload's timeout.
	timeout := c.keys.Cluster.Timeout()
	c.keys.sender.measure(request, func() bool {
		o = c.client.OperateAt(context.WithoutCancel(ctx), endpoint, timeout, o)
		return o.Outcome == linearizability.OK
	})
	return o.Outcome
}
