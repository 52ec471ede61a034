package workload

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/cli"
	"tribune/impl/host"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/kernel"
	"tribune/sim/trace"
)

const (
	// longJobTime outlasts the expiry of a session and its lock-delay, so a holder that is not told of them meets its successor.
	longJobTime = 2 * time.Minute
	// shortJobOneIn is the share of the holders that finish after programHoldTime, so that locks also pass on during faults.
	shortJobOneIn = 3
	// workerPause is the time after which a worker that has exited starts again.
	workerPause = 2 * time.Second
	// childStartTime covers the system calls that `tribune lock` makes after the start of its child.
	childStartTime = time.Second
)

// A job is long work of a program that must run in one place at a time. It has a worker at each server and at the
// program's client agent, so wherever a fault leaves the cluster working, a rival takes the lock as soon as it can.
type job struct {
	slots
	prefix   string
	workers  []*worker
	first    *worker       // starts before the others
	lastHeld time.Duration // when a holder last began or stopped, or 0
	expel    chan struct{} // asks the program to destroy the holder's session
}

func (j *job) key() string { return path.Join(j.prefix, ".lock") }

// A worker is a machine that competes for a job. Each of its processes takes the lock at most once, with all defaults:
// either by `tribune lock`, or by the Lock of Consul's Go client.
type worker struct {
	*programs
	job         *job
	machine     *sim.Node
	route       *route
	rng         *rand.Rand
	usesCommand bool   // in its next process
	child       *child // nil unless `tribune lock` runs one
}

// A child is the command of a `tribune lock`. It stands for a shell that passes no signal on to the program that does the job.
type child struct {
	started       time.Duration
	groupSignaled <-chan struct{} // closed once that program has got a signal
}

// addJobs adds a job for each program. Their first holders differ in their agent or their means, as far as possible. So
// with three servers, eight programs have both kinds of holders at the leader, at each follower and at a client agent.
func (w *programs) addJobs() {
	addNode := w.NewConfiguredNetwork()
	places := len(w.Plan.ServerNames()) + 1
	starts := w.World.Stream("first holders").Perm(2 * places)
	for i, n := range w.nodes {
		j := &job{
			slots:  slots{name: "job of " + n.Name(), limit: 1},
			prefix: "programs/jobs/" + n.Name(),
			expel:  make(chan struct{}, 1),
		}
		for _, agent := range append(w.Plan.ServerNames(), w.agentOf(i)) {
			name := n.Name() + "-" + agent
			k := &worker{programs: w, job: j, route: w.newRoute(name, agent), rng: w.World.Stream("worker " + name)}
			k.usesCommand = k.rng.IntN(2) == 0
			k.machine = addNode(sim.NodeConfig{Name: name, Commands: k.runChild})
			j.workers = append(j.workers, k)
		}
		start := starts[i%len(starts)]
		j.first = j.workers[start%places]
		j.first.usesCommand = start < places
		w.jobs = append(w.jobs, j)
	}
}

// startWorkers starts the workers that do not run, as a supervisor would.
func (w *programs) startWorkers() {
	if w.jobsEnded {
		return
	}
	hasStarted := w.World.Now() > w.FaultLog().StartupTime()
	for _, j := range w.jobs {
		isOpen := j.lastHeld > 0 || hasStarted
		for _, k := range j.workers {
			mayCompete := isOpen || k == j.first
			if mayCompete && !k.machine.Running() {
				w.Cluster.StopClient(k.machine) // reports a panic of the last process
				k.machine.Start(k.run)
			}
		}
	}
}

// stopWorkers ends all jobs. It kills half of the holders that are a `tribune lock`, as a caller's timeout would.
func (w *programs) stopWorkers() {
	w.jobsEnded = true
	var stopping sync.WaitGroup
	for _, j := range w.jobs {
		for _, k := range j.workers {
			if k.runsChild() && k.rng.IntN(2) == 0 {
				k.killCommand()
			}
			stopping.Go(func() { w.Cluster.StopClient(k.machine) })
		}
	}
	stopping.Wait()
}

// runsChild reports whether the worker is a `tribune lock` that has finished starting its child.
func (k *worker) runsChild() bool {
	return k.machine.Running() && k.child != nil && k.World.Now() > k.child.started+childStartTime
}

// killCommand kills `tribune lock`. Its session will end, so its job must stop.
func (k *worker) killCommand() {
	k.machine.Kill()
	select {
	case <-k.child.groupSignaled:
	default:
		invariant.Slots.Violate(k.World, "the %s runs on at %s without the lock: tribune lock was killed, and the "+
			"process group of its child got no signal", k.job.name, k.route.node)
	}
	k.job.holders = slices.DeleteFunc(k.job.holders, func(h *tenure) bool { return h.route == k.route })
	k.job.requestExpulsion() // otherwise the session would expire during later checks, which expect no writes
}

