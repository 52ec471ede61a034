package cluster

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"tribune/impl/agent"
	"tribune/impl/catalog"
	"tribune/impl/config"
	"tribune/impl/gossip"
	"tribune/impl/host"
	"tribune/impl/kv"
	"tribune/scenarios/faults"
	"tribune/scenarios/internal/invariant"
	"tribune/sim"
)

const (
	foreignName    = "foreign" // the name of the foreign server, and of the only key that is written to it
	foreignNetwork = 2         // the number of its subnet
)

// foreign is an unrelated cluster on the same network. It has one server, and the same datacenter name and ports, so
// that nothing but its history tells it apart.
type foreign struct {
	cluster *Cluster
	node    *sim.Node
	agent   *agent.Agent // nil while it starts
	id      string       // its raft ID
	formed  bool         // each of the two clusters has had a leader
	mixed   bool         // a violation was reported
}

// StartForeign starts the foreign cluster, if a fault of the scenario needs it. It starts with the run, since a client
// agent that has lost its servers may take a younger cluster for their successor.
func (c *Cluster) StartForeign() {
	if slices.ContainsFunc(c.Plan.Scenario.Faults, faults.NeedsForeign) {
		c.foreign = newForeign(c)
	}
}

func newForeign(c *Cluster) *foreign {
	f := &foreign{cluster: c}
	f.node = c.World.AddNode(sim.NodeConfig{Name: foreignName, Addrs: Address(foreignNetwork, 1)})
	f.start()
	c.World.Go(f.form)
	c.Every(CheckInterval, f.check)
	return f
}

// ForeignAddress implements faults.Fleet.
func (c *Cluster) ForeignAddress(machine string) (end func()) {
	node := c.World.Node(machine)
	c.Down(machine, node.Kill)
	freed := node.Readdress()
	c.withForeign(func(f *foreign) {
		f.node.SetAddrs(freed)
		f.start()
	})
	return func() { c.Up(machine) }
}

// ForeignJoin implements faults.Fleet.
func (c *Cluster) ForeignJoin(machine string) (end func()) {
	c.withForeign(func(*foreign) {
		c.Request(machine, http.MethodPut, "/v1/agent/join/"+c.AddressOf(foreignName), "")
		c.Request(foreignName, http.MethodPut, "/v1/agent/join/"+c.AddressOf(machine), "")
	})
	return func() {}
}

// withForeign calls act in the background, once both clusters have formed. Before that, an agent may rightly join either.
func (c *Cluster) withForeign(act func(*foreign)) {
	if c.foreign == nil { // only a branch has such a fault
		c.foreign = newForeign(c)
	}
	c.World.Go(func() {
		for ; !c.closed; time.Sleep(CheckInterval) {
			if c.foreign.formed {
				act(c.foreign)
				return
			}
		}
	})
}

func (f *foreign) start() {
	f.agent = nil
	f.node.Start(func(ctx context.Context, _ host.Host, log *slog.Logger) error {
		s := config.Default()
		s.NodeName = foreignName
		s.DataDir = "/data"
		s.Server = true
		s.BootstrapExpect = 1
		s.Raft.Multiplier = 1
		a, err := agent.New(ctx, s, log)
		if err != nil {
			return err
		}
		f.id = a.Server().Raft().Status().ID
		f.agent = a
		return a.Run(ctx)
	})
}

// form writes the foreign cluster's key, and waits until the scenario's cluster has a leader too.
func (f *foreign) form() {
	c := f.cluster
	for !f.formed && !c.closed {
		time.Sleep(time.Second)
		status, _ := c.Request(foreignName, http.MethodPut, "/v1/kv/"+foreignName, "")
		f.formed = status == http.StatusOK && c.Leader() != ""
	}
}

// check reports the first agent that has something of the other cluster.
func (f *foreign) check() {
	c := f.cluster
	if f.agent == nil || f.mixed {
		return
	}
	f.checkAgent(foreignName, f.possessions(f.agent))
	for _, machine := range c.Plan.MemberNames() {
		if a := c.agents[machine]; a != nil && !c.World.Node(machine).Paused() {
			f.checkAgent(machine, f.possessions(a))
		}
	}
}

// A possession is something that an agent has from one of the two clusters.
type possession struct {
	kind, name string
	foreign    bool
}

// possessions lists an agent's leader, keys, nodes and live members.
func (f *foreign) possessions(a *agent.Agent) (all []possession) {
	add := func(kind, name string) { all = append(all, possession{kind, name, name == foreignName}) }
	if s := a.Server(); s != nil {
		if id, address := s.Raft().Leader(); id != "" {
			all = append(all, possession{"leader", address, id == f.id})
		}
		_, keys, _ := kv.Keys(s.ReadState(), nil, "", "") // Monitor.Equal reports a state that cannot be read
		for _, key := range keys {
			add("key", key)
		}
		_, nodes, _ := catalog.Nodes(s.ReadState(), nil, nil)
		for _, n := range nodes {
			add("node", n.Node)
		}
	}
	for _, m := range a.Members() {
		if m.Status == gossip.StatusAlive {
			add("member", m.Name)
		}
	}
	return all
}

func (f *foreign) checkAgent(machine string, has []possession) {
	for _, p := range has {
		if !f.mixed && p.foreign != (machine == foreignName) {
			f.mixed = true
			invariant.SeparateClusters.Violate(f.cluster.World, "the agent %s has the %s %q of the other cluster",
				machine, p.kind, p.name)
		}
	}
}
