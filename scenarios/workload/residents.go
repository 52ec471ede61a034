package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/linearizability"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
	"tribune/sim"
	"tribune/sim/exercise"
)

const (
	// maxWriters bounds the residents that write and read, and so their cost in a large site. The zones share that
	// number, but each may have minWritersPerZone.
	maxWriters        = 36
	minWritersPerZone = 2
	// resolversPerGroup is the number of residents that look up a group's service in a scenario without zones.
	resolversPerGroup = 2
	// maxLookupRate bounds the lookups a second of all residents.
	maxLookupRate = 40
)

// residents is the workload that the measures of clients come from. A resident is an application on the machine of an
// agent. It uses only that agent, outlives the agent's process, and dies with the machine. Nothing checks its responses.
//
// Some residents look up a service in DNS. In a site (see spec.Scenario.IsSite) each also holds a lock, and all or, in
// a large site, some read and write a key.
type residents struct {
	*base.Env
	settings       spec.Applications
	all            []*residence
	lookupInterval time.Duration
	queryExists    bool // the prepared query that fails over
	writing        bool // until the run compares the servers
	stopped        bool
}

func newResidents(env *base.Env) Workload {
	s := env.Plan.Scenario
	w := &residents{Env: env, settings: s.ApplicationsOrDefaults(), writing: true}
	w.assignTasks()
	if s.FailsOver() {
		for group := range env.Machines.Groups {
			service := api.ServiceDefinition{Name: machine.ServiceName(machine.Job, group)}
			env.Cluster.RemoteServices = append(env.Cluster.RemoteServices, service)
		}
	}
	return w
}

// assignTasks chooses what the application on each machine does. Those that write also look their service up, and so do
// enough others that every zone sees every service.
func (w *residents) assignTasks() {
	s := w.Plan.Scenario
	type audience struct {
		zone  string
		group int
	}
	perAudience := resolversPerGroup
	if len(s.Zones()) > 0 {
		perAudience = 1
	}
	resolvers := map[audience]int{}
	writers := map[string]int{}
	lookups := 0
	targets := faultTargets(w.Plan)
	for _, name := range residences(w.Plan) {
		r := &residence{node: w.World.Node(name), holds: s.IsSite()}
		r.member, _ = w.Observer.Meter.Index(name)
		zone := s.ZoneOf(name)
		if s.IsSite() && (writers[zone] < writersPerZone(s) || targets[name]) {
			writers[zone]++
			r.writes = true
		}
		if m := w.Machines.ByAgent[name]; m != nil && (r.writes || resolvers[audience{zone, m.Group}] < perAudience) {
			resolvers[audience{zone, m.Group}]++
			lookups++
			r.resolves = true
		}
		if r.holds || r.resolves {
			w.all = append(w.all, r)
		}
	}
	w.lookupInterval = max(time.Second, time.Duration(lookups)*time.Second/maxLookupRate)
}

// writersPerZone returns the largest number of residents that write in a zone.
func writersPerZone(s spec.Scenario) int {
	if s.Topology.Agents <= maxWriters {
		return maxWriters
	}
	return max(maxWriters/max(len(s.Zones()), 1), minWritersPerZone)
}

// faultTargets returns the first maxWriters of the client agents that faults hit on their own, and not with their zone.
// In a large site their applications write too: otherwise the outage of a single machine would not show. The faults of
// branches do not count, since a branch must not change the run before it.
func faultTargets(p *spec.Plan) map[string]bool {
	s := p.Scenario
	targets := map[string]bool{}
	for _, injection := range s.FaultTopology().GenerateInjections(s.Faults, p.Seed, s.Duration.Duration, nil) {
		for _, name := range injection.Hits {
			if len(targets) < maxWriters && slices.Contains(p.AgentNames(), name) {
				targets[name] = true
			}
		}
	}
	return targets
}

// residences returns the machines on which applications run: those of the client agents, and the servers of zones
// without any.
func residences(p *spec.Plan) []string {
	names := slices.Clone(p.AgentNames())
	for _, zone := range p.Scenario.ZoneNames() {
		if len(p.Scenario.InZone(zone, p.AgentNames())) == 0 {
			names = append(names, p.Scenario.InZone(zone, p.ServerNames())...)
		}
	}
	return names
}

