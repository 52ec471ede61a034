package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"tribune/linearizability"
	"tribune/linearizability/spread"
	"tribune/scenarios/cluster"
	"tribune/scenarios/internal/meter"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/internal/base"
	"tribune/sim"
)

const (
	writersPerZone = 2
	// resolversPerGroup is the number of residents that look up a group's service in a scenario without zones.
	resolversPerGroup = 2
	// maxLookupRate bounds the lookups a second of all residents, and so their cost in a large site.
	maxLookupRate = 25
)

// residents is the workload that the measures of clients come from. A resident is an application on the machine of an
// agent: it uses only that agent, and stops and starts with it. Nothing checks its responses.
//
// Some residents look up a service in DNS. In a site (see spec.Scenario.IsSite) each also holds a session, and some
// read and write a key.
type residents struct {
	*base.Env
	all            []*resident
	lookupInterval time.Duration
	writing        bool // until the run compares the servers
	stopped        bool
}

func newResidents(env *base.Env) Workload {
	w := &residents{Env: env, writing: true}
	s := env.Plan.Scenario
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
	for _, name := range residences(&env.Plan) {
		r := &resident{residents: w, name: name, holds: s.IsSite()}
		r.member, _ = env.Observer.Meter.Index(name)
		zone := s.ZoneOf(name)
		if s.IsSite() && writers[zone] < writersPerZone {
			writers[zone]++
			r.writes = true
		}
		if m := env.Machines.ByAgent[name]; m != nil && resolvers[audience{zone, m.Group}] < perAudience {
			resolvers[audience{zone, m.Group}]++
			lookups++
			r.resolves = true
		}
		if r.holds || r.resolves {
			w.all = append(w.all, r)
		}
	}
	w.lookupInterval = max(time.Second, time.Duration(lookups)*time.Second/maxLookupRate)
	return w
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
	return fmt.Sprintf("Applications on the agents' machines hold sessions with a TTL of %v. Up to %d in each zone\n"+
		"write and read a key every %v, through their own agent only.", residentTTL, writersPerZone, residentInterval)
}

// Start implements Workload.
func (w *residents) Start() []*sim.Node {
	w.Observer.Start()
	if len(w.all) > 0 {
		w.Every(cluster.CheckInterval, w.startInNewProcesses)
	}
	return nil
}

func (w *residents) startInNewProcesses() {
	for _, r := range w.all {
		node := w.World.Node(r.name)
		if w.stopped || w.Process(r.name) == nil || node.Starts() == r.process {
			continue
		}
		r.process = node.Starts()
		node.Go(func() { r.run(context.Background(), node.Host().Network()) })
	}
}

// Settle implements Workload. It lets the outage of each zone end, so that its length is known.
func (w *residents) Settle(*verdict.Recovered) {
	w.Until(w.Remaining(w.Plan.Scenario.Recovery.Write.Duration), func() (bool, string) {
		return !slices.ContainsFunc(w.all, func(r *resident) bool { return r.writes && r.lastWrite < w.Healed }), ""
	})
	w.writing = false
}

// Report implements Workload. It adds the operations of the KV clients to those of the residents, and ends the
// measurement.
func (w *residents) Report(r *verdict.Result) {
	if w.Plan.Scenario.IsSite() { // a holder learns of the end of its session at the next renewal
		w.Until(residentTTL, func() (bool, string) {
			return !slices.ContainsFunc(w.all, func(r *resident) bool { return r.session != "" }), ""
		})
	}
	w.stopped = true
	probe := w.Plan.Scenario.Topology.Clients + 1
	for _, o := range w.History {
		member, ok := w.Observer.Meter.Index(o.ServedBy)
		if !ok || o.Client > probe {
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
	r.Measures = w.Observer.Finish()
	times, missed := w.Observer.Meter.Detections()
	r.Figures.Detection = verdict.Detection{Time: spread.Of(times), Missed: missed}
}

// done reports whether there is nothing left to measure.
func (w *residents) done() bool { return w.stopped || !w.writing && w.Observer.Meter.Settled() }