// run is one process of a worker.
func (k *worker) run(ctx context.Context, _ host.Host, _ *slog.Logger) error {
	k.child = nil // a fault may have ended the last process
	address := net.JoinHostPort(k.route.agent, fmt.Sprint(base.HTTPPort))
	if k.usesCommand {
		k.runCommand(ctx, address)
	} else if err := k.runGoClient(ctx, address); err != nil {
		k.World.Recordf(trace.Op, k.route.node, "", "%s: %v", k.job.name, err)
	}
	return nil
}

// runCommand runs `tribune lock`, which gets SIGTERM when ctx ends.
func (k *worker) runCommand(ctx context.Context, address string) {
	var stderr strings.Builder
	env := cli.Env{Program: "tribune", Stdout: io.Discard, Stderr: &stderr}
	env.Stops = func(parent context.Context) (stopped, forced context.Context, release func()) {
		return ctx, parent, func() {}
	}
	status := cli.Run(env, []string{"lock", "-http-addr", address, k.job.prefix, "work"})
	k.World.Recordf(trace.Op, k.route.node, "", "tribune lock exits with status %d: %q", status, stderr.String())
}

// runChild is the child of `tribune lock`. Its context ends at SIGTERM.
func (k *worker) runChild(ctx context.Context, _ host.Command) (status int, err error) {
	k.child = &child{started: k.World.Now(), groupSignaled: kernel.GroupSignaled(ctx)}
	k.work(ctx, nil)
	k.child = nil
	return 0, nil
}

func (k *worker) runGoClient(ctx context.Context, address string) error {
	client, err := api.NewClient(&api.Config{Address: address})
	if err != nil {
		return err
	}
	lock, err := client.LockKey(k.job.key())
	if err != nil {
		return err
	}
	lost, err := lock.Lock(ctx.Done())
	if lost == nil {
		return err
	}
	k.work(ctx, lost)
	return lock.Unlock()
}

// work does the job until it is finished, ctx ends or lost is closed.
func (k *worker) work(ctx context.Context, lost <-chan struct{}) {
	j := k.job
	length := longJobTime
	if j.lastHeld > 0 && k.rng.IntN(shortJobOneIn) == 0 {
		length = programHoldTime
	}
	h := &tenure{route: k.route, isCommand: k.usesCommand}
	j.lastHeld = k.World.Now()
	k.recordAcquire(&j.slots, h, j.lastHeld)
	select {
	case <-lost:
	case <-ctx.Done():
	case <-time.After(length):
	}
	j.lastHeld = k.World.Now()
	k.recordStop(&j.slots, h)
	k.usesCommand = !k.usesCommand
}

// Holder implements cluster.Lock. It returns the holder among the contenders if there is one, and otherwise
// the latest holder of the first job that has one.
func (w *programs) Holder() string {
	if w.contenderHolds() {
		return w.contenders.Holder()
	}
	for _, j := range w.jobs {
		if n := len(j.holders); n > 0 {
			return j.holders[n-1].node
		}
	}
	return ""
}

func (w *programs) contenderHolds() bool { return w.contenders != nil && w.contenders.Holder() != "" }

// DestroySession implements cluster.Lock, for the holders of all jobs and the holder among the contenders.
func (w *programs) DestroySession() {
	if w.contenderHolds() {
		w.contenders.DestroySession()
	}
	for _, j := range w.jobs {
		j.requestExpulsion()
	}
}

// requestExpulsion asks the job's program to destroy the holder's session.
func (j *job) requestExpulsion() {
	select {
	case j.expel <- struct{}{}:
	default: // an earlier request is still queued
	}
}

// expelHolders destroys the session of the job's holder on each request. It asks all servers of c at once, since a fault
// may leave only one of them working.
func (j *job) expelHolders(ctx context.Context, c *base.Client) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-j.expel:
		}
		var asking sync.WaitGroup
		for i, server := range c.APIs {
			asking.Go(func() {
				err := j.destroyHolder(server)
				c.World.Recordf(trace.Op, c.Name, c.Endpoints[i], "%s: destroy the holder's session: %v", j.name, err)
			})
		}
		asking.Wait()
	}
}

func (j *job) destroyHolder(server *api.Client) error {
	pair, _, err := server.KV().Get(j.key(), &api.QueryOptions{AllowStale: true})
	if pair == nil || pair.Session == "" {
		return err
	}
	_, err = server.Session().Destroy(pair.Session, nil)
	return err
}
