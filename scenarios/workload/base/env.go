// Package base has what all workloads build on.
//
//   - env.go: the interface of a workload, and the state that the workloads of a run share.
//   - client.go: a client of the agents, and its operations on keys; groups.go: groups of clients, and their requests.
//   - faults.go: the guarantees of time that hold, given the faults so far.
//   - fixtures.go: names and data that several workloads use.
package base

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/observer"
	"tribune/sim"
)

// Workload is a set of clients that exercise one feature of the cluster.
type Workload interface {
	// Start starts the clients. It returns those that Set.StopWriters must stop before the run
	// compares the servers.
	Start() (writers []*sim.Node)
	// Settle waits, in the healed cluster, until the clients see the right state. It may record
	// in r how long that took, and may stop clients that Start did not return.
	Settle(r *verdict.Recovered)
	// Report makes the workload's final checks, and adds the recorded operations to the result.
	Report(r *verdict.Result)
}

// Env is what the workloads of a run share: the cluster, and what one workload must know about the others.
type Env struct {
	// Cluster is not embedded: the compiler would wrap each of its methods for every type that embeds an Env.
	Cluster *cluster.Cluster
	World   *sim.World
	Plan    *spec.Plan // points into Cluster, since the copy of a run continues with another plan

	Monitor  *cluster.Monitor
	Machines *machine.Set
	Observer *observer.Observer

	History         []linearizability.Op // KV operations, in the order in which they returned
	Exchanges       []*Exchange          // all HTTP requests, in the order of their calls; only with small buffers
	FailedOps       int                  // operations in the history that returned an error
	UnknownOps      int                  // those of them with an unknown outcome
	Healed          time.Duration        // when the faults and restores ended, or 0 until then
	AdminSecret     string               // secret of the ACL management token; empty until it is known
	RestoresPending int                  // number of workloads and audits that may still undo writes by a restore
	Removed         map[string]bool      // the client agents that a client may have removed from the catalog

	// Nodes are those that the methods of the Env have added for clients.
	Nodes []*sim.Node

	groups   []Group
	requests []verdict.Requests // by group

	extraTime time.Duration  // what ExtendTimeouts has added to the timeouts of clients
	impatient []*http.Client // those whose timeouts it must extend

	operations int // number of operations that have an ID
	networks   int // number of subnets allocated to groups of nodes
	ungrouped  int // number of nodes added by AddNode
}

// New returns the shared state of a run. It counts the requests of the clients in groups.
func New(c *cluster.Cluster, m *cluster.Monitor, groups []Group) *Env {
	s := &Env{
		Cluster: c, World: c.World, Plan: &c.Plan,
		Monitor: m, Machines: machine.New(c), Observer: observer.New(c), Removed: map[string]bool{},
	}
	s.AdminSecret = c.ManagementSecret()
	s.initRequestCounters(groups)
	return s
}

// NewID returns the ID of the next operation. It is unique across the KV, lock and bank histories.
func (s *Env) NewID() int {
	s.operations++
	return s.operations
}

// NewNetwork allocates a subnet, and returns a function that adds a node to it.
func (s *Env) NewNetwork() (add func(name string) *sim.Node) {
	addConfigured := s.NewConfiguredNetwork()
	return func(name string) *sim.Node { return addConfigured(sim.NodeConfig{Name: name}) }
}

// NewConfiguredNetwork is like NewNetwork, for nodes that need more than a name. It sets their addresses.
func (s *Env) NewConfiguredNetwork() (add func(sim.NodeConfig) *sim.Node) {
	s.networks++
	network, hosts := cluster.ClientNetworks+s.networks, 0
	return func(c sim.NodeConfig) *sim.Node {
		hosts++
		c.Addrs = cluster.Address(network, hosts)
		return s.addNode(c)
	}
}

// AddNodes adds n nodes for clients, named after a prefix, in a network of their own.
func (s *Env) AddNodes(prefix string, n int) (nodes []*sim.Node) {
	add := s.NewNetwork()
	for i := range n {
		nodes = append(nodes, add(fmt.Sprint(prefix, i+1)))
	}
	return nodes
}

// AddGroup adds the nodes of a group of clients, as many as the scenario specifies.
func (s *Env) AddGroup(g Group) []*sim.Node {
	return s.AddNodes(g.Nodes, s.Plan.Scenario.Workload.Groups[g.Key])
}

// AddNode adds a node in the network of nodes without a group.
func (s *Env) AddNode(name string) *sim.Node {
	s.ungrouped++
	return s.addNode(sim.NodeConfig{Name: name, Addrs: cluster.Address(cluster.ClientNetworks, s.ungrouped)})
}

func (s *Env) addNode(c sim.NodeConfig) *sim.Node {
	n := s.World.AddNode(c)
	s.Nodes = append(s.Nodes, n)
	return n
}

// Remaining returns how much of limit is left, counted from the end of the faults and restores.
func (s *Env) Remaining(limit time.Duration) time.Duration {
	return max(s.Healed+limit-s.World.Now(), 0)
}

// NoResults provides empty Settle and Report methods for embedding.
type NoResults struct{}

// Settle implements Workload.
func (NoResults) Settle(*verdict.Recovered) {}

// Report implements Workload.
func (NoResults) Report(*verdict.Result) {}

// Sleep waits for d, or until ctx is done.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// RetryDelay is the pause before a retry. Some clients also use it between iterations.
const RetryDelay = 500 * time.Millisecond
