package workload

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
	"tribune/sim"
	"tribune/sim/trace"
)

const (
	loopback         = "127.0.0.1"
	residentInterval = time.Second // between two writes of a resident, and between two reads
)

// A residence is the machine of an agent, with the tasks of the application on it.
type residence struct {
	node   *sim.Node
	member int // its index in the meter

	resolves, holds, writes bool

	wrote    bool  // a write of some resident has succeeded
	writeErr error // of the last write

	current *resident // nil while the machine has no power
}

// A resident is an application, from its start until its machine loses power; see residents.
//
// A simulated machine runs one process, that of its agent. So the goroutines of a resident belong to the world, and
// use only the machine's sockets. What stops or pauses the agent does not affect them.
type resident struct {
	*residents
	*residence
	crashes int // of the machine, before the resident started
	cancel  context.CancelFunc
	sender  sender
}

// alive reports whether the resident's machine has had power since its start. What a dead resident's requests return
// must not be measured.
func (r *resident) alive() bool { return r.node.Crashes() == r.crashes }

// active reports whether the resident's tasks continue.
func (r *resident) active() bool { return r.alive() && !r.done() }

// run performs the resident's tasks.
func (r *resident) run(ctx context.Context) {
	transport := &http.Transport{DialContext: r.node.Stack().Dial}
	defer transport.CloseIdleConnections()
	client, err := api.NewClient(&api.Config{
		Address:    net.JoinHostPort(loopback, fmt.Sprint(base.HTTPPort)),
		HttpClient: &http.Client{Transport: transport},
	})
	if err != nil { // the KV clients cannot start either, which fails the run
		r.World.Recordf(trace.Op, r.node.Name(), "", "the resident cannot start: %v", err)
		return
	}
	phase := r.World.Stream(fmt.Sprint("resident ", r.node.Name(), " ", r.crashes)).Float64()
	var tasks sync.WaitGroup
	start := func(interval time.Duration, task func()) {
		tasks.Go(func() {
			base.Sleep(ctx, time.Duration(phase*float64(interval))) // so that residents do not run in lockstep
			task()
		})
	}
	if r.resolves {
		start(r.lookupInterval, func() { r.resolveService(ctx) })
	}
	if r.resolves && r.Plan.Scenario.FailsOver() {
		start(r.lookupInterval, func() { r.resolveQuery(ctx, client.PreparedQuery()) })
	}
	if r.holds {
		start(residentInterval, func() { r.holdLock(ctx, client) })
	}
	if r.writes {
		start(residentInterval, func() { r.useKey(ctx, client.KV()) })
	}
	tasks.Wait()
}

// useKey writes and reads a key at a fixed rate.
func (r *resident) useKey(ctx context.Context, kv *api.KV) {
	key := "resident/" + r.node.Name()
	write := func(ctx context.Context) error {
		pair := &api.KVPair{Key: key, Value: []byte(r.World.Now().String())}
		_, err := kv.Put(pair, (&api.WriteOptions{}).WithContext(ctx))
		r.writeErr = err
		if err == nil {
			r.wrote = true
		}
		return err
	}
	read := func(ctx context.Context) error {
		mode := r.Plan.Scenario.Workload.Reads
		options := &api.QueryOptions{AllowStale: mode == "stale", RequireConsistent: mode == "consistent"}
		_, _, err := kv.Get(key, options.WithContext(ctx))
		return err
	}
	var requests sync.WaitGroup
	for r.mayWrite() {
		requests.Go(func() {
			if !r.time(ctx, meter.Request{Write: true}, write) {
				r.sender.retry(ctx, func() { r.time(ctx, meter.Request{Write: true, Retry: true}, write) })
			}
		})
		base.Sleep(ctx, residentInterval/2)
		requests.Go(func() { r.time(ctx, meter.Request{}, read) })
		base.Sleep(ctx, residentInterval/2)
	}
	requests.Wait()
}

// mayWrite reports whether the resident still uses its key.
func (r *resident) mayWrite() bool { return r.writing && r.alive() }

// time sends a request with the scenario's timeout, measures it, and reports whether it succeeded.
func (r *resident) time(ctx context.Context, request meter.Request, send func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(ctx, r.Cluster.Timeout())
	defer cancel()
	return r.sender.measure(request, func() bool { return send(ctx) == nil })
}

// record passes a request that has returned to the meter.
func (r *resident) record(request meter.Request) {
	request.Member = r.member
	request.Local = true
	request.Crashes = r.crashes
	if r.alive() {
		r.Observer.Meter.AddRequest(request)
	}
}
