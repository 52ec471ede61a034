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
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

var renamersGroup = Group{
	Key: spec.Renamers, Nodes: "r", Most: 2, Agents: true,
	Does: "each rename a node in the catalog, sometimes to the name of a client agent",
}

const (
	renameEvery    = time.Second
	renamedAddress = "10.1.0.1"
)

// renames is the workload of clients that rename nodes in the catalog.
type renames struct {
	*base.Env
	base.NoResults
	nodes []*sim.Node
}

func newRenames(s *base.Env) Workload {
	return &renames{Env: s, nodes: s.AddGroup(renamersGroup)}
}

// Start implements Workload.
func (r *renames) Start() []*sim.Node {
	claimants := newClaimants(r.Plan.AgentNames())
	return r.StartClients(r.nodes, 0, func(ctx context.Context, c *base.Client) {
		rn := &renamer{Client: c, claimants: claimants}
		rn.Repeat(ctx, renameEvery, rn.iterate)
		rn.releaseName()
	})
}

// claimants holds, for each client agent, the IDs of the renamers' nodes that may have its name, or may still get it.
type claimants map[string]map[string]bool

func newClaimants(agents []string) claimants {
	all := claimants{}
	for _, name := range agents {
		all[name] = map[string]bool{}
	}
	return all
}

// renamer registers an external node (one without an agent) with a service, and keeps renaming it; the node ID stays
// the same. No other client changes that node. However, while the node has the name of a dead agent, another renamer
// may take that name from it, and so may the agent when it returns.
type renamer struct {
	*base.Client
	claimants   claimants // shared by all renamers
	incarnation int       // number of nodes abandoned so far; see abandonNode
	renames     int       // number of calls of rename for the current node
	nodeName    string    // the node's name, or "" before its first registration
}

func (rn *renamer) id() string {
	return fmt.Sprintf("%08x-%04x-4000-8000-000000000000", rn.Ordinal, rn.incarnation)
}
func (rn *renamer) service() string {
	return fmt.Sprintf("%s-%s-%d", base.ExternalPrefix, rn.Name, rn.incarnation)
}

// iterate renames the node. One time in four it tries the name of a client agent, unless the node
// is not registered yet or already has such a name.
func (rn *renamer) iterate(ctx context.Context) {
	if agents := rn.Plan.AgentNames(); rn.nodeName != "" && rn.claimants[rn.nodeName] == nil && rn.Rand.IntN(4) == 0 {
		agent := agents[rn.Rand.IntN(len(agents))]
		rn.claimants[agent][rn.id()] = true
		rn.handleClaim(agent, rn.register(ctx, agent))
		return
	}
	rn.rename(ctx)
}

// rename gives the node a name that no other node uses.
func (rn *renamer) rename(ctx context.Context) {
	rn.renames++
	name := fmt.Sprintf("%s-%d", rn.service(), rn.renames/2%3)
	if rn.renames%2 == 1 {
		name = base.ExternalPrefix + strings.ToUpper(name[len(base.ExternalPrefix):]) // node names are case-insensitive
	}
	if err := rn.register(ctx, name); err != nil || rn.mayHaveLostName() {
		rn.abandonNode()
		return
	}
	rn.nodeName = name
	rn.readNodes(ctx)
}

// handleClaim handles the outcome of an attempt to claim the name of an agent. It reports a violation if the attempt
// succeeded although the agent did not seem dead. After an unknown outcome the request may still take the name later.
func (rn *renamer) handleClaim(agent string, err error) {
	if err != nil && strings.Contains(err.Error(), "is reserved by node") {
		delete(rn.claimants[agent], rn.id())
		return
	}
	rn.Removed[agent] = true
	if err != nil {
		rn.abandonNode()
		return
	}
	time.Sleep(2 * cluster.CheckInterval) // the monitor sees a death a little later than the leader
	if !rn.Monitor.Suspected(agent) && !rn.Cluster.Affected(nemesis.EndsMembership, 0, agent) {
		invariant.ReservedNodeNames.Violate(rn.World,
			"%s renamed its node to %s, the name of an agent that did not seem dead", rn.Name, agent)
		return
	}
	rn.nodeName = agent
}

