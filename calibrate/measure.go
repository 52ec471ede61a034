//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
)

// nodeController controls the nodes of a cluster.
type nodeController interface {
	// Start starts a node's agent.
	Start(node string) error
	// Kill kills a node's agent (kill -9), and waits until it has exited.
	Kill(node string) error
	// SetLink connects a node to the network, or disconnects it.
	SetLink(node string, up bool) error
	// MeasureCosts samples the overhead of a message to the leader and the duration of an fsync; see Machine.
	// A client agent would not do, since it forwards the request over a delayed link. In the simulator it does nothing.
	MeasureCosts(ctx context.Context, leader string) error
}

// probe takes the measurements of a plan. The same code runs in reality and in the simulator.
type probe struct {
	plan       Plan
	controller nodeController
	clients    map[string]*api.Client // by node
	rng        *rand.Rand
	logf       func(format string, args ...any)
	writes     int // number of Put measurements so far
	failed     int // number of failed measurements so far
}

const (
	requestTimeout = 20 * time.Second // timeout of a request
	settleTimeout  = 2 * time.Minute  // limit on waiting for a healthy cluster, an election or a detection
	pollInterval   = 10 * time.Millisecond
)

// Parameters of the Bulk measurement. Each read follows an idle period of at least idleTime, during which TCP
// shrinks its congestion window (RFC 5681, section 4.1).
const (
	bulkKey  = "calibrate/bulk"
	bulkSize = 100 << 10
	idleTime = 300 * time.Millisecond
)

// measure starts all nodes of a cluster and takes the measurements of a plan. It leaves the cluster
// running.
func measure(ctx context.Context, plan Plan, network host.Network, controller nodeController,
	logf func(string, ...any)) (Samples, error) {
	p := &probe{
		plan: plan, controller: controller, clients: map[string]*api.Client{},
		rng: rand.New(rand.NewPCG(1, 1)), logf: logf,
	}
	for _, n := range nodes() {
		// With compression, the value of Bulk would fit into one packet, and measure gzip instead of TCP.
		transport := &http.Transport{DialContext: network.Dial, MaxIdleConnsPerHost: 4, DisableCompression: true}
		c, err := api.NewClient(&api.Config{
			Address:    net.JoinHostPort(n.address, "8500"),
			Transport:  transport,
			HttpClient: &http.Client{Transport: transport},
		})
		if err != nil {
			return nil, err
		}
		p.clients[n.name] = c
		if err := controller.Start(n.name); err != nil {
			return nil, err
		}
	}
	s := Samples{}
	for _, phase := range phases() {
		leader, err := p.awaitSettled(ctx)
		if err != nil {
			return nil, err
		}
		for pending := true; pending; {
			pending = false
			for _, kind := range phase {
				if len(s[kind]) < plan.Counts[kind] {
					pending = true
					if err := p.record(ctx, kind, s, &leader); err != nil {
						return nil, fmt.Errorf("%s: %w", kind, err)
					}
				}
			}
		}
	}
	for i := range plan.Counts[ZoneWriteOutage] {
		if err := p.loseZone(ctx, s); err != nil {
			return nil, fmt.Errorf("loss of a zone: %w", err)
		}
		logf("loss of a zone: %d of %d", i+1, plan.Counts[ZoneWriteOutage])
	}
	return s, nil
}

// record takes one measurement and adds it to s. It skips failed ones, up to a limit.
func (p *probe) record(ctx context.Context, kind Measurement, s Samples, leader *string) error {
	if kind == Bulk && len(s[kind]) == 0 {
		pair := &api.KVPair{Key: bulkKey, Value: make([]byte, bulkSize)}
		if _, err := p.clients[*leader].KV().Put(pair, (&api.WriteOptions{}).WithContext(ctx)); err != nil {
			return err
		}
	}
	count := p.plan.Counts[kind]
	elapsed, err := p.measureOnce(ctx, kind, len(s[kind]), leader)
	if err != nil {
		if p.failed++; p.failed > count/20+3 || ctx.Err() != nil {
			return fmt.Errorf("giving up: %w", err)
		}
		p.logf("%s: skipped: %v", kind, err)
		*leader, err = p.awaitSettled(ctx)
		return err
	}
	s[kind] = append(s[kind], elapsed)
	if done := len(s[kind]); done%max(count/5, 1) == 0 {
		p.logf("%s: %d of %d", kind, done, count)
	}
	return nil
}

