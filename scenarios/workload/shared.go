package workload

import (
	"context"
	"fmt"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/cluster"
	"tribune/scenarios/machine"
	"tribune/scenarios/verdict"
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

// shared is the state that the workloads of a run share.
type shared struct {
	*cluster.Cluster
	monitor  *cluster.Monitor
	probe    *sim.Node
	reader   *sim.Node
	machines *machine.Set
	records  map[string]*record // what clients have done to each client agent, by its name

	restorers       []*sim.Node   // empty once their restores can no longer undo a write
	restoresPending int           // number of audits that have yet to restore a snapshot
	audited         chan struct{} // closed after the last audit; nil without audits

	history          []linearizability.Op  // KV operations, in the order in which they returned
	failedOps        int                   // operations in the history that returned an error
	transactions     []linearizability.Txn // the bank clients' transactions
	operations       int                   // number of operations that have an ID
	healed           time.Duration         // when the faults and restores ended, or 0 until then
	managementSecret string                // secret of the ACL management token; empty until it is known

	groups   []Group
	requests []verdict.Requests // by group

	networks  int // number of subnets allocated to groups of nodes
	ungrouped int // number of nodes added by addNode
}

func newShared(c *cluster.Cluster, m *cluster.Monitor) *shared {
	s := &shared{Cluster: c, monitor: m, machines: machine.New(c), records: map[string]*record{}}
	for _, name := range c.Plan.AgentNames() {
		s.records[name] = newRecord()
	}
	return s
}

// newID returns the ID of the next operation. It is unique across the KV, lock and bank histories.
func (s *shared) newID() int {
	s.operations++
	return s.operations
}

// addNodes adds n nodes for clients, named after a prefix, in a network of their own.
func (s *shared) addNodes(prefix string, n int) []*sim.Node {
	s.networks++
	var nodes []*sim.Node
	for i := range n {
		nodes = append(nodes, s.addNodeAt(fmt.Sprint(prefix, i+1), cluster.ClientNetworks+s.networks, i+1))
	}
	return nodes
}

// addGroup adds the nodes of a group of clients, as many as the scenario specifies.
func (s *shared) addGroup(g Group) []*sim.Node {
	return s.addNodes(g.Nodes, s.Plan.Scenario.Workload.Groups[g.Key])
}

// addNode adds a node in the network of nodes without a group.
func (s *shared) addNode(name string) *sim.Node {
	s.ungrouped++
	return s.addNodeAt(name, cluster.ClientNetworks, s.ungrouped)
}

func (s *shared) addNodeAt(name string, net, host int) *sim.Node {
	return s.World.AddNode(sim.NodeConfig{Name: name, Addrs: cluster.Address(net, host)})
}

// remaining returns how much of limit is left, counted from the end of the faults and restores.
func (s *shared) remaining(limit time.Duration) time.Duration {
	return max(s.healed+limit-s.World.Now(), 0)
}

// noResults provides empty Settle and Report methods for embedding.
type noResults struct{}

// Settle implements Workload.
func (noResults) Settle(*verdict.Recovered) {}

// Report implements Workload.
func (noResults) Report(*verdict.Result) {}

// sleep waits for d, or until ctx is done.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// retryDelay is the pause before a retry. Some clients also use it between iterations.
const retryDelay = 500 * time.Millisecond
