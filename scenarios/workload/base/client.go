package base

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
	"tribune/scenarios/spec/invariant"
	"tribune/sim"
	"tribune/sim/trace"
)

// Client sends requests with Consul's official Go client over the simulated network. It runs
// in a process of its own node.
type Client struct {
	*Env
	Number    int
	Name      string
	Ordinal   int           // its position, from 1, among the nodes passed to Env.StartClients; otherwise 0
	Endpoints []string      // the agents that it talks to
	APIs      []*api.Client // one API client for each of Endpoints
	Rand      *rand.Rand
	Current   int                  // index of its current agent in Endpoints and APIs
	Seen      map[string]uint64    // by key: the ModifyIndex in its last successful get, if that found the key
	Writes    int                  // number of values that it has made
	ValueSize int                  // the size to which its operations pad their values; see values.go
	indexes   map[string]seenIndex // the highest by scope; see CheckMonotonic
}

// A seenIndex is an X-Consul-Index, with the time at which a response first had it.
type seenIndex struct {
	index uint64
	at    time.Duration
}

// StartClients starts a client on each node, and returns nodes. first is the first client's number in the histories
// (see spec.Plan.ClientName), or 0 if these clients record no operations.
func (s *Env) StartClients(nodes []*sim.Node, first int, run func(context.Context, *Client)) []*sim.Node {
	for i, n := range nodes {
		n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
			number := 0
			if first > 0 {
				number = first + i
			}
			c, err := s.NewClient(number, n.Name(), h.Network(), s.Cluster.Timeout())
			if err != nil {
				return err
			}
			c.Ordinal = i + 1
			run(ctx, c)
			return nil
		})
	}
	return nodes
}

// LongestWait returns the true time for which a server may hold a blocking query. Like Consul, a server adds up to a
// sixteenth to the query's wait, and measures that time by its own clock.
func (s *Env) LongestWait(wait time.Duration) time.Duration {
	return s.Plan.Scenario.Latest(wait + wait/16)
}

// Timeout returns the current timeout of an operation; see ExtendTimeouts.
func (s *Env) Timeout() time.Duration { return s.Cluster.Timeout() + s.extraTime }

// ExtendTimeouts gives present and future clients the cluster's RecoveryTimeout in place of the workload's timeout. The
// conditions of the recovery wait for their requests to succeed, and must not blame the cluster if they give up early.
func (s *Env) ExtendTimeouts() {
	s.extraTime = s.Cluster.RecoveryTimeout() - s.Cluster.Timeout()
	for _, c := range s.impatient {
		c.Timeout += s.extraTime
	}
	s.impatient = nil
}

// QueryTimeout returns the time for which a client waits for the response to a blocking query.
func (s *Env) QueryTimeout(wait time.Duration) time.Duration {
	return s.LongestWait(wait) + s.Timeout()
}

// NewClient returns a client that waits for a response for up to timeout. number identifies the client in
// the histories, and may be 0 if it records no operations.
func (s *Env) NewClient(number int, name string, n host.Network, timeout time.Duration) (*Client, error) {
	return s.NewClientOf(s.Plan.EndpointsOf(name), number, name, n, timeout)
}

// NewPlainClient returns a client without API clients, for a workload that sends its requests by other means.
func (s *Env) NewPlainClient(agents []string, name string) *Client {
	return &Client{
		Env: s, Name: name, Endpoints: agents, Rand: s.World.Stream("client " + name),
		Seen: map[string]uint64{}, indexes: map[string]seenIndex{},
	}
}

// NewClientOf returns a client of the named agents.
func (s *Env) NewClientOf(agents []string, number int, name string, n host.Network,
	timeout time.Duration) (*Client, error) {
	c := s.NewPlainClient(agents, name)
	c.Number = number
	for _, agent := range agents {
		a, err := s.NewAPIClient(name, agent, n, timeout, 0)
		if err != nil {
			return nil, fmt.Errorf("client for %s: %w", agent, err)
		}
		c.APIs = append(c.APIs, a)
	}
	c.Switch()
	return c, nil
}

