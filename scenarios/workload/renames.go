package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/trace"
)

var renamersGroup = Group{
	Key: spec.Renamers, Nodes: "r", Most: 2, Agents: true,
	Does: "each rename a node in the catalog, sometimes to the name of a client agent",
}

var renamesInvariants = []verdict.Invariant{
	{
		Names: "renamed nodes, reserved node names",
		Means: "a renamed node leaves nothing under its old name, and never gets the name of a live " +
			"agent",
		Source: "Consul, \"Register entity\"; hashicorp/consul#3974",
	},
}

const (
	externalNode   = "ext" // name prefix of nodes without an agent
	renameEvery    = time.Second
	renamedAddress = "10.1.0.1"
)

// renames is the workload of clients that rename nodes in the catalog.
type renames struct {
	*shared
	noResults
	nodes []*sim.Node
}

func newRenames(s *shared) Workload {
	return &renames{shared: s, nodes: s.addGroup(renamersGroup)}
}

// Start implements Workload.
func (r *renames) Start() []*sim.Node {
	return r.start(r.nodes, 0, func(ctx context.Context, c *client) {
		k := &renamer{client: c}
		k.repeat(ctx, renameEvery, k.iterate)
		k.releaseName()
	})
}

// renamer registers an external node (one without an agent) with a service, and keeps renaming it; the node ID stays
// the same. No other client changes that node. However, while the node has the name of a dead agent, another renamer
// may take that name from it.
type renamer struct {
	*client
	incarnation int    // number of nodes abandoned so far; see abandonNode
	renames     int    // how often the current node has been renamed
	nodeName    string // the node's name, or "" before its first registration
}

func (k *renamer) id() string {
	return fmt.Sprintf("%08x-%04x-4000-8000-000000000000", k.nth, k.incarnation)
}
func (k *renamer) service() string {
	return fmt.Sprintf("%s-%s-%d", externalNode, k.name, k.incarnation)
}

// iterate renames the node. One time in four it tries the name of a client agent, unless the node
// already has such a name.
func (k *renamer) iterate(ctx context.Context) {
	if agents := k.Plan.AgentNames(); k.nodeName != "" && k.records[k.nodeName] == nil && k.rng.IntN(4) == 0 {
		agent := agents[k.rng.IntN(len(agents))]
		k.records[agent].claims[k.id()] = true
		k.handleClaim(agent, k.register(ctx, agent))
		return
	}
	k.rename(ctx)
}

// rename gives the node a name that no other node uses.
func (k *renamer) rename(ctx context.Context) {
	k.renames++
	name := fmt.Sprintf("%s-%d", k.service(), k.renames/2%3)
	if k.renames%2 == 1 {
		name = externalNode + strings.ToUpper(name[len(externalNode):]) // node names are case-insensitive
	}
	if err := k.register(ctx, name); err != nil || k.lostName() {
		k.abandonNode()
		return
	}
	k.nodeName = name
	k.readNodes(ctx)
}

// handleClaim handles the outcome of a request for the name of an agent, and reports a violation if it took the
// name of a live agent. An agent that gossip saw as dead may lose its name until it is registered
// again. After an unknown outcome the request may still take the name later.
func (k *renamer) handleClaim(agent string, err error) {
	r := k.records[agent]
	if err != nil && strings.Contains(err.Error(), "is reserved by node") {
		delete(r.claims, k.id())
		return
	}
	r.renamed = true
	if err != nil {
		k.abandonNode()
		return
	}
	time.Sleep(2 * cluster.CheckEvery) // the monitor sees a death a little later than the leader
	if !k.monitor.Suspected(agent) {
		k.World.Violate("reserved node names", "%s renamed its node to %s, which is the name of a live agent", k.name, agent)
		return
	}
	k.nodeName = agent
}

