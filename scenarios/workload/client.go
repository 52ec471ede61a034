package workload

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/scenarios/internal/invariant"
	"tribune/sim"
	"tribune/sim/trace"
)

const httpPort = 8500

// client sends requests with Consul's official Go client over the simulated network. It runs
// in a process of its own node.
type client struct {
	*shared
	number  int
	name    string
	ordinal int           // its position, from 1, among the nodes passed to shared.start; otherwise 0
	agents  []string      // the agents that it talks to
	apis    []*api.Client // one API client for each of agents
	rng     *rand.Rand
	current int               // index of its current agent in agents and apis
	seen    map[string]uint64 // by key: the ModifyIndex in its last successful get, if that found the key
	writes  int
	indexes map[string]uint64 // the last X-Consul-Index by scope; see checkMonotonic

	// Only the watchers set these.
	wait         time.Duration // wait time of its blocking queries
	lastResponse time.Duration // when a blocking query last returned without an error
}

// start starts a client on each node, and returns nodes. first is the first client's number in the histories (see
// spec.Plan.ClientName), or 0 if these clients record no operations.
func (s *shared) start(nodes []*sim.Node, first int, run func(context.Context, *client)) []*sim.Node {
	for i, n := range nodes {
		n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
			number := 0
			if first > 0 {
				number = first + i
			}
			c, err := s.newClient(number, n.Name(), h.Network(), s.Timeout())
			if err != nil {
				return err
			}
			c.ordinal = i + 1
			run(ctx, c)
			return nil
		})
	}
	return nodes
}

// newClient returns a client that waits for a response for up to timeout. number identifies the client in
// the histories, and may be 0 if it records no operations.
func (s *shared) newClient(number int, name string, n host.Network, timeout time.Duration) (*client, error) {
	return s.newClientOf(s.Plan.Endpoints(), number, name, n, timeout)
}

// newClientOf returns a client of the named agents.
func (s *shared) newClientOf(agents []string, number int, name string, n host.Network,
	timeout time.Duration) (*client, error) {
	c := &client{
		shared:  s,
		number:  number,
		name:    name,
		agents:  agents,
		rng:     s.World.Stream("client " + name),
		seen:    map[string]uint64{},
		indexes: map[string]uint64{},
	}
	for _, agent := range agents {
		a, err := s.newAPIClient(name, agent, n, timeout, 0)
		if err != nil {
			return nil, fmt.Errorf("client for %s: %w", agent, err)
		}
		c.apis = append(c.apis, a)
	}
	c.current = c.rng.IntN(len(c.apis))
	return c, nil
}

// newAPIClient returns a node's Consul client for an agent. wait is the wait time of its blocking queries; 0 means
// the agent's default.
func (s *shared) newAPIClient(node, agent string, n host.Network, timeout, wait time.Duration) (*api.Client, error) {
	transport := &http.Transport{DialContext: n.Dial, MaxIdleConnsPerHost: 2, IdleConnTimeout: 90 * time.Second}
	config := api.DefaultNonPooledConfig()
	config.Address = net.JoinHostPort(agent, fmt.Sprint(httpPort))
	config.Transport = transport
	config.WaitTime = wait
	config.HttpClient = &http.Client{
		Transport: s.withRequestCounter(node, maxStaleTransport{transport, s.Plan.Scenario.Workload.MaxStale.Duration}),
		Timeout:   timeout,
	}
	return api.NewClient(config)
}

// maxStaleTransport adds the max_stale parameter to stale reads, because Consul's client has no option for it.
type maxStaleTransport struct {
	http.RoundTripper
	maxStale time.Duration
}

// RoundTrip implements http.RoundTripper.
func (t maxStaleTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if q := request.URL.Query(); t.maxStale > 0 && q.Has("stale") {
		q.Set("max_stale", t.maxStale.String())
		request = request.Clone(request.Context())
		request.URL.RawQuery = q.Encode()
	}
	return t.RoundTripper.RoundTrip(request)
}

// newValue returns a value for a write, made of the client's name and a counter.
func (c *client) newValue() string {
	c.writes++
	return fmt.Sprintf("%s-%d", c.name, c.writes)
}

// pause sleeps for a random time between 0.5 and 1.5 times mean.
func (c *client) pause(ctx context.Context, mean time.Duration) {
	sleep(ctx, mean/2+time.Duration(c.rng.Int64N(int64(mean))))
}

// repeat calls iterate, each time after a pause of about interval, until the client is stopped.
func (c *client) repeat(ctx context.Context, interval time.Duration, iterate func(context.Context)) {
	for {
		c.pause(ctx, interval)
		if ctx.Err() != nil {
			return
		}
		iterate(ctx)
	}
}

