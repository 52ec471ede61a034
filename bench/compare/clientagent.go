//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// In a real site, nearly every request goes through the client agent of its machine.

// The operations that only the paths through a client agent have.
const (
	largeQuery operation = "health query of 50 instances"
	lockCycle  operation = "lock, acquire and release"

	// largeRegistration registers an instance for largeQuery. It is not measured.
	largeRegistration operation = "registration for the health query"
	// forwarding is a request that succeeds only at an agent whose server is a follower. It is not measured.
	forwarding operation = "forwarding by a follower"
)

const (
	largeService   = services // the number after those of the other services
	largeInstances = 50
)

const throughAgent = " through a client agent"

func agentPaths() (paths []path) {
	ops := []operation{kvWrite, kvRead, kvConsistent, kvStale, largeQuery, dnsQuery, agentRegister, lockCycle}
	for _, op := range ops {
		for _, clients := range []int{1, throughputClients, 64} {
			name := op + throughAgent + operation(", "+clientCount(clients))
			paths = append(paths, path{name, op, clients, viaAgent, agentSetup})
		}
	}
	for _, op := range ops {
		name := op + throughAgent + operation(", "+clientCount(throughputClients)+", ACLs and TLS")
		paths = append(paths, path{name, op, throughputClients, viaAgent, protectedAgentSetup})
	}
	return paths
}

func clientCount(clients int) string {
	if clients == 1 {
		return "1 client"
	}
	return fmt.Sprintf("%d clients", clients)
}

func describeAgentPaths() string {
	return "The client agent's server is a follower, as two of three are. The processor time includes the client agent's. " +
		"etcd has no such agent, so its clients connect to the followers. Tribune confirms the leadership for a default read, " +
		"and Consul only for a consistent one."
}

// withClientAgent adds a client agent to the cluster of l, if its system has such agents, and calls f.
func (s *study) withClientAgent(ctx context.Context, l *load, f func() error) error {
	sys, hasAgents := l.cluster.system.(consul)
	if !hasAgents {
		return f()
	}
	for n := range largeInstances {
		if err := l.retry(ctx, l.clients[0], largeRegistration, n); err != nil {
			return err
		}
	}
	sys.join = &l.cluster.servers[0]
	return s.withProcesses(ctx, sys, 1, func(agent *cluster) error {
		l.cluster.agent = agent
		return f()
	})
}

// avoidLeader restarts the cluster's client agent, if any, until it has chosen a follower. At the leader it would save a hop,
// so that luck would decide the comparison. An agent changes its server every few minutes.
func (c *cluster) avoidLeader(ctx context.Context) error {
	if c.agent == nil {
		return nil
	}
	l, err := c.agent.connectClients(1, func(int) int { return 0 })
	if err != nil {
		return err
	}
	defer l.close()
	const attempts = 30
	for range attempts {
		if err := l.await(c.agent.ctx, kvRead); err != nil {
			return err
		}
		if err = l.clients[0].requests[forwarding](ctx, 0); err == nil {
			return nil
		}
		if err := c.agent.restart(0); err != nil {
			return err
		}
	}
	return fmt.Errorf("after %d restarts of the client agent: %w", attempts, err)
}

// checkFollower returns an error unless a follower serves the stale reads of h. Only the leader's state always has the age 0.
func (h *httpClient) checkFollower(ctx context.Context, _ int) error {
	const samples, pause = 10, 7 * time.Millisecond
	for range samples {
		if _, err := h.do(ctx, http.MethodGet, "/v1/kv/key-0?stale", nil); err != nil {
			return err
		}
		if h.header.Get("X-Consul-LastContact") != "0" {
			return nil
		}
		time.Sleep(pause)
	}
	return errors.New("the leader serves the stale reads")
}

// A locker acquires and releases a lock of its own.
type locker struct {
	*httpClient
	session string // empty before the first cycle, and after a failure
}

func (l *locker) cycle(ctx context.Context, _ int) error {
	if l.session == "" {
		if err := l.createSession(ctx); err != nil {
			return err
		}
	}
	for _, verb := range []string{"acquire", "release"} {
		response, err := l.do(ctx, http.MethodPut, fmt.Sprintf("/v1/kv/key-%[1]s?%[2]s=%[1]s", l.session, verb), nil)
		if err == nil && !bytes.HasPrefix(response, []byte("true")) {
			err = fmt.Errorf("%s: got %s, want true", verb, response)
		}
		if err != nil {
			l.session = ""
			return err
		}
	}
	return nil
}

func (l *locker) createSession(ctx context.Context) error {
	// Without checks, the session outlasts a restart of its agent.
	response, err := l.put(ctx, "/v1/session/create", object{"Checks": []string{}, "NodeChecks": []string{}})
	if err != nil {
		return err
	}
	var created struct{ ID string }
	err = json.Unmarshal(response, &created)
	l.session = created.ID
	return err
}
