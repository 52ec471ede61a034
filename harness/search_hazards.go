package harness

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// A Hazard is a condition under which bugs with a narrow window show. Some of the generated cases have each hazard,
// unless [Bounds].Exclude names it. A case lists what it has, so a file without those keys has no hazards.
//
// The hazards from OldData on are loads. They begin with case 11, and need a Workload or Keys, without a Generate or a check of
// your own. A case with a load fails like any other, and prints the Exclude for a program that has a limit by design. Cases with
// LargeValues, ManyWrites or LongRuns have few faults. They and Marathons count toward a [Goal], but cannot avert any other
// cause of [ErrUntested].
type Hazard string

// The hazards. Those that consist of faults use only the kinds in the Faults of the [System].
const (
	// DiskLatency makes writes and syncs take time, unless System.Disk sets their latencies.
	DiskLatency Hazard = "disk latency"
	// FileCrashes kills a node, or cuts its power, just before or after an operation on a file.
	FileCrashes Hazard = "file crashes"
	// FirstStarts follows a search of more than ten cases with up to 32 short ones. Each kills a node, or cuts its power, just after
	// it has created or renamed a file or synced a directory, in its first start or its first writes. There are none in a campaign,
	// without FileCrashes, or if the Bounds set a number of faults.
	FirstStarts Hazard = "first starts"
	// StaggeredStarts starts nodes at different instants, so that generators that they seed by the clock differ.
	StaggeredStarts Hazard = "staggered starts"
	// ComputationTime makes computation take time and stalls goroutines, so that a timer or a crash can fall between
	// two critical sections.
	ComputationTime Hazard = "computation time"
	// LongOutages keeps one node away for long, so that it may need a snapshot to catch up. A few cases cut off each
	// node in turn while its disk stalls, so that a leader does not notice its successor.
	LongOutages Hazard = "long outages"
	// ClientFaults slows, pauses or cuts off a client.
	ClientFaults Hazard = "client faults"
	// OperatorActions takes the Actions of the System, and aims crashes into some of them.
	OperatorActions Hazard = "operator actions"
	// GoalCrashes kills a node, or cuts its power, soon after it has logged the Line of a [Goal].
	GoalCrashes Hazard = "goal crashes"
	// SidecarFaults kills, restarts or pauses a [Sidecar] while its node goes on. It also turns some of the LongOutages
	// into a pause of a sidecar.
	SidecarFaults Hazard = "sidecar faults"
	// Bursts follows each case after the tenth with a short one. Its clients work in bursts, which one or two kinds of faults hit
	// again and again; see Environment.Bursts. There are none if Every, Duration, Check or Anomalies is set, or if the Bounds
	// set Every, Duration or a number of faults. These cases give no warnings. If the default check gives up on their dense
	// history, the search only counts the case as undecided.
	Bursts Hazard = "bursts"
	// ShortReads splits the TCP segments to the nodes at any byte, in some of the cases with Bursts.
	ShortReads Hazard = "short reads"
	// CutStreams adds a few cases with Bursts and the fault cut-stream, which resets connections in the middle of a message.
	// Faults.Kinds must have reset.
	CutStreams Hazard = "cut streams"
	// MissingNames adds a few cases with the fault no-name: while a node is down, the others cannot resolve its name.
	// It needs LongOutages.
	MissingNames Hazard = "missing names"
	// SlowConsumers adds a few cases with Case.SlowConsumers, for a [Queue] with Receive.
	SlowConsumers Hazard = "slow consumers"

	// OldData creates data that clients leave alone until the end; see Case.Once. With Eventual, only Marathons have it.
	OldData Hazard = "old data"
	// ManyWrites adds up to 3,000 writes, unless Every is set or the Consistency is Eventual or Durable.
	ManyWrites Hazard = "many writes"
	// LargeValues pads values to up to 128 KiB, or to the workload's MaxValueSize if that is less.
	LargeValues Hazard = "large values"
	// LongRuns spreads a case over up to 20 minutes, as far as the program is cheap to run while it is idle, unless
	// Duration or Every is set.
	LongRuns Hazard = "long runs"
	// Marathons combine OldData, ManyWrites and LongRuns while one node is away, and then restart all nodes. They have
	// 12,000 writes, and give each node the chance to lead. There are none if Duration or Every is set.
	Marathons Hazard = "marathons"
	// ManyOutages adds a case for each node, in which it alone is restarted or reset up to 50 times, 2 s apart. If the program is
	// cheap to run while it is idle, it then rests for three minutes, and must recover from one more outage within Settle.
	// It needs LongRuns and LongOutages.
	ManyOutages Hazard = "many outages"
)

