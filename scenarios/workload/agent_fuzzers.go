package workload

import (
	"fmt"
	"time"

	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/local"
	"tribune/sim"
	"tribune/sim/nemesis"
)

var agentFuzzersGroup = Group{
	Key: "agent_fuzzers", Nodes: "local", Most: 2, Agents: true,
	Does: "each use the own API and the DNS server of another client agent, whose DNS settings are random; " +
		"reference models check the responses",
}

// agentFuzzers is the workload of the clients in package local. Each fuzzer has two: a registrar and a resolver.
type agentFuzzers struct {
	*base.Env
	base.NoResults
	loops []*loop
	ended bool
}

// A loop repeats the steps of a client until the faults end or it finds a violation.
type loop struct {
	client interface {
		Step() error
		Finish() (waitsFor string, err error)
	}
	agent    string
	pause    time.Duration
	dns      bool   // the client is a resolver
	waitsFor string // "" when the loop has ended
}

func newAgentFuzzers(env *base.Env) Workload {
	w, s := &agentFuzzers{Env: env}, env.Plan.Scenario
	agents := env.Plan.AgentNames()
	for i, agent := range agents[:min(len(agents), s.Workload.Groups[agentFuzzersGroup.Key])] {
		name := fmt.Sprint(agentFuzzersGroup.Nodes, i+1)
		w.loops = append(w.loops, &loop{client: local.NewResolver(env, name, i), agent: agent,
			pause: 100 * time.Millisecond, dns: true})
		if len(s.Workload.Audits) > 0 {
			continue // audits change and compare the registrations of agents themselves
		}
		registrar := local.NewRegistrar(env, name, agent)
		// With these keys, the workload of services predicts DNS from the services' own checks.
		predictsDNS := s.Checks.Bounds != "" || s.Workload.MaxStale.Duration > 0
		// A registrar that stops early could not remove them.
		mayStop := s.FaultTopology().EffectsOf(s.AllFaults()...).Any(nemesis.ChangesMachine)
		registrar.NodeChecks = !predictsDNS && !mayStop
		w.loops = append(w.loops, &loop{client: registrar, agent: agent, pause: 400 * time.Millisecond})
	}
	return w
}

// Start implements Workload. The loops run outside any machine, so that they outlive the processes of agents.
func (w *agentFuzzers) Start() []*sim.Node {
	for _, l := range w.loops {
		l.waitsFor = "a response"
		w.World.Go(func() { w.run(l) })
	}
	return nil
}

func (w *agentFuzzers) run(l *loop) {
	var err error
	for err == nil && l.waitsFor != "" && !w.ended && !w.Cluster.Closed() {
		switch {
		case w.outdated(l) && !l.dns:
			l.waitsFor = ""
		case w.outdated(l) || w.Machines.Calm:
			l.waitsFor, err = l.client.Finish()
		default:
			err = l.client.Step()
		}
		if w.outdated(l) {
			err = nil
		}
		if err != nil {
			w.violate(l, err)
		}
		time.Sleep(l.pause)
	}
}

// outdated reports whether a fault has changed a machine that the model of a loop describes: its agent's or, for DNS, a
// server's.
func (w *agentFuzzers) outdated(l *loop) bool {
	return w.Cluster.Affected(nemesis.ChangesMachine, 0, l.agent) ||
		l.dns && w.Cluster.Affected(nemesis.ChangesMachine|nemesis.LeavesCluster, 0, w.Plan.ServerNames()...)
}

func (w *agentFuzzers) violate(l *loop, err error) {
	l.waitsFor = ""
	if l.dns {
		invariant.ModelOfDNS.Violate(w.World, "%s: %v", l.agent, err)
	} else {
		invariant.ModelOfAgent.Violate(w.World, "%s: %v", l.agent, err)
	}
}

// Settle implements Workload. It waits until the clients have undone what would disturb other workloads, and the
// catalog has followed.
func (w *agentFuzzers) Settle(*verdict.Recovered) {
	limit := w.Plan.Scenario.Recovery.Services.Duration
	for _, l := range w.loops {
		if !w.Cluster.Until(w.Remaining(limit), func() (bool, string) { return l.waitsFor == "", "" }).OK {
			w.violate(l, fmt.Errorf("%v after the faults, its fuzzer still waits for %s", limit, l.waitsFor))
		}
	}
	w.ended = true
}