// measureOnce takes one measurement. If it kills the leader, it sets *leader to the new one.
func (p *probe) measureOnce(ctx context.Context, kind Measurement, number int, leader *string) (time.Duration, error) {
	switch kind {
	case Election:
		return p.election(ctx, leader)
	case Detection:
		return p.detection(ctx, *leader, []string{"c1", "c2"}[number%2])
	}
	// Random pauses prevent synchronization with other periodic work.
	p.pause(0, pollInterval)
	if err := p.controller.MeasureCosts(ctx, *leader); err != nil {
		return 0, err
	}
	p.pause(0, pollInterval)
	if kind == Bulk {
		p.pause(idleTime, 2*idleTime)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client := p.clients[*leader]
	started := time.Now()
	var err error
	switch kind {
	case Ask:
		_, err = client.Status().LeaderWithQueryOptions((&api.QueryOptions{}).WithContext(ctx))
	case Put:
		p.writes++
		pair := &api.KVPair{Key: fmt.Sprintf("calibrate/%d", p.writes%100), Value: fmt.Appendf(nil, "%0100d", p.writes)}
		_, err = client.KV().Put(pair, (&api.WriteOptions{}).WithContext(ctx))
	case Bulk:
		_, _, err = client.KV().Get(bulkKey, (&api.QueryOptions{}).WithContext(ctx))
	case Get:
		key := fmt.Sprintf("calibrate/%d", p.rng.IntN(100))
		_, _, err = client.KV().Get(key, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
	}
	return time.Since(started), err
}

// election kills the leader and measures the time until another server claims to lead. Then it
// restarts the killed one.
func (p *probe) election(ctx context.Context, leader *string) (time.Duration, error) {
	p.pause(time.Second, 2*time.Second)
	old := *leader
	started := time.Now()
	if err := p.controller.Kill(old); err != nil {
		return 0, err
	}
	waitCtx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	elected := make(chan time.Duration)
	for _, n := range nodes() {
		if n.server && n.name != old {
			go p.awaitLeadership(waitCtx, n, started, elected)
		}
	}
	var elapsed time.Duration
	var err error
	select {
	case elapsed = <-elected:
	case <-waitCtx.Done():
		err = errors.New("no new leader was observed")
	}
	cancel()
	if err := p.controller.Start(old); err != nil {
		return 0, err
	}
	if err == nil {
		*leader, err = p.awaitSettled(ctx)
	}
	return elapsed, err
}

// awaitLeadership polls a server until it claims to lead, and then sends the time since started to elected.
func (p *probe) awaitLeadership(ctx context.Context, n node, started time.Time, elected chan<- time.Duration) {
	for ctx.Err() == nil {
		leader, err := p.clients[n.name].Status().LeaderWithQueryOptions((&api.QueryOptions{}).WithContext(ctx))
		if err == nil && nameOf(leader) == n.name {
			select {
			case elected <- time.Since(started):
			case <-ctx.Done():
			}
			return
		}
		time.Sleep(pollInterval)
	}
}

// detection kills a client agent and measures the time until the catalog shows it as critical. Then
// it restarts the agent.
func (p *probe) detection(ctx context.Context, leader, client string) (time.Duration, error) {
	p.pause(time.Second, 2*time.Second)
	waitCtx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	health := p.clients[leader].Health()
	_, meta, err := health.Node(client, (&api.QueryOptions{}).WithContext(waitCtx))
	if err != nil {
		return 0, err
	}
	started := time.Now()
	if err := p.controller.Kill(client); err != nil {
		return 0, err
	}
	var checks api.HealthChecks
	for index := meta.LastIndex; err == nil && checks.AggregatedStatus() != api.HealthCritical; {
		checks, meta, err = health.Node(client, (&api.QueryOptions{WaitIndex: index}).WithContext(waitCtx))
		if err == nil {
			index = meta.LastIndex
		}
	}
	elapsed := time.Since(started)
	if err := errors.Join(err, p.controller.Start(client)); err != nil {
		return 0, err
	}
	_, err = p.awaitSettled(ctx)
	return elapsed, err
}

// awaitSettled waits until all servers agree on a leader, and that leader sees all nodes as healthy. It
// returns the leader.
func (p *probe) awaitSettled(ctx context.Context) (string, error) {
	waitCtx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for {
		leader, err := p.checkSettled(waitCtx)
		switch {
		case err == nil:
			return leader, nil
		case waitCtx.Err() != nil:
			return "", fmt.Errorf("the cluster did not settle: %w", err)
		}
		time.Sleep(10 * pollInterval)
	}
}

// checkSettled returns the leader if the cluster has settled (see awaitSettled), and an error otherwise.
func (p *probe) checkSettled(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	agreedLeader := ""
	for _, n := range nodes() {
		if !n.server {
			continue
		}
		leader, err := p.clients[n.name].Status().LeaderWithQueryOptions((&api.QueryOptions{}).WithContext(ctx))
		if err != nil {
			return "", err
		}
		name := nameOf(leader)
		if name == "" || agreedLeader != "" && name != agreedLeader {
			return "", fmt.Errorf("%s reports the leader %q", n.name, leader)
		}
		agreedLeader = name
	}
	checks, _, err := p.clients[agreedLeader].Health().State(api.HealthPassing, (&api.QueryOptions{}).WithContext(ctx))
	if err == nil && len(checks) != len(nodes()) {
		err = fmt.Errorf("%d of %d nodes are healthy", len(checks), len(nodes()))
	}
	return agreedLeader, err
}

// nameOf returns the name of the node at an address "IP:PORT"; "" for none.
func nameOf(address string) string {
	ip, _, err := net.SplitHostPort(address)
	for _, n := range nodes() {
		if err == nil && n.address == ip {
			return n.name
		}
	}
	return ""
}

// pause sleeps for a random time between minimum and maximum.
func (p *probe) pause(minimum, maximum time.Duration) {
	time.Sleep(minimum + time.Duration(p.rng.Int64N(int64(maximum-minimum))))
}