// NewAPIClient returns a node's Consul client for an agent. wait is the wait time of its blocking queries; 0 means
// the agent's default.
func (s *Env) NewAPIClient(node, agent string, n host.Network, timeout, wait time.Duration) (*api.Client, error) {
	transport := &http.Transport{DialContext: n.Dial, MaxIdleConnsPerHost: 2, IdleConnTimeout: 90 * time.Second}
	config := api.DefaultNonPooledConfig()
	config.Address = net.JoinHostPort(agent, fmt.Sprint(HTTPPort))
	config.Transport = transport
	config.WaitTime = wait
	config.HttpClient = &http.Client{
		Transport: s.WithRequestCounter(node, maxStaleTransport{transport, s.Plan.Scenario.Workload.MaxStale.Duration}),
		Timeout:   timeout + s.extraTime,
	}
	if s.Timeout() < s.Cluster.RecoveryTimeout() {
		s.impatient = append(s.impatient, config.HttpClient)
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

// API returns the API client of the current agent.
func (c *Client) API() *api.Client { return c.APIs[c.Current] }

// Switch makes a random agent the current one.
func (c *Client) Switch() { c.Current = c.Rand.IntN(len(c.APIs)) }

// NewValue returns a value for a write, made of the client's name and a counter.
func (c *Client) NewValue() string {
	c.Writes++
	return fmt.Sprintf("%s-%d", c.Name, c.Writes)
}

// Pause sleeps for a random time between 0.5 and 1.5 times mean.
func (c *Client) Pause(ctx context.Context, mean time.Duration) {
	Sleep(ctx, mean/2+time.Duration(c.Rand.Int64N(int64(mean))))
}

// Repeat calls iterate, each time after a pause of about interval, until the client is stopped.
func (c *Client) Repeat(ctx context.Context, interval time.Duration, iterate func(context.Context)) {
	for {
		c.Pause(ctx, interval)
		if ctx.Err() != nil {
			return
		}
		iterate(ctx)
	}
}

// RepeatOnRandomAgent is like Repeat, but picks one of c.Endpoints for each iteration. It records the outcomes.
func (c *Client) RepeatOnRandomAgent(ctx context.Context, interval time.Duration, iterate func(context.Context) error) {
	c.Repeat(ctx, interval, func(ctx context.Context) {
		c.Switch()
		err := iterate(ctx)
		c.World.Recordf(trace.Op, c.Name, c.Endpoints[c.Current], "iteration ends: %v", err)
	})
}

// Operate executes an operation at the current agent, and adds it to the history. After an error the client switches
// agents, unless the scenario says that clients stick.
func (c *Client) Operate(ctx context.Context, o linearizability.Op) linearizability.Op {
	o = c.OperateAt(ctx, c.Current, c.Timeout(), o)
	if o.Outcome != linearizability.OK && !c.Plan.Scenario.Workload.Stick {
		c.Switch()
	}
	return o
}

// OperateAt executes an operation at one of c.Endpoints, and adds it to the history. Calls may overlap.
func (c *Client) OperateAt(ctx context.Context, endpoint int, timeout time.Duration, o linearizability.Op) linearizability.Op {
	agent := c.Endpoints[endpoint]
	o.ID = c.NewID()
	o.Client = c.Number
	o.ServedBy = agent
	o.Call = c.World.Now()
	c.World.Recordf(trace.Op, c.Name, agent, "%s %s %s", o.Kind, o.Key, o.Value)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	err := c.perform(ctx, c.APIs[endpoint].KV(), &o)
	cancel()
	o.Return = c.World.Now()
	o.Outcome = Outcome(err)
	if err != nil {
		o.Error = err.Error()
		c.FailedOps++
		if o.Outcome == linearizability.Unknown {
			c.UnknownOps++
		}
	}
	c.World.Recordf(trace.Op, c.Name, agent, "%s %s returns %s after %v done=%t found=%t %s@%d %s", o.Kind, o.Key, o.Outcome,
		o.Return-o.Call, o.Done, o.Found, o.Seen, o.SeenAt, o.Error)
	c.History = append(c.History, o)
	return o
}

func (c *Client) perform(ctx context.Context, kv *api.KV, o *linearizability.Op) error {
	write := (&api.WriteOptions{Datacenter: datacenterOfKey(o.Key)}).WithContext(ctx)
	var err error
	switch o.Kind {
	case linearizability.Get:
		return c.get(ctx, kv, o)
	case linearizability.Put:
		_, err = kv.Put(&api.KVPair{Key: o.Key, Value: pad(o.Value, c.ValueSize)}, write)
	case linearizability.CAS:
		o.Done, _, err = kv.CAS(&api.KVPair{Key: o.Key, Value: pad(o.Value, c.ValueSize), ModifyIndex: o.Index}, write)
	case linearizability.Delete:
		_, err = kv.Delete(o.Key, write)
	case linearizability.DeleteCAS:
		o.Done, _, err = kv.DeleteCAS(&api.KVPair{Key: o.Key, ModifyIndex: o.Index}, write)
	}
	return err
}

func (c *Client) get(ctx context.Context, kv *api.KV, o *linearizability.Op) error {
	q := (&api.QueryOptions{AllowStale: o.Mode == "stale", RequireConsistent: o.Mode == "consistent"}).WithContext(ctx)
	q.Datacenter = datacenterOfKey(o.Key)
	incarnation := c.World.Node(o.ServedBy).Starts()
	pair, meta, err := kv.Get(o.Key, q)
	if err != nil {
		return err
	}
	o.Return = c.World.Now()
	o.Contact = meta.LastContact
	o.KnownLeader = meta.KnownLeader
	delete(c.Seen, o.Key)
	if pair != nil {
		o.Found = true
		o.Seen = c.ValueOf(pair.Value)
		o.SeenAt = pair.ModifyIndex
		c.Seen[o.Key] = pair.ModifyIndex
	}
	if incarnation == c.World.Node(o.ServedBy).Starts() && !c.MayBeForwarded(o.Mode) &&
		meta.LastContact < UnknownAge {
		o.Life = incarnation
	}
	if o.Mode == "consistent" || o.Mode == "stale" && o.Life != 0 {
		c.CheckMonotonic(*o, meta.LastIndex)
	}
	return nil
}

// UnknownAge is a threshold for X-Consul-LastContact. A value this large comes from a server that has not caught
// up with a leader since it started, or since it forwarded a stale read to the leader. Its own state may be older than
// its earlier responses.
const UnknownAge = 365 * 24 * time.Hour

// MayBeForwarded reports whether max_stale may send a stale read to the leader, or a client agent may send a stale
// or default-mode read to any server. Such reads need not be monotonic.
func (c *Client) MayBeForwarded(mode string) bool {
	w := c.Plan.Scenario.Workload
	viaClientAgent := w.Via == "agents" || c.Cluster.RolesChanged()
	return mode == "stale" && w.MaxStale.Duration > 0 || mode != "consistent" && viaClientAgent
}

// CheckMonotonic checks that the index of a key does not decrease: in stale reads on one process of a server, and in
// consistent reads on all servers. Reads that overlap may return in any order.
func (c *Client) CheckMonotonic(o linearizability.Op, index uint64) {
	scope := fmt.Sprintf("%s, process %d, key %s", o.ServedBy, o.Life, o.Key)
	if o.Mode == "consistent" {
		scope = "consistent, key " + o.Key
	}
	highest := c.indexes[scope]
	overlaps := o.Call < highest.at
	if index == highest.index || index < highest.index && overlaps {
		return
	}
	if index < highest.index {
		invariant.MonotonicIndex.Violate(c.World, "%s: X-Consul-Index went from %d to %d in a %s read", scope,
			highest.index, index, o.Mode)
	}
	c.indexes[scope] = seenIndex{index, o.Return}
}

// Outcome classifies an operation by its error, which may be nil.
func Outcome(err error) linearizability.Outcome {
	switch {
	case err == nil:
		return linearizability.OK
	case NotApplied(err):
		return linearizability.Failed
	}
	return linearizability.Unknown
}

// NotApplied reports whether an operation certainly had no effect: the client could not connect, or the agent
// had no leader or remote server to forward it to.
func NotApplied(err error) bool {
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "dial" {
		return true
	}
	messages := []string{"No cluster leader", "No path to datacenter", "Remote DC has no server currently reachable"}
	return slices.ContainsFunc(messages, func(text string) bool { return strings.Contains(err.Error(), text) })
}

// datacenterOfKey returns the datacenter of a key such as dc2/k0, and "" for a key such as k0.
func datacenterOfKey(key string) string {
	if dc, _, ok := strings.Cut(key, "/"); ok && strings.HasPrefix(dc, "dc") {
		return dc
	}
	return ""
}