func describeResidents(s spec.Scenario) string {
	if !s.IsSite() {
		return ""
	}
	a := s.ApplicationsOrDefaults()
	writers := "They"
	if s.Topology.Agents > maxWriters {
		writers = fmt.Sprintf("Up to %d in each zone, and up to %d that faults hit,", writersPerZone(s), maxWriters)
	}
	text := fmt.Sprintf("Applications on the agents' machines each hold a lock, with a session TTL of %v and a lock-delay "+
		"of %v.\n%s write and read a key every %v, through their own agent only.",
		a.SessionTTL, a.LockDelay, writers, residentInterval)
	if s.FailsOver() {
		text += "\nThey also look up a prepared query, which fails over to instances on the servers of other datacenters."
	}
	if window := s.StartWindow(); window > 0 {
		text += fmt.Sprintf("\nThe agents start at random times in the first %v, and the applications after that.", window)
	}
	return text
}

// Start implements Workload.
func (w *residents) Start() []*sim.Node {
	if len(w.all) > 0 {
		w.Cluster.Every(cluster.PollInterval, w.followPower)
	}
	return nil
}

// followPower ends the residents whose machine has lost power, and starts one on each running machine without any.
func (w *residents) followPower() {
	for _, home := range w.all {
		if r := home.current; r != nil && !r.alive() {
			r.cancel()
			w.Observer.Meter.StopLookups(w.World.Now(), home.member)
			w.Observer.Meter.StopHolder(w.World.Now(), home.member)
			home.current = nil
		}
		if home.current == nil && home.node.Powered() && !w.stopped {
			ctx, cancel := context.WithCancel(context.Background())
			r := &resident{residents: w, residence: home, crashes: home.node.Crashes(), cancel: cancel}
			r.sender = sender{world: w.World, record: r.record, active: r.mayWrite}
			home.current = r
			w.World.Go(func() { r.run(ctx) })
		}
	}
}

// Settle implements Workload. It lets the outage of each resident end, so that its length is known.
func (w *residents) Settle(*verdict.Recovered) {
	waits := func(r *residence) bool {
		return r.writes && (r.current == nil || r.current.sender.lastWrite < w.Healed)
	}
	w.Cluster.Until(w.Remaining(w.Plan.Scenario.Recovery.Write.Duration), func() (bool, string) {
		return !slices.ContainsFunc(w.all, waits), ""
	})
	w.awaitFirstWrites()
	w.writing = false
}

// Report implements Workload. It ends the measurement.
func (w *residents) Report(r *verdict.Result) {
	s := w.Plan.Scenario
	if s.IsSite() { // lock-delays and cached answers outlast the recovery of the cluster
		limit := max(s.Recovery.Lock.Duration, s.Recovery.Services.Duration)
		w.Cluster.Until(w.Remaining(limit), func() (bool, string) { return w.done(), "" })
	}
	w.stopped = true
	r.Unworkable = w.unworkable()
	w.measureProbe()
	var err error
	if r.Measures, err = w.Observer.Finish(); err != nil {
		r.Exercised.Add(exercise.Warning, false, "the measures may be wrong: %v", err)
	}
	checkFalseFailures(w.Env, w.Observer.Meter.FalseFailures())
	checkLeaves(w.Env, w.Observer.Meter.LateRemovals(), w.Observer.Meter.Evictions())
	for _, home := range w.all {
		if home.current != nil {
			home.current.cancel()
		}
	}
}

// measureProbe passes to the meter the operations of the probe, which ends the last outage of the KV clients. In a site the
// residents write instead.
func (w *residents) measureProbe() {
	s := w.Plan.Scenario
	if s.IsSite() {
		return
	}
	probe := s.Topology.Clients + 1
	for _, o := range w.History {
		member, isMember := w.Observer.Meter.Index(o.ServedBy)
		if !isMember || o.Client != probe {
			continue
		}
		w.Observer.Meter.AddRequest(meter.Request{
			Member: member,
			Write:  o.Kind != linearizability.Get,
			OK:     o.Outcome == linearizability.OK,
			Call:   o.Call,
			Return: o.Return,
		})
	}
}

// done reports whether there is nothing left to measure.
func (w *residents) done() bool { return w.stopped || !w.writing && w.Observer.Meter.Settled() }
