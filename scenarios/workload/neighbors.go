package workload

import (
	"fmt"
	"time"

	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/neighbors"
	"tribune/sim"
)

var neighborsGroup = Group{
	Key: "neighbors", Nodes: "neighbor", Most: 1, Agents: true,
	Does: "each give another client agent watch handlers, targets of checks and, with ACLs, services with their own tokens; " +
		"each of these is slow, fails or refuses for a while",
}

// neighborhood is the workload of the clients in package neighbors.
type neighborhood struct {
	*base.Env
	base.NoResults
	all   []*neighbors.Neighbors
	loops []*partyLoop
	ended bool
}

// A partyLoop repeats the steps of a party until the faults end or it finds a violation, and then lets it finish.
type partyLoop struct {
	party    neighbors.Party
	agent    string
	outdated func() bool
	waitsFor string // "" when the loop has ended
}

func newNeighborhood(env *base.Env) Workload {
	w := &neighborhood{Env: env}
	agents := env.Plan.AgentNames()
	count := min(len(agents), env.Plan.Scenario.Workload.Groups[neighborsGroup.Key])
	for i, node := range env.AddNodes(neighborsGroup.Nodes, count) {
		n := neighbors.New(env, agents[i], node)
		w.all = append(w.all, n)
		for _, party := range n.Parties {
			w.loops = append(w.loops, &partyLoop{party: party, agent: n.Agent, outdated: n.Outdated, waitsFor: "a response"})
		}
	}
	return w
}

// Start implements Workload. The loops run outside any machine, so that they outlive the processes of agents.
func (w *neighborhood) Start() []*sim.Node {
	for _, l := range w.loops {
		w.World.Go(func() { w.run(l) })
	}
	return nil
}

func (w *neighborhood) run(l *partyLoop) {
	const pause = 500 * time.Millisecond
	hasFailed := false
	for ; l.waitsFor != "" && !w.ended && !w.Cluster.Closed(); time.Sleep(pause) {
		if hasFailed || w.Machines.Calm || l.outdated() {
			l.waitsFor = l.party.Finish()
		} else if err := l.party.Step(); err != nil && !l.outdated() {
			hasFailed = true
			w.violate(l.agent, err)
		}
	}
}

func (w *neighborhood) violate(agent string, err error) {
	invariant.IndependentNeighbors.Violate(w.World, "at %s, %v", agent, err)
}

// Settle implements Workload. It waits until the agents have caught up with their neighbors, and then removes those.
func (w *neighborhood) Settle(*verdict.Recovered) {
	s := &w.Plan.Scenario
	limit := s.Recovery.Services.Duration + s.Latest(neighbors.MaxBackoff)
	for _, l := range w.loops {
		if !w.Cluster.Until(w.Remaining(limit), func() (bool, string) { return l.waitsFor == "", "" }).OK {
			w.violate(l.agent, fmt.Errorf("%v after the faults, its neighbors still wait for %s", limit, l.waitsFor))
		}
	}
	w.ended = true
	for _, n := range w.all {
		if removed := w.Cluster.Until(s.Recovery.Write.Duration, n.Remove); !removed.OK {
			w.violate(n.Agent, fmt.Errorf("the reload that removes its neighbors fails: %s", removed.Text))
		}
	}
}