// operate executes an operation and adds it to the history.
func (c *client) operate(ctx context.Context, o linearizability.Op) linearizability.Op {
	agent := c.agents[c.current]
	o.ID = c.newID()
	o.Client = c.number
	o.ServedBy = agent
	o.Call = c.World.Now()
	c.World.Recordf(trace.Op, c.name, agent, "%s %s %s", o.Kind, o.Key, o.Value)
	ctx, cancel := context.WithTimeout(ctx, c.Timeout())
	err := c.perform(ctx, &o)
	cancel()
	o.Return = c.World.Now()
	o.Outcome = outcome(err)
	if err != nil {
		o.Error = err.Error()
		c.failedOps++
		if !c.Plan.Scenario.Workload.Stick {
			c.current = c.rng.IntN(len(c.apis))
		}
	}
	c.World.Recordf(trace.Op, c.name, agent, "%s %s returns %s done=%t found=%t %s@%d %s", o.Kind, o.Key, o.Outcome,
		o.Done, o.Found, o.Seen, o.SeenAt, o.Error)
	c.history = append(c.history, o)
	return o
}

func (c *client) perform(ctx context.Context, o *linearizability.Op) error {
	kv := c.apis[c.current].KV()
	write := (&api.WriteOptions{Datacenter: datacenterOfKey(o.Key)}).WithContext(ctx)
	var err error
	switch o.Kind {
	case linearizability.Get:
		return c.get(ctx, o)
	case linearizability.Put:
		_, err = kv.Put(&api.KVPair{Key: o.Key, Value: []byte(o.Value)}, write)
	case linearizability.CAS:
		o.Done, _, err = kv.CAS(&api.KVPair{Key: o.Key, Value: []byte(o.Value), ModifyIndex: o.Index}, write)
	case linearizability.Delete:
		_, err = kv.Delete(o.Key, write)
	case linearizability.DeleteCAS:
		o.Done, _, err = kv.DeleteCAS(&api.KVPair{Key: o.Key, ModifyIndex: o.Index}, write)
	}
	return err
}

func (c *client) get(ctx context.Context, o *linearizability.Op) error {
	q := (&api.QueryOptions{AllowStale: o.Mode == "stale", RequireConsistent: o.Mode == "consistent"}).WithContext(ctx)
	q.Datacenter = datacenterOfKey(o.Key)
	incarnation := c.World.Node(o.ServedBy).Starts()
	pair, meta, err := c.apis[c.current].KV().Get(o.Key, q)
	if err != nil {
		return err
	}
	o.Contact = meta.LastContact
	o.KnownLeader = meta.KnownLeader
	delete(c.seen, o.Key)
	if pair != nil {
		o.Found = true
		o.Seen = string(pair.Value)
		o.SeenAt = pair.ModifyIndex
		c.seen[o.Key] = pair.ModifyIndex
	}
	if incarnation == c.World.Node(o.ServedBy).Starts() && !c.mayBeForwarded(o.Mode) &&
		meta.LastContact < unknownAge {
		o.Life = incarnation
	}
	if o.Mode == "consistent" || o.Mode == "stale" && o.Life != 0 {
		c.checkMonotonic(*o, meta.LastIndex)
	}
	return nil
}

// unknownAge is a threshold for X-Consul-LastContact. A value this large comes from a server that has not caught
// up with a leader since it started, or since it forwarded a stale read to the leader. Its own state may be older than
// its earlier responses.
const unknownAge = 365 * 24 * time.Hour

// mayBeForwarded reports whether max_stale may send a stale read to the leader, or a client agent may send a stale
// or default-mode read to any server. Such reads need not be monotonic.
func (c *client) mayBeForwarded(mode string) bool {
	w := c.Plan.Scenario.Workload
	return mode == "stale" && w.MaxStale.Duration > 0 || mode != "consistent" && w.Via == "agents"
}

// checkMonotonic checks that the index of a key does not decrease: in stale reads on one process of a server, and in
// consistent reads on all servers.
func (c *client) checkMonotonic(o linearizability.Op, index uint64) {
	scope := fmt.Sprintf("%s, process %d, key %s", o.ServedBy, o.Life, o.Key)
	if o.Mode == "consistent" {
		scope = "consistent, key " + o.Key
	}
	if index < c.indexes[scope] {
		invariant.MonotonicIndex.Violate(c.World, "%s: X-Consul-Index went from %d to %d in a %s read", scope,
			c.indexes[scope], index, o.Mode)
	}
	c.indexes[scope] = index
}

// outcome classifies an operation by its error, which may be nil.
func outcome(err error) linearizability.Outcome {
	switch {
	case err == nil:
		return linearizability.OK
	case notApplied(err):
		return linearizability.Failed
	}
	return linearizability.Unknown
}

// notApplied reports whether an operation certainly had no effect: the client could not connect, or the agent
// had no leader or remote server to forward it to.
func notApplied(err error) bool {
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "dial" {
		return true
	}
	messages := []string{"No cluster leader", "No path to datacenter", "Remote DC has no server currently reachable"}
	return slices.ContainsFunc(messages, func(text string) bool { return strings.Contains(err.Error(), text) })
}
