//go:build linux

package main

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// A path is the way that requests take through a cluster of three servers: an operation, and where its clients connect.
type path struct {
	name    operation // in the results
	op      operation
	clients int
	via     role
	setup   setup
}

const (
	pathServers   = 3 // the size of the clusters
	turnsPerRound = 3 // each gives a value
)

// The lightest and the heaviest load of writes.
const (
	sequentialWrite operation = "KV write at the leader, 1 client"
	concurrentWrite operation = "KV write at all servers, 64 clients"
)

// Two paths that are compared with each other. The writes go to all servers, and change the keys that are read.
const (
	followerRead     operation = "KV read through a follower, 16 clients"
	readBesideWrites operation = followerRead + ", beside 100 writes / s"
	writeRate                  = 100
)

// role selects the servers to which the clients of a path connect.
type role int

const (
	viaAll role = iota // round-robin
	viaLeader
	viaFollower // one of them
	viaAgent    // the client agent; without one, the followers
)

// A setup says how the servers of a path run. Each setup has its own clusters.
type setup string

const (
	plainSetup     setup = "plain"
	slowDiskSetup  setup = "slow disk" // see slowdisk.go
	protectedSetup setup = "protected" // with ACLs and encryption

	agentSetup          setup = "client agent" // see clientagent.go
	protectedAgentSetup setup = "protected client agent"
)

func directSetups() []setup { return []setup{plainSetup, slowDiskSetup, protectedSetup} }

func agentSetups() []setup { return []setup{agentSetup, protectedAgentSetup} }

func setups() []setup { return append(directSetups(), agentSetups()...) }

func paths() []path { return append(directPaths(), agentPaths()...) }

func directPaths() []path {
	return []path{
		{sequentialWrite, kvWrite, 1, viaLeader, plainSetup},
		{"KV write at the leader, 16 clients", kvWrite, 16, viaLeader, plainSetup},
		{"KV write at the leader, 64 clients", kvWrite, 64, viaLeader, plainSetup},
		{sequentialWrite + onSlowDisk, kvWrite, 1, viaLeader, slowDiskSetup},
		{"KV write at the leader, 16 clients" + onSlowDisk, kvWrite, 16, viaLeader, slowDiskSetup},
		{"KV write at the leader, 64 clients" + onSlowDisk, kvWrite, 64, viaLeader, slowDiskSetup},
		{"KV write at all servers, 16 clients", kvWrite, 16, viaAll, plainSetup},
		{concurrentWrite, kvWrite, 64, viaAll, plainSetup},
		{"KV read at the leader, 1 client", kvRead, 1, viaLeader, plainSetup},
		{"KV read at the leader, 16 clients", kvRead, 16, viaLeader, plainSetup},
		{followerRead, kvRead, 16, viaFollower, plainSetup},
		{readBesideWrites, kvRead, 16, viaFollower, plainSetup},
		{"consistent KV read with ACLs and TLS, 16 clients", kvConsistent, 16, viaAll, protectedSetup},
	}
}

// selectedPaths returns the paths to measure that have one of the given setups.
func (o options) selectedPaths(setups ...setup) (selected []path) {
	for _, p := range paths() {
		if slices.Contains(setups, p.setup) && o.selects(partPaths, p.name) {
			selected = append(selected, p)
		}
	}
	return selected
}

// selectedPathNames returns the names of the paths to measure that have one of the given setups.
func (o options) selectedPathNames(setups []setup) (names []operation) {
	for _, p := range o.selectedPaths(setups...) {
		names = append(names, p.name)
	}
	return names
}

// measurableSetups returns the setups that have a selected path, and that this machine can provide.
func (s *study) measurableSetups() (measurable []setup) {
	for _, setup := range setups() {
		if setup == slowDiskSetup && !s.hasSlowDisk() {
			continue
		}
		if len(s.selectedPaths(setup)) > 0 {
			measurable = append(measurable, setup)
		}
	}
	return measurable
}

// systemsWith returns the systems that support a setup, configured for it.
func (s *study) systemsWith(setup setup) (systems []system) {
	if setup != slowDiskSetup {
		return s.variants(setup == protectedSetup || setup == protectedAgentSetup)
	}
	for _, sys := range s.systems {
		systems = append(systems, slowDiskSystem{sys})
	}
	return systems
}

