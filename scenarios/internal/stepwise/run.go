// Package stepwise implements stepwise runs. One driver takes one step at a time, lets the cluster settle, and compares
// what can be seen with the one state that the reference models predict. The models read the text of a step, so a
// generated step is checked like one from a file.
//
//   - run.go: the course of a run. generate.go, routes.go, drift.go: random steps. transcript.go: the steps of a failure.
//   - requests.go: the model of the servers. agent.go: the models of the first client agent. settings.go: its settings.
//   - The checks that know no feature: neutral.go, ways.go, watchers.go and handlers.go. summaries.go: counts against lists.
package stepwise

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/linearizability/property"
	"tribune/scenarios/cluster"
	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/internal/model/apimodel"
	"tribune/scenarios/internal/outside"
	"tribune/scenarios/internal/steps"
	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/trace"
)

const (
	startupTime = 12 * time.Second // for the elections, and for datacenters to meet
	// recoveryTime is how long after a disruption clients may still back off, or wait on a dead connection. It includes
	// a full sync of anti-entropy.
	recoveryTime = 90 * time.Second
)

// A Run is a stepwise run.
type Run struct {
	*steps.Driver
	node    *sim.Node
	outside *outside.Services

	servers  *serverModel // nil without models
	agent    *agentModel  // nil without models, or without client agents
	watchers []*watcher
	recent   []string // the last reads, for survey

	records   []record
	recovered time.Duration // recoveryTime after the last disruption
}

// New prepares a run in a cluster whose agents have not started.
func New(c *cluster.Cluster, m *cluster.Monitor) *Run {
	node := c.World.AddNode(sim.NodeConfig{Name: "driver", Addrs: cluster.Address(cluster.ClientNetworks, 1)})
	r := &Run{Driver: steps.New(c, m, node), node: node, outside: outside.New(c.World)}
	c.Load = r.LoadFiles
	for i := range c.Plan.AgentNames() {
		c.AddAgent(i, r.outside.Command, nil)
	}
	if s := c.Plan.Scenario; s.Stepwise.Models || s.Stepwise.Generate > 0 {
		r.servers = newServerModel(s, time.Now().Add(-c.World.Now()))
		if s.Topology.Agents > 0 {
			r.agent = newAgentModel()
		}
	}
	return r
}

// Taken returns the number of steps so far.
func (r *Run) Taken() int { return len(r.records) }

// TakeAll starts the agents and takes the steps, up to the first wrong one, which it reports as a violation.
func (r *Run) TakeAll() {
	defer r.closeWatchers()
	scenario, g := r.Plan.Scenario, newGenerator(r)
	s, err := spec.Step{Do: steps.Start, At: steps.Servers}, r.start()
	for err == nil && r.Taken() < scenario.StepCount() && len(r.World.Violations()) == 0 {
		if n := r.Taken(); n < len(scenario.Steps) {
			s = scenario.Steps[n]
		} else {
			s = g.next()
		}
		s, err = r.step(s)
	}
	if err != nil {
		broken := invariant.Step
		if v, found := errors.AsType[violation](err); found {
			broken = v.Invariant
		}
		broken.Violate(r.World, "%s", steps.Explain(r.Taken(), withoutZeros(s), err, broken.Requirement))
	}
}

func (r *Run) start() error {
	r.node.Boot()
	for _, name := range r.Names() {
		r.StartAgent(name)
	}
	time.Sleep(startupTime)
	return cmp.Or(r.outside.Start(), r.AwaitReady())
}

// A violation is an error that breaks an invariant other than invariant.Step.
type violation struct {
	error
	property.Invariant
}

// breaks returns err as a violation of an invariant, unless it is nil or a violation already.
func breaks(i property.Invariant, err error) error {
	if _, found := errors.AsType[violation](err); err == nil || found {
		return err
	}
	return violation{err, i}
}

// fromModel converts a violation of the servers' model.
func fromModel(v *apimodel.Violation) error {
	switch {
	case v == nil:
		return nil
	case v.Property == apimodel.Expiry:
		return breaks(invariant.Expiry, errors.New(v.Text))
	}
	return breaks(invariant.ReferenceModel, errors.New(v.Text))
}

// inOrder calls functions until one returns an error.
func inOrder(all ...func() error) error {
	for _, f := range all {
		if err := f(); err != nil {
			return err
		}
	}
	return nil
}

// step takes a step and makes all checks. It returns the step with its variables expanded.
func (r *Run) step(written spec.Step) (spec.Step, error) {
	s, err := r.Expand(written)
	r.records = append(r.records, record{written: written, expanded: s, agent: r.Resolve(s.At)})
	r.World.Recordf(trace.Op, r.node.Name(), "", "step %d", r.Taken())
	if err != nil && r.servers == nil { // the models also know the response to a wrong ID
		return s, err
	}
	return s, r.checkNeutral(s, func() error {
		if err := r.WithCut(s, func() error { return r.take(s) }); err != nil {
			return err
		}
		if disrupts(s) {
			r.recovered = r.World.Now() + recoveryTime
		}
		if s.Cut == "" && (s.DNS != "" || strings.HasPrefix(s.HTTP, "GET ")) {
			return nil
		}
		return inOrder(func() error { return r.checkAgent(s) }, func() error { return r.checkState(s) }, r.checkWatchers,
			r.checkHandlers)
	})
}

func (r *Run) take(s spec.Step) error {
	switch {
	case s.At == steps.All:
		return r.askEveryWay(s)
	case s.HTTP != "":
		return r.Eventually(s.Within.Duration, func() error { return r.request(s) })
	case s.Watch != "":
		r.addWatcher(s)
		return nil
	case s.Serve != "":
		return r.serve(s)
	case s.DNS != "" && s.Want == "" && r.agent != nil && s.At == modelled:
		return r.checkDNS(s)
	case s.Do != "" && r.agent != nil && s.At == modelled:
		return r.actOnAgent(s)
	case s.Do == steps.Jump && r.servers != nil && s.At == steps.Servers:
		if err := r.advance(false); err != nil { // the entries so far belong to the old time
			return err
		}
		r.servers.Jump(s.By.Duration)
	}
	return r.Take(s)
}

func restarts(s spec.Step) bool {
	return slices.Contains([]string{steps.Restart, steps.Kill, steps.Power, steps.Upgrade}, s.Do)
}

func restores(s spec.Step) bool {
	return strings.HasPrefix(s.HTTP, "PUT /v1/snapshot") && s.Status <= http.StatusOK
}

// disrupts reports whether a step may end or break the requests that are in progress, or is undone by anti-entropy.
func disrupts(s spec.Step) bool {
	return restarts(s) || restores(s) || drifts(s) || s.Cut != "" ||
		slices.Contains([]string{steps.Transfer, steps.Stop, steps.Start, steps.Heal}, s.Do)
}

// settleTime returns the time within which a change reaches all agents of an undisturbed cluster.
func (r *Run) settleTime() time.Duration {
	if len(r.Plan.Scenario.Datacenters) > 0 {
		return 2 * time.Second
	}
	return 300 * time.Millisecond
}

// wakeTime returns the time within which a change reaches the clients that wait for it.
func (r *Run) wakeTime() time.Duration { return r.settleTime() + max(r.recovered-r.World.Now(), 0) }