// lostName ends the node's claim to its last name, and reports whether another node may have taken that name from it.
// The catalog then keeps the services of both nodes under the name, as Consul does.
func (k *renamer) lostName() bool {
	r := k.records[k.nodeName]
	if r == nil { // the name was not an agent's
		return false
	}
	delete(r.claims, k.id())
	return len(r.claims) > 0
}

// releaseName renames the node at the end if it has the name of an agent.
func (k *renamer) releaseName() {
	if !slices.Contains(k.Plan.AgentNames(), k.nodeName) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), k.Timeout())
	defer cancel()
	for err := k.register(ctx, k.service()); err != nil && ctx.Err() == nil; err = k.register(ctx, k.service()) {
		k.at = k.rng.IntN(len(k.servers))
		sleep(ctx, retryEvery)
	}
}

// abandonNode switches to a new node: requests with an unknown outcome may take effect at any later time.
func (k *renamer) abandonNode() {
	k.incarnation++
	k.renames = 0
	k.nodeName = ""
	k.at = k.rng.IntN(len(k.servers))
}

// register registers the node under name, with its service and check. Every third rename uses a transaction.
func (k *renamer) register(ctx context.Context, name string) error {
	send := k.registerDirectly
	how := "directly"
	if k.renames%3 == 0 {
		send = k.registerInTxn
		how = "in a transaction"
	}
	err := send(ctx, name)
	k.World.Recordf(trace.Op, k.name, k.agents[k.at], "the node %s is %s, %s: %v", k.id(), name, how, err)
	return err
}

func (k *renamer) registerDirectly(ctx context.Context, name string) error {
	_, err := k.servers[k.at].Catalog().Register(&api.CatalogRegistration{
		ID:      k.id(),
		Node:    name,
		Address: renamedAddress,
		Service: &api.AgentService{Service: k.service(), Port: 1},
		Check:   &api.AgentCheck{CheckID: "up", Status: api.HealthPassing, ServiceID: k.service()},
	}, (&api.WriteOptions{}).WithContext(ctx))
	return err
}

// registerInTxn is like registerDirectly, but uses a transaction. The transaction also deletes a service and a check
// with an empty ID, which must have no effect.
func (k *renamer) registerInTxn(ctx context.Context, name string) error {
	done, response, _, err := k.servers[k.at].Txn().Txn(api.TxnOps{
		{Node: &api.NodeTxnOp{Verb: api.NodeSet, Node: api.Node{ID: k.id(), Node: name, Address: renamedAddress}}},
		{Service: &api.ServiceTxnOp{Verb: api.ServiceSet, Node: name,
			Service: api.AgentService{Service: k.service(), Port: 1}}},
		{Check: &api.CheckTxnOp{Verb: api.CheckSet,
			Check: api.HealthCheck{Node: name, Name: "up", Status: api.HealthPassing, ServiceID: k.service()}}},
		{Service: &api.ServiceTxnOp{Verb: api.ServiceDelete, Node: name}},
		{Check: &api.CheckTxnOp{Verb: api.CheckDelete, Check: api.HealthCheck{Node: name}}},
	}, (&api.QueryOptions{}).WithContext(ctx))
	if err == nil && !done {
		err = errors.New(response.Errors[0].What)
	}
	return err
}

// readNodes reads the nodes that have the service.
func (k *renamer) readNodes(ctx context.Context) {
	q := (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
	found, _, err := k.servers[k.at].Health().Service(k.service(), "", true, q)
	if err != nil {
		k.at = k.rng.IntN(len(k.servers))
		return
	}
	var nodes []string
	for _, i := range found {
		nodes = append(nodes, i.Node.Node)
	}
	k.checkNodes(nodes)
}

// checkNodes reports a service that is not on exactly one node, under its last name.
func (k *renamer) checkNodes(nodes []string) {
	if !slices.Equal(nodes, []string{k.nodeName}) {
		k.World.Violate("renamed nodes", "the service of the node now named %s is on the nodes %v", k.nodeName, nodes)
	}
}
