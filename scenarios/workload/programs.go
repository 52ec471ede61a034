package workload

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/consul/api/watch"
	"github.com/hashicorp/go-hclog"

	"tribune/impl/host"
	"tribune/scenarios/cluster"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

var programsGroup = Group{
	Key: "programs", Nodes: "u", Most: 3, Agents: true,
	Does: "use Lock, Semaphore, watch plans and TTL checks of Consul's Go client with a client agent, and run jobs under tribune lock",
}

const (
	programService  = "program"
	programTTL      = 10 * time.Second // TTL of a program's check
	programWait     = 30 * time.Second // wait time of its blocking queries
	programHoldTime = time.Second      // mean time for which it holds a slot
	programPause    = 10 * time.Second // mean pause before it requests the next slot
	// wakeLimit is the longest time for which a slot may stay free while a program waits for it. Consul's client
	// pauses for 5 s when it fails to acquire a lock that appears free.
	wakeLimit = 8 * time.Second
	// programRecoveryLimit is the time within which all programs must recover in a healed cluster. After errors the
	// client's watch plan pauses for up to 3 minutes.
	programRecoveryLimit = 4 * time.Minute
	// programCheckTime is how long Settle lets the programs run after all have recovered, to check the invariants.
	programCheckTime = 30 * time.Second
)

// programs is the workload of clients that use Consul's client as applications do. Each works with a client agent:
// it registers a service and keeps it alive by TTL updates, finds all such services with a watch plan, and takes
// a Lock and a slot of a Semaphore, which both wait with blocking queries. Each also has a job (programs_jobs.go).
// programs_holders.go checks the holders of all these.
type programs struct {
	*base.Env
	base.NoResults
	nodes      []*sim.Node
	all        []*program
	lock       slots
	semaphore  slots
	jobs       []*job // one for each program
	jobsEnded  bool
	routes     []*route
	contenders cluster.Lock // the lock of that group, or nil
}

func newPrograms(s *base.Env) Workload {
	w := &programs{
		Env:       s,
		nodes:     s.AddGroup(programsGroup),
		lock:      slots{name: "lock", limit: 1},
		semaphore: slots{name: "semaphore", limit: 2},
	}
	if len(w.nodes) > 0 {
		w.addJobs()
		w.contenders = s.Cluster.Lock
		s.Cluster.Lock = w
	}
	return w
}

// agentOf returns the client agent of the program with index i.
func (w *programs) agentOf(i int) string {
	agents := w.Plan.AgentNames()
	return agents[i%len(agents)]
}

// Start implements Workload.
func (w *programs) Start() []*sim.Node {
	if len(w.nodes) == 0 {
		return nil
	}
	w.Cluster.Every(workerPause, w.startWorkers)
	w.Cluster.Every(routeInterval, w.observeRoutes)
	for i, n := range w.nodes {
		n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
			c, err := w.NewAPIClient(n.Name(), w.agentOf(i), h.Network(), w.QueryTimeout(programWait), programWait)
			if err != nil {
				return err
			}
			operator, err := w.NewClientOf(w.Plan.ServerNames(), 0, n.Name(), h.Network(), w.QueryTimeout(programWait))
			if err != nil {
				return err
			}
			go w.jobs[i].expelHolders(ctx, operator)
			p := &program{programs: w, name: n.Name(), client: c, route: w.newRoute(n.Name(), w.agentOf(i))}
			w.all = append(w.all, p)
			return p.run(ctx)
		})
	}
	return w.nodes
}

// Settle implements Workload.
func (w *programs) Settle(r *verdict.Recovered) {
	if len(w.nodes) == 0 {
		return
	}
	r.Programs = w.Cluster.Until(programRecoveryLimit, w.settled)
	w.stopWorkers()
	if r.Programs.OK {
		w.lock.recovered = true
		w.semaphore.recovered = true
		time.Sleep(programCheckTime)
	}
}

// settled reports whether every program has had the lock and a slot since the faults and restores ended, and
// finds the services of all programs, and whether each job has had a holder since.
func (w *programs) settled() (bool, string) {
	var names []string
	for _, p := range w.all {
		names = append(names, p.name)
	}
	slices.Sort(names)
	for _, p := range w.all {
		switch {
		case p.lockAcquired <= w.Healed:
			return false, p.name + " has not acquired the lock since the faults and restores ended"
		case p.slotAcquired <= w.Healed:
			return false, p.name + " has not acquired a semaphore slot since the faults and restores ended"
		case !slices.Equal(p.found, names):
			return false, fmt.Sprintf("%s finds the services of %v, but those of %v are alive", p.name, p.found, names)
		}
	}
	for _, j := range w.jobs {
		if len(j.holders) == 0 && j.lastHeld <= w.Healed {
			return false, "the " + j.name + " has had no holder since the faults and restores ended"
		}
	}
	return true, ""
}

