//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/serf/serf"
	"golang.org/x/sync/errgroup"
)

// The lost zone consists of the leader and one client agent. An application uses the other client agent.
const (
	lostAgent      = "c1"
	survivingAgent = "c2"
)

const (
	zonePollInterval   = 50 * time.Millisecond
	zoneRequestTimeout = time.Second
)

// costsPerLoss is the number of samples of the machine's costs before each loss. The first includes a new connection.
const costsPerLoss = 20

// zoneMeasurements lists what each loss of a zone measures.
func zoneMeasurements() []Measurement {
	return []Measurement{ZoneWriteOutage, ZoneDetection, ZoneConvergence}
}

// loseZone takes a zone away, adds one sample of each of zoneMeasurements to s, and brings the zone back.
func (p *probe) loseZone(ctx context.Context, s Samples) error {
	if err := poll(ctx, func(ctx context.Context) error { return p.checkMembers(ctx, nil) }); err != nil {
		return err
	}
	p.pause(2*time.Second, 3*time.Second)
	leader, err := p.awaitSettled(ctx)
	if err != nil {
		return err
	}
	if err := poll(ctx, p.write); err != nil {
		return err
	}
	for range costsPerLoss {
		if err := p.controller.MeasureCosts(ctx, leader); err != nil {
			return err
		}
	}
	zone := []string{leader, lostAgent}
	started := time.Now()
	for _, name := range zone {
		// Without its link the machine is silent: no reset tells its peers that the agent has died.
		if err := errors.Join(p.controller.SetLink(name, false), p.controller.Kill(name)); err != nil {
			return err
		}
	}
	checks := map[Measurement]func(context.Context) error{
		ZoneWriteOutage: p.write,
		ZoneDetection:   func(ctx context.Context) error { return p.checkCatalog(ctx, zone) },
		ZoneConvergence: func(ctx context.Context) error { return p.checkMembers(ctx, zone) },
	}
	elapsed := make([]time.Duration, len(checks))
	var group errgroup.Group
	for i, kind := range zoneMeasurements() {
		group.Go(func() error {
			if err := poll(ctx, checks[kind]); err != nil {
				return fmt.Errorf("%s: %w", kind, err)
			}
			elapsed[i] = time.Since(started)
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for i, kind := range zoneMeasurements() {
		s[kind] = append(s[kind], elapsed[i])
	}
	for _, name := range zone {
		if err := errors.Join(p.controller.SetLink(name, true), p.controller.Start(name)); err != nil {
			return err
		}
	}
	return nil
}

// poll calls check until it succeeds. After settleTimeout it returns the last error.
func poll(ctx context.Context, check func(context.Context) error) error {
	deadline := time.Now().Add(settleTimeout)
	for {
		attempt, cancel := context.WithTimeout(ctx, zoneRequestTimeout)
		err := check(attempt)
		cancel()
		if err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(zonePollInterval)
	}
}

// write writes a key as an application does, through the agent on its machine.
func (p *probe) write(ctx context.Context) error {
	pair := &api.KVPair{Key: "calibrate/zone"}
	_, err := p.clients[survivingAgent].KV().Put(pair, (&api.WriteOptions{}).WithContext(ctx))
	return err
}

// survivors returns the nodes that are not lost, servers first.
func survivors(lost []string) []node {
	return slices.DeleteFunc(nodes(), func(n node) bool { return slices.Contains(lost, n.name) })
}

// checkCatalog returns an error if a surviving server's catalog shows a lost node as healthy.
func (p *probe) checkCatalog(ctx context.Context, lost []string) error {
	server := p.clients[survivors(lost)[0].name]
	passing, _, err := server.Health().State(api.HealthPassing, (&api.QueryOptions{AllowStale: true}).WithContext(ctx))
	if err != nil {
		return err
	}
	for _, check := range passing {
		if slices.Contains(lost, check.Node) {
			return fmt.Errorf("the catalog shows %s as healthy", check.Node)
		}
	}
	return nil
}

// checkMembers returns an error unless each survivor sees exactly the survivors as alive.
func (p *probe) checkMembers(ctx context.Context, lost []string) error {
	for _, observer := range survivors(lost) {
		var members []api.AgentMember
		options := (&api.QueryOptions{}).WithContext(ctx) // Agent.Members takes no context
		if _, err := p.clients[observer.name].Raw().Query("/v1/agent/members", &members, options); err != nil {
			return err
		}
		status := map[string]serf.MemberStatus{}
		for _, m := range members {
			status[m.Name] = serf.MemberStatus(m.Status)
		}
		for _, n := range nodes() {
			seenAlive := status[n.name] == serf.StatusAlive
			if seenAlive == slices.Contains(lost, n.name) {
				return fmt.Errorf("%s sees %s as %v", observer.name, n.name, status[n.name])
			}
		}
	}
	return nil
}