// measurePaths starts a cluster of each system, and measures all rounds of the paths on them. The speed of a shared
// machine changes within seconds, so the clusters take short turns, during which the others are idle.
func (s *study) measurePaths(ctx context.Context, systems []system, paths []path, started []*load, done func()) error {
	if len(started) < len(systems) {
		return s.withCluster(ctx, systems[len(started)], pathServers, func(ctx context.Context, l *load) error {
			goOn := func() error { return s.measurePaths(ctx, systems, paths, append(started, l), done) }
			if paths[0].via == viaAgent {
				return s.withClientAgent(ctx, l, goOn)
			}
			return goOn()
		})
	}
	var all []contender
	for _, p := range paths {
		for _, l := range started {
			if l.clients[0].requests[p.op] == nil {
				continue
			}
			own, err := l.connectPath(ctx, p)
			if err != nil {
				return err
			}
			defer own.close()
			for _, variant := range own.variants() {
				variant.repeat(ctx, p.op, variant.clients, until(s.duration/turnsPerRound)) // warm up
				all = append(all, contender{p, variant, l, results{}})
			}
		}
	}
	defer s.keepFastest(all) // also the turns before an error
	for turn := range s.rounds * turnsPerRound {
		for _, l := range started {
			if err := l.cluster.avoidLeader(ctx); err != nil {
				return err
			}
		}
		for _, c := range all {
			if err := c.takeTurn(ctx, s.duration/turnsPerRound); err != nil {
				return err
			}
		}
		slices.Reverse(all) // so that no system always follows the same one
		if (turn+1)%turnsPerRound == 0 {
			done()
		}
	}
	return nil
}

// keepFastest records the results of the fastest variant of each path and system.
func (s *study) keepFastest(all []contender) {
	for _, c := range all {
		k := key{c.load.cluster.system.name(), pathServers, c.name, throughput}
		if len(s.results[k]) == 0 || c.results.median(k) > s.results.median(k) {
			maps.Copy(s.results, c.results)
		}
	}
}

// A contender is a path through the cluster of one system, with one variant of its load.
type contender struct {
	path
	load    *load
	writers *load // for readBesideWrites
	results results
}

func (c contender) takeTurn(ctx context.Context, duration time.Duration) error {
	var writers errgroup.Group
	var failed atomic.Int64
	if c.name == readBesideWrites {
		writes := schedule{time.Now(), duration, writeRate}
		for i, writer := range c.writers.clients {
			writers.Go(func() error {
				return writes.run(ctx, i, len(c.writers.clients), func(int, time.Time) error {
					if writer.requests[kvWrite](ctx, int(c.load.cluster.next.Add(1)-1)) != nil {
						failed.Add(1)
					}
					return nil
				})
			})
		}
	}
	metrics, err := c.load.measureAll(ctx, c.op, duration)
	if err := errors.Join(err, writers.Wait()); err != nil {
		return err
	}
	if c.setup == slowDiskSetup {
		if err := checkDelayed(c.load.cluster.system, metrics); err != nil {
			return err
		}
	}
	metrics[failures] += float64(failed.Load())
	c.results.add(c.load.cluster.system, pathServers, c.name, metrics)
	return nil
}

// findLeader returns the index of the leader. The first clients of l must be at one server each.
func (l *load) findLeader(ctx context.Context) (int, error) {
	leader := slices.IndexFunc(l.clients[:pathServers], func(c client) bool { return c.requests[leadership](ctx, 0) == nil })
	if leader < 0 {
		return 0, l.cluster.withLog(0, errors.New("no server is the leader"))
	}
	return leader, nil
}

// connectPath returns the clients of a path.
func (l *load) connectPath(ctx context.Context, p path) (*load, error) {
	leader, err := l.findLeader(ctx)
	if err != nil {
		return nil, err
	}
	entry := l.cluster
	serverOf := func(client int) int {
		anyFollower := leader + 1 + client%(pathServers-1)
		return [...]int{viaAll: client, viaLeader: leader, viaFollower: leader + 1, viaAgent: anyFollower}[p.via] % pathServers
	}
	if l.cluster.agent != nil {
		entry = l.cluster.agent
		serverOf = func(int) int { return 0 }
	}
	own, err := entry.connectClients(p.clients, serverOf)
	if err != nil {
		return nil, err
	}
	if err := own.await(ctx, p.op); err != nil {
		own.close()
		return nil, err
	}
	own.cluster = l.cluster // whose usage counts
	return own, nil
}
