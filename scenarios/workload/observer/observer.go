// Package observer feeds a meter with what the agents of the first datacenter believe, and with the truth of the
// simulated world. It looks at the agents from outside, and sends them nothing.
//
//   - observer.go: the truth, and the agents' views of each other; startup.go: faults during the start of the cluster.
//   - catalog.go: the leader's catalog and sessions; coordinates.go: network coordinates; events.go: user events.
package observer

import (
	"log/slog"
	"strings"

	"tribune/scenarios/cluster"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/workload/meter"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

// An Observer watches one run.
type Observer struct {
	// Meter also takes the observations of clients.
	Meter *meter.Meter

	cluster *cluster.Cluster
	names   []string // of the members' machines
	cuts    simnet.Cuts
	faulted bool // a fault has been injected

	err error // the first failure to read a leader's state

	catalogIndex uint64      // of the checks that were last read
	sessionIndex uint64      // likewise of the sessions
	pairs        []pair      // whose coordinates are compared
	eventLists   []eventList // by member
}

// New returns the observer of a cluster whose agents have not started yet.
func New(c *cluster.Cluster) *Observer {
	names := c.Plan.MemberNames()
	members := make([]meter.Member, len(names))
	for i, name := range names {
		members[i] = meter.Member{Name: name, Zone: c.Plan.Scenario.ZoneOf(name), Server: i < len(c.Plan.Servers)}
	}
	o := &Observer{
		Meter:      meter.New(members, c.Plan.Scenario.ZoneNames()),
		cluster:    c,
		names:      names,
		eventLists: make([]eventList, len(names)),
	}
	c.World.Observe(slog.LevelInfo, o.readLog)
	return o
}

// Start observes the cluster until it is closed. The nodes of all agents must exist.
func (o *Observer) Start() {
	o.pairs = o.choosePairs()
	o.cluster.Every(cluster.PollInterval, o.poll)
	o.cluster.Every(meter.CoordinateInterval, o.readCoordinates)
	o.cluster.World.Go(o.followCatalog)
	if at := o.cluster.Plan.Scenario.SettledAt(); at > 0 {
		o.cluster.At(at, func() {
			if len(o.cluster.Nemesis.Log()) == 0 { // a branch may have added an earlier fault
				o.Meter.SkipStart(at, o.sent)
			}
		})
	}
}

// Heal marks the end of the fault phase.
func (o *Observer) Heal() {
	w := o.cluster.World
	o.Meter.Heal(w.Now())
	o.Meter.SetTraffic(w.Now(), o.sent)
}

// sent returns the bytes that one member has sent to another.
func (o *Observer) sent(from, to int) uint64 {
	return o.cluster.World.Net().Sent(o.names[from], o.names[to])
}

// Finish returns the measures of the run. After an error they may lack some changes of the leader's state.
func (o *Observer) Finish() (measure.Results, error) {
	o.poll()
	o.readCoordinates()
	results := o.Meter.Finish(o.cluster.World.Now())
	if o.cluster.Plan.Scenario.HasSingleFailure() {
		results.Split = o.Meter.Split(o.machinesHit())
	}
	return results, o.err
}

// machinesHit returns the targets of the faults so far. A service that is down leaves its machine in order.
func (o *Observer) machinesHit() (machines []string) {
	for _, f := range o.cluster.Nemesis.Log() {
		if f.Kind != faults.ServiceDown {
			machines = append(machines, f.Nodes...)
		}
	}
	return machines
}

// running reports whether the agent on a machine has started, and is neither dead nor paused.
func (o *Observer) running(name string) bool {
	return o.cluster.Process(name) != nil && !o.cluster.World.Node(name).Paused()
}

func (o *Observer) poll() {
	c := o.cluster
	now := c.World.Now()
	if !o.faulted && len(c.Nemesis.Log()) > 0 {
		o.faulted = true
		o.Meter.FirstFault(c.Nemesis.Log()[0].At)
	}
	if cuts := c.World.Net().Cuts(); !cuts.Equal(o.cuts) {
		o.cuts = cuts
		o.Meter.SetCuts(now, func(a, b int) bool { return cuts.Separate(o.names[a], o.names[b]) })
	}
	o.followStartup(now)
	for member, name := range o.names {
		running := o.running(name)
		o.Meter.SetRunning(now, member, running)
		if running {
			o.readEvents(member)
		}
	}
	o.Meter.Advance(c.World.Now())
}

// readLog follows the views of the members through serf's log, as the triggers of faults do. Asking every agent for
// its members at each poll would cost more than the simulation of a large cluster.
func (o *Observer) readLog(e trace.Event) {
	if e.Kind != trace.Log {
		return
	}
	if strings.HasPrefix(e.Text, "INFO Join cluster completed") {
		if member, isMember := o.Meter.Index(e.Node); isMember {
			o.Meter.Join(member)
		}
		return
	}
	rest, found := strings.CutPrefix(e.Text, "INFO serf: EventMember")
	if !found {
		return
	}
	change, rest, _ := strings.Cut(rest, ": ")
	node, _, _ := strings.Cut(rest, " ")
	observer, isMember := o.Meter.Index(e.Node)
	subject, aboutMember := o.Meter.Index(o.cluster.MachineOf(node)) // in the WAN pool, names have a suffix
	switch {
	case !isMember || !aboutMember || change == "Update":
	case observer != subject:
		o.Meter.See(observer, subject, change == "Join")
	case change == "Join":
		o.Meter.Start(e.At, subject)
	case change == "Leave":
		o.Meter.Leave(e.At, subject)
	}
}
