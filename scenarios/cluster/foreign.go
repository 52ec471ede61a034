package cluster

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/kv"
	"tribune/impl/gossip"
	"tribune/impl/host"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/spec/invariant"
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

	// borrowed holds the machines that have run an agent of this cluster, and lent those that do so now.
	borrowed map[string]bool
	lent     map[string]*loan

	clusterID string               // as agents log it
	visitors  map[string]*visitor  // by machine
	newcomers map[string]*newcomer // by machine
	visited   bool                 // there has been an allowed visit
	hadStray  bool                 // an empty server has joined it, and may become its leader
}

// A loan is the time in which a machine runs an agent of the foreign cluster.
type loan struct {
	leader string        // of the scenario's cluster, at the last check
	since  time.Duration // from when that leader has listed the machine as alive
}

// StartForeign starts the foreign cluster, if a fault of the scenario needs it.
func (c *Cluster) StartForeign() {
	if slices.ContainsFunc(c.Plan.Scenario.Faults, faults.NeedsForeign) {
		c.foreign = newForeign(c)
	}
}

func newForeign(c *Cluster) *foreign {
	f := &foreign{cluster: c, borrowed: map[string]bool{}, lent: map[string]*loan{}, visitors: map[string]*visitor{},
		newcomers: map[string]*newcomer{}}
	for _, machine := range c.Plan.AgentNames() {
		f.visitors[machine] = &visitor{}
	}
	c.World.Observe(slog.LevelInfo, f.readLog)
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
	c.withForeign(func(f *foreign) {
		if v := f.visitors[machine]; v != nil {
			v.beginJoin(c.World.Now())
			defer func() { v.endJoin(c.World.Now()) }()
		}
		c.Request(machine, http.MethodPut, "/v1/agent/join/"+c.AddressOf(foreignName), "")
		c.Request(foreignName, http.MethodPut, "/v1/agent/join/"+c.AddressOf(machine), "")
	})
	return func() {}
}

// ForeignMachine implements faults.Lender. The machine keeps the data of its own agent.
func (c *Cluster) ForeignMachine(machine string) (end func()) {
	node := c.World.Node(machine)
	c.Down(machine, node.Kill)
	ended := false
	c.withForeign(func(f *foreign) {
		if ended || node.Running() { // an overlapping fault has started the agent
			return
		}
		f.borrowed[c.NodeName(machine)] = true
		f.lent[machine] = &loan{}
		node.Start(f.clientAgent(c.NodeName(machine)))
	})
	return func() {
		ended = true
		if c.foreign.lent[machine] != nil {
			delete(c.foreign.lent, machine)
			node.Kill()
		}
		c.Up(machine)
	}
}

// clientAgent returns the main function of a client agent of the foreign cluster. The scenario's clients cannot reach it.
func (f *foreign) clientAgent(name string) sim.Program {
	return func(ctx context.Context, _ host.Host, log *slog.Logger) error {
		s := config.Default()
		s.NodeName = name
		s.DataDir = "/foreign"
		s.Ports.HTTP = -1
		s.Ports.DNS = -1
		s.Join.Retry = []string{f.cluster.AddressOf(foreignName)}
		a, err := agent.New(ctx, s, log)
		if err != nil {
			return err
		}
		return a.Run(ctx)
	}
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
	f.observeOutages()
	if f.agent == nil || f.mixed {
		return
	}
	f.checkAgent(foreignName, f.possessions(f.agent))
	for _, machine := range c.Plan.MemberNames() {
		if a := c.agents[machine]; a != nil && !c.World.Node(machine).Paused() {
			f.checkAgent(machine, f.possessions(a))
		}
		if l := f.lent[machine]; l != nil {
			f.checkLoan(machine, l, f.leaderListing(machine))
		}
	}
}

// leaderListing returns the leader if it lists a machine as alive, and otherwise "".
func (f *foreign) leaderListing(machine string) string {
	c := f.cluster
	leader := c.Leader()
	if leader == "" || statuses(c.processes[leader])[c.NodeName(machine)] != gossip.StatusAlive {
		return ""
	}
	return leader
}

// checkLoan reports a leader that takes the agent of the foreign cluster for its own member. leader is the result of
// leaderListing.
func (f *foreign) checkLoan(machine string, l *loan, leader string) {
	const detection = 40 * time.Second // gossip takes under 30 s, even if no other member confirms the suspicion
	c := f.cluster
	if leader == "" || leader != l.leader {
		*l = loan{leader: leader, since: c.World.Now()}
	}
	if took := c.World.Now() - l.since; took > c.Plan.Scenario.Latest(detection) && !f.mixed {
		f.mixed = true
		invariant.SeparateClusters.Violate(c.World, "the leader %s has listed %s as alive for %v, while that machine runs "+
			"an agent of the other cluster", leader, machine, took.Round(time.Second))
	}
}

// A possession is something that an agent has from one of the two clusters.
type possession struct {
	kind, name string
	foreign    bool
}

// possessions lists an agent's leader, keys, nodes and live members.
func (f *foreign) possessions(a *agent.Agent) (all []possession) {
	add := func(kind, name string) {
		if !f.borrowed[name] { // both clusters have a node of that name
			all = append(all, possession{kind, name, name == foreignName})
		}
	}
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
		isOfOther := p.foreign != (machine == foreignName)
		if isOfOther && !f.mixed && !f.comesFromVisit(machine, p) {
			f.mixed = true
			invariant.SeparateClusters.Violate(f.cluster.World, "the agent %s has the %s %q of the other cluster",
				machine, p.kind, p.name)
		}
	}
}