// program is one client of the programs workload.
type program struct {
	*programs
	name         string
	client       *api.Client
	route        *route
	lockAcquired time.Duration // the last time at which it got the lock
	slotAcquired time.Duration // likewise for a slot of the semaphore
	found        []string      // the programs whose service its watch plan reports as passing
}

func (p *program) run(ctx context.Context) error {
	plan, err := watch.Parse(map[string]any{"type": "service", "service": programService, "passingonly": true})
	if err != nil {
		return err
	}
	plan.Handler = p.handleWatch
	lock, err := p.client.LockOpts(&api.LockOptions{Key: "programs/lock", LockWaitTime: programWait})
	if err != nil {
		return err
	}
	semaphore, err := p.client.SemaphoreOpts(&api.SemaphoreOptions{Prefix: "programs/semaphore",
		Limit: p.semaphore.limit, SemaphoreWaitTime: programWait})
	if err != nil {
		return err
	}
	var heldSlots sync.WaitGroup
	go func() { _ = plan.RunWithClientAndHclog(p.client, hclog.NewNullLogger()) }() // it returns nil after Stop
	go p.compete(ctx, &p.lock, &p.lockAcquired, &heldSlots, lock.Lock, lock.Unlock)
	go p.compete(ctx, &p.semaphore, &p.slotAcquired, &heldSlots, semaphore.Acquire, semaphore.Release)
	p.serve(ctx)
	plan.Stop()
	heldSlots.Wait() // a blocking query in flight ends with the process
	return nil
}

// handleWatch is the handler of the watch plan.
func (p *program) handleWatch(_ uint64, result any) {
	p.found = nil
	entries, _ := result.([]*api.ServiceEntry) // nil: no service
	for _, e := range entries {
		p.found = append(p.found, e.Service.ID)
	}
	slices.Sort(p.found)
	p.World.Recordf(trace.Op, p.name, "", "watch plan: %v", p.found)
}

// compete takes a slot repeatedly, holds it for a while, and releases it. It stores the time of each acquisition in
// acquiredAt. heldSlots lets run wait for the release.
func (p *program) compete(ctx context.Context, s *slots, acquiredAt *time.Duration, heldSlots *sync.WaitGroup,
	acquire func(stop <-chan struct{}) (lost <-chan struct{}, err error), release func() error,
) {
	rng := p.World.Stream(s.name + " of " + p.name)
	jitter := func(d time.Duration) time.Duration { return d/2 + time.Duration(rng.Int64N(int64(d))) }
	for ctx.Err() == nil {
		waitStart := p.World.Now()
		lost, err := acquire(ctx.Done())
		if err != nil || lost == nil {
			p.World.Recordf(trace.Op, p.name, "", "%s: %v", s.name, err)
			base.Sleep(ctx, base.RetryDelay)
			continue
		}
		heldSlots.Add(1)
		*acquiredAt = p.World.Now()
		h := &tenure{route: p.route}
		p.recordAcquire(s, h, waitStart)
		select {
		case <-lost:
		case <-ctx.Done():
		case <-time.After(jitter(programHoldTime)):
		}
		p.recordStop(s, h) // another program may get the slot before the response to the release arrives
		p.recordRelease(s, p.name, release())
		heldSlots.Done()
		base.Sleep(ctx, jitter(programPause))
	}
}

// serve keeps the service alive until the program is stopped, and then deregisters it.
func (p *program) serve(ctx context.Context) {
	agent := p.client.Agent()
	service := &api.AgentServiceRegistration{
		ID:    p.name,
		Name:  programService,
		Check: &api.AgentServiceCheck{TTL: programTTL.String(), Status: api.HealthPassing},
	}
	for ctx.Err() == nil {
		if err := agent.UpdateTTL("service:"+p.name, "", api.HealthPassing); err != nil {
			err = errors.Join(err, agent.ServiceRegister(service)) // the agent may have lost its data
			p.World.Recordf(trace.Op, p.name, "", "service: %v", err)
		}
		base.Sleep(ctx, programTTL/4)
	}
	err := ignoreUnknownService(agent.ServiceDeregister(p.name))
	p.World.Recordf(trace.Op, p.name, "", "deregister service: %v", err)
}
