//go:build linux

package main

import (
	"context"
	"errors"
	"slices"
)

// A path is the way that requests take through a cluster of three servers: an operation, and where its clients connect.
type path struct {
	name      operation // in the results
	op        operation
	clients   int
	via       role
	protected bool // with ACLs and encryption
}

const (
	pathServers   = 3 // the size of the clusters
	turnsPerRound = 3 // each gives a value
)

// role selects the servers to which the clients of a path connect.
type role int

const (
	viaAll role = iota // round-robin
	viaLeader
	viaFollower // one of them
)

func paths() []path {
	return []path{
		{"KV write at the leader, 1 client", kvWrite, 1, viaLeader, false},
		{"KV write at the leader, 16 clients", kvWrite, 16, viaLeader, false},
		{"KV write at the leader, 64 clients", kvWrite, 64, viaLeader, false},
		{"KV read through a follower, 16 clients", kvRead, 16, viaFollower, false},
		{"consistent KV read with ACLs and TLS, 16 clients", kvConsistent, 16, viaAll, true},
	}
}

// selectedPaths returns the paths to measure on clusters with or without protection.
func (s *study) selectedPaths(protected bool) []path {
	return slices.DeleteFunc(paths(), func(p path) bool { return p.protected != protected || !s.selects(partPaths, p.name) })
}

// measurePaths starts a cluster of each system, and measures all rounds of the paths on them. The speed of a shared
// machine changes within seconds, so the clusters take short turns, during which the others are idle.
func (s *study) measurePaths(ctx context.Context, systems []system, paths []path, started []*load, done func()) error {
	if len(started) < len(systems) {
		return s.withCluster(ctx, systems[len(started)], pathServers, func(ctx context.Context, l *load) error {
			return s.measurePaths(ctx, systems, paths, append(started, l), done)
		})
	}
	for _, p := range paths {
		if err := s.measurePath(ctx, p, started); err != nil {
			return err
		}
		done()
	}
	return nil
}

// measurePath measures a path on those of the clusters that support it.
func (s *study) measurePath(ctx context.Context, p path, clusters []*load) error {
	var loads []*load
	for _, l := range clusters {
		if l.clients[0].requests[p.op] == nil {
			continue
		}
		own, err := l.connectPath(ctx, p)
		if err != nil {
			return err
		}
		defer own.close()
		own.repeat(ctx, p.op, own.clients, until(s.duration/turnsPerRound)) // warm up
		loads = append(loads, own)
	}
	for turn := range s.rounds * turnsPerRound {
		for i := range loads {
			l := loads[(i+turn)%len(loads)]
			metrics, err := l.measureAll(ctx, p.op, s.duration/turnsPerRound)
			if err != nil {
				return err
			}
			s.results.add(l.cluster.system, pathServers, p.name, metrics)
		}
	}
	return nil
}

// connectPath returns the clients of a path.
func (l *load) connectPath(ctx context.Context, p path) (*load, error) {
	leader := slices.IndexFunc(l.clients[:pathServers], func(c client) bool { return c.requests[leadership](ctx, 0) == nil })
	if leader < 0 {
		return nil, l.cluster.withLog(0, errors.New("no server is the leader"))
	}
	own, err := l.cluster.connectClients(p.clients, func(client int) int {
		return [...]int{viaAll: client, viaLeader: leader, viaFollower: leader + 1}[p.via] % pathServers
	})
	if err != nil {
		return nil, err
	}
	if err := own.await(ctx, p.op); err != nil {
		own.close()
		return nil, err
	}
	return own, nil
}