// mayHaveLostName ends the node's claim to its previous name, and reports whether another renamer may have taken that
// name from it. The catalog then keeps the services of both nodes under the name, as Consul does.
func (rn *renamer) mayHaveLostName() bool {
	others := rn.claimants[rn.nodeName] // nil unless the name was an agent's
	delete(others, rn.id())
	return len(others) > 0
}

// releaseName renames the node at the end if it has the name of an agent.
func (rn *renamer) releaseName() {
	if !slices.Contains(rn.Plan.AgentNames(), rn.nodeName) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), rn.Timeout())
	defer cancel()
	for err := rn.register(ctx, rn.service()); err != nil && ctx.Err() == nil; err = rn.register(ctx, rn.service()) {
		rn.Switch()
		base.Sleep(ctx, base.RetryDelay)
	}
}

// abandonNode switches to a new node when the state of the current one is unknown. For example, a failed request
// may still take effect at any later time.
func (rn *renamer) abandonNode() {
	rn.incarnation++
	rn.renames = 0
	rn.nodeName = ""
	rn.Switch()
}

// register registers the node under name, with its service and check. About one request in three is a transaction.
func (rn *renamer) register(ctx context.Context, name string) error {
	send := rn.registerDirectly
	how := "directly"
	if rn.renames%3 == 0 {
		send = rn.registerInTxn
		how = "in a transaction"
	}
	err := send(ctx, name)
	rn.World.Recordf(trace.Op, rn.Name, rn.Endpoints[rn.Current], "register node %s as %s %s: %v", rn.id(), name, how, err)
	return err
}

func (rn *renamer) registerDirectly(ctx context.Context, name string) error {
	_, err := rn.API().Catalog().Register(&api.CatalogRegistration{
		ID:      rn.id(),
		Node:    name,
		Address: renamedAddress,
		Service: &api.AgentService{Service: rn.service(), Port: 1},
		Check:   &api.AgentCheck{CheckID: "up", Status: api.HealthPassing, ServiceID: rn.service()},
	}, (&api.WriteOptions{}).WithContext(ctx))
	return err
}

// registerInTxn is like registerDirectly, but uses a transaction. The transaction also deletes a service and a check
// with an empty ID, which must have no effect.
func (rn *renamer) registerInTxn(ctx context.Context, name string) error {
	committed, response, _, err := rn.API().Txn().Txn(api.TxnOps{
		{Node: &api.NodeTxnOp{Verb: api.NodeSet, Node: api.Node{ID: rn.id(), Node: name, Address: renamedAddress}}},
		{Service: &api.ServiceTxnOp{Verb: api.ServiceSet, Node: name,
			Service: api.AgentService{Service: rn.service(), Port: 1}}},
		{Check: &api.CheckTxnOp{Verb: api.CheckSet,
			Check: api.HealthCheck{Node: name, Name: "up", Status: api.HealthPassing, ServiceID: rn.service()}}},
		{Service: &api.ServiceTxnOp{Verb: api.ServiceDelete, Node: name}},
		{Check: &api.CheckTxnOp{Verb: api.CheckDelete, Check: api.HealthCheck{Node: name}}},
	}, (&api.QueryOptions{}).WithContext(ctx))
	if err == nil && !committed {
		err = errors.New(response.Errors[0].What)
	}
	return err
}

// readNodes reads the nodes on which the service is passing, and checks them.
func (rn *renamer) readNodes(ctx context.Context) {
	q := (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
	found, _, err := rn.API().Health().Service(rn.service(), "", true, q)
	if err != nil {
		rn.Switch()
		return
	}
	var nodes []string
	for _, i := range found {
		nodes = append(nodes, i.Node.Node)
	}
	rn.checkNodes(nodes)
}

// checkNodes reports a violation unless the service is listed only under the node's current name, in any
// spelling: a registration that changes nothing else keeps the stored one.
func (rn *renamer) checkNodes(nodes []string) {
	if !slices.EqualFunc(nodes, []string{rn.nodeName}, strings.EqualFold) {
		invariant.RenamedNodes.Violate(rn.World,
			"the service of the node now named %s is on the nodes %v", rn.nodeName, nodes)
	}
}