// Hazards lists all hazards.
func Hazards() []Hazard {
	return []Hazard{DiskLatency, FileCrashes, FirstStarts, StaggeredStarts, ComputationTime, LongOutages, ClientFaults, OperatorActions,
		GoalCrashes, SidecarFaults, Bursts, ShortReads, CutStreams, MissingNames, SlowConsumers,
		OldData, ManyWrites, LargeValues, LongRuns, Marathons, ManyOutages}
}

// includes reports whether cases may have a hazard.
func (b Bounds) includes(h Hazard) bool { return !slices.Contains(b.Exclude, h) }

// generateTiming sets the keys of a case for the hazards that are not faults.
func (b Bounds) generateTiming(c *Case, number uint64, s System) {
	// set draws a value from the bounds. If there are none, it draws one from the defaults in percent of the cases.
	set := func(dst *nemesis.Duration, key string, h Hazard, bounds, defaults [2]time.Duration, percent int) {
		drawn := sim.Stream(number, "whether "+string(h)).IntN(100) < percent // the same for all keys of a hazard
		if !b.includes(h) || bounds[1] == 0 && !drawn {
			return
		}
		limits := cmp.Or(bounds, defaults)
		d := nemesis.LogUniform(sim.Stream(number, "draw "+key), limits[0], limits[1])
		dst.Duration = min(max(d.Round(time.Microsecond), limits[0]), limits[1])
	}
	percentIf := func(condition bool, percent int) int {
		if condition {
			return percent
		}
		return 0
	}
	const us = time.Microsecond
	// Under the defaults, an operation with dozens of syncs or stalls still ends within its timeout.
	longest := max(min(s.Timeout/100, 20*time.Millisecond), us)
	set(&c.Sync, "sync", DiskLatency, b.Sync, [2]time.Duration{longest / 50, longest}, percentIf(s.Disk.Sync == nil, 75))
	set(&c.Write, "write", DiskLatency, b.Write, [2]time.Duration{5 * us, 100 * us}, percentIf(s.Disk.Write == nil, 75))
	set(&c.Stagger, "stagger", StaggeredStarts, b.Stagger, [2]time.Duration{longest / 20, longest / 2},
		percentIf(len(s.processes()) > 1, 100))
	set(&c.Compute, "compute", ComputationTime, b.Compute, [2]time.Duration{us, 2 * us}, 50)
	set(&c.Stall, "stall", ComputationTime, b.Stall, [2]time.Duration{longest / 10, longest}, 50)
}

// newFaultGenerator returns the generator of the faults of cases whose fault phase has the given end.
func newFaultGenerator(s System, b Bounds, end time.Duration) hazard.Generator {
	system := hazard.System{
		Nodes:         s.Nodes,
		Serving:       s.serving(),
		OwnNodes:      s.ownNodes(),
		Servers:       s.cluster.servers,
		Roles:         slices.Sorted(maps.Keys(s.Roles)),
		Goals:         s.goalTriggers(),
		Topology:      s.topology(),
		Faults:        s.Faults,
		VariesPercent: s.variesPercent,
		Settle:        s.Settle,
		SessionOutage: sessionOutage,
		IsEventual:    s.Consistency == Eventual,
		IsDurable:     s.Consistency == Durable,
	}
	for _, p := range s.placedSidecars() {
		system.Sidecars = append(system.Sidecars, hazard.Sidecar{Name: p.fullName(), Node: p.node})
	}
	for _, a := range s.Actions {
		system.Actions = append(system.Actions, hazard.Action{Name: a.Name, HasUndo: a.Undo != nil})
	}
	bounds := hazard.Bounds{Faults: b.Faults, Outage: b.Outage, Hazards: map[hazard.Kind]hazard.Limit{
		hazard.FileCrashes:     {IsExcluded: !b.includes(FileCrashes), Count: b.FileCrashes},
		hazard.GoalCrashes:     {IsExcluded: !b.includes(GoalCrashes), Count: b.GoalCrashes},
		hazard.LongOutages:     {IsExcluded: !b.includes(LongOutages)},
		hazard.ClientFaults:    {IsExcluded: !b.includes(ClientFaults), Count: b.ClientFaults},
		hazard.SidecarFaults:   {IsExcluded: !b.includes(SidecarFaults), Count: b.SidecarFaults},
		hazard.OperatorActions: {IsExcluded: !b.includes(OperatorActions), Count: b.Actions},
	}}
	return hazard.Generator{System: system, Bounds: bounds, End: end}
}
