package workload

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/internal/meter"
	"tribune/scenarios/workload/internal/base"
	"tribune/sim"
	"tribune/sim/trace"
)

const (
	loopback         = "127.0.0.1"
	residentInterval = time.Second // between two writes of a resident, and between two reads
	// residentRetry is the pause before a resident repeats a request that failed. It is the precision with which
	// the end of an outage is known.
	residentRetry = 100 * time.Millisecond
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

	lastWrite time.Duration // when a write last succeeded
	retrying  bool          // a goroutine repeats a failed write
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

// useKey writes and reads a key at a fixed rate. It does not wait for responses, which would leave the slow periods
// with the fewest samples (coordinated omission).
func (r *resident) useKey(ctx context.Context, kv *api.KV) {
	key := "resident/" + r.node.Name()
	write := func(ctx context.Context) error {
		pair := &api.KVPair{Key: key, Value: []byte(r.World.Now().String())}
		_, err := kv.Put(pair, (&api.WriteOptions{}).WithContext(ctx))
		r.writeErr = err
		if err == nil {
			r.wrote = true
			r.lastWrite = r.World.Now()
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
	for r.writing && r.alive() {
		requests.Go(func() {
			if !r.time(ctx, meter.Request{Write: true}, write) {
				r.retry(ctx, write)
			}
		})
		base.Sleep(ctx, residentInterval/2)
		requests.Go(func() { r.time(ctx, meter.Request{}, read) })
		base.Sleep(ctx, residentInterval/2)
	}
	requests.Wait()
}

// retry repeats a write that has just failed until some write succeeds, unless another goroutine already does so.
// Otherwise the shortest outage would last until the next regular write.
func (r *resident) retry(ctx context.Context, write func(context.Context) error) {
	if r.retrying {
		return
	}
	r.retrying = true
	defer func() { r.retrying = false }()
	for failed := r.World.Now(); r.writing && r.alive() && r.lastWrite <= failed; {
		base.Sleep(ctx, residentRetry)
		r.time(ctx, meter.Request{Write: true, Retry: true}, write)
	}
}

// time sends a request, passes its outcome to the meter, and reports whether it succeeded.
func (r *resident) time(ctx context.Context, request meter.Request, send func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(ctx, r.Cluster.Timeout())
	defer cancel()
	request.Member = r.member
	request.Local = true
	request.Crashes = r.crashes
	request.Call = r.World.Now()
	request.OK = send(ctx) == nil
	request.Return = r.World.Now()
	if r.alive() {
		r.Observer.Meter.AddRequest(request)
	}
	return request.OK
}
