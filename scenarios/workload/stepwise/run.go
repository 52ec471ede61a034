package stepwise

import (
	"cmp"
	"errors"
	"time"

	"tribune/linearizability/property"
	"tribune/scenarios/cluster"
	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/model/outside"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/steps"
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

	fresh     map[string]tasks // by agent: before the first step, if checksLeaks
	records   []record
	recovered time.Duration // recoveryTime after the last disruption
}

// New prepares a run in a cluster whose agents have not started.
func New(c *cluster.Cluster, m *cluster.Monitor) *Run {
	node := c.World.AddNode(sim.NodeConfig{Name: "driver", Addrs: cluster.Address(cluster.ClientNetworks, 1)})
	r := &Run{Driver: steps.New(c, m, node), node: node, outside: outside.New(c.World)}
	r.Interrupt = func(s spec.Step) error { return r.takeAndCheck(step{Step: s}) }
	r.UnknownIDs = c.Plan.Scenario.Stepwise.Models // shrinking may have removed what made a write succeed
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
			s, err = r.takeNext(step{Step: scenario.Steps[n]}, scenario.Stepwise.Models)
		} else {
			s, err = r.takeNext(g.next(), true)
		}
	}
	if err == nil && r.servers != nil && len(r.World.Violations()) == 0 {
		err = inOrder(r.checkReplicas, r.checkCoordinates, r.checkLeaks)
	}
	if err != nil {
		broken := invariant.Step
		if v, found := errors.AsType[violation](err); found {
			broken = v.Invariant
		}
		broken.Violate(r.World, "%s", steps.Explain(r.Taken(), s, err, broken.Requirement))
	}
}

func (r *Run) start() error {
	r.node.Boot()
	for _, name := range r.Names() {
		r.StartAgent(name)
	}
	time.Sleep(startupTime)
	err := cmp.Or(r.outside.Start(), r.AwaitReady())
	if r.checksLeaks() {
		r.fresh = r.countTasks()
	}
	return err
}

// A violation is an error that breaks an invariant other than invariant.Step.
type violation struct {
	error
	property.Invariant
}

func (v violation) Unwrap() error { return v.error }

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
		return breaks(invariant.Expiry, v.Err)
	}
	return breaks(invariant.ReferenceModel, v.Err)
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

// takeNext records and takes a step, which the model of the servers checks only if useModel is set. It returns the
// step with its variables expanded.
func (r *Run) takeNext(s step, useModel bool) (spec.Step, error) {
	expanded, err := r.Expand(s.Step)
	r.records = append(r.records, record{written: s.Step, expanded: expanded, agent: r.firstAgent(s.At), skipped: err != nil})
	r.World.Recordf(trace.Op, r.node.Name(), "", "step %d", r.Taken())
	if err != nil {
		return expanded, err
	}
	s.Step = expanded
	if s.request == nil && useModel {
		s = r.interpret(expanded)
	}
	return expanded, r.takeAndCheck(s)
}

// firstAgent returns the agent that gets the first request of a step.
func (r *Run) firstAgent(at string) string {
	if at == steps.All {
		at = steps.Leader
	}
	return r.Resolve(at)
}

// takeAndCheck takes a step and makes all checks.
func (r *Run) takeAndCheck(next step) error {
	s := next.Step
	return r.checkNeutral(s, func() error {
		if steps.LosesResponse(s) { // a follower cannot catch up during the fault
			if err := r.settle(); err != nil {
				return err
			}
		}
		if err := r.WithCut(s, func() error { return r.take(next) }); err != nil {
			return err
		}
		if disrupts(s) {
			r.recovered = r.World.Now() + recoveryTime
		}
		if s.Cut == "" && (s.DNS != "" || steps.LineOf(s).IsRead()) {
			return nil
		}
		for _, check := range []func(spec.Step) error{r.checkAgent, r.checkState, r.checkWatchers} {
			if err := check(s); err != nil {
				return err
			}
		}
		return r.checkHandlers()
	})
}

func (r *Run) take(next step) error {
	s := next.Step
	switch {
	case s.At == steps.All:
		return r.askEveryWay(next)
	case s.HTTP != "":
		return r.Eventually(s.Within.Duration, func() error { return r.request(next) })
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

// settleTime returns the time within which a change reaches all agents of an undisturbed cluster.
func (r *Run) settleTime() time.Duration {
	if len(r.Plan.Scenario.Datacenters) > 0 {
		return 2 * time.Second
	}
	return 300 * time.Millisecond
}

// wakeTime returns the time within which a change reaches the clients that wait for it.
func (r *Run) wakeTime() time.Duration { return r.settleTime() + max(r.recovered-r.World.Now(), 0) }
