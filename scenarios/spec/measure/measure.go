// Package measure defines what a run measures: how the cluster looked to applications, compared with the truth that
// the simulator knows. The output of simctl, limits, plots and docs/reference/measures.md are made from its [Table].
//
//   - measure.go: the table; unit.go: the units, and how amounts are written.
//   - results.go: the values and time series of one run.
//   - limit.go: upper bounds on values.
package measure

import "slices"

// A Name identifies a measure in scenario files and in output.
type Name string

// In returns the name of the measure's value in a zone, or in the whole site if zone is empty.
func (n Name) In(zone string) string {
	if zone == "" {
		return string(n)
	}
	return string(n) + " in " + zone
}

// FirstDatacenter follows "in" after the name of a measure of members, if a scenario has further datacenters.
const FirstDatacenter = "dc1"

// The measures. For each of them, less is better.
const (
	WriteOutage       Name = "write_outage"
	WriteLatency      Name = "write_latency"
	ReadLatency       Name = "read_latency"
	RequestsFailed    Name = "requests_failed"
	WatchDelay        Name = "watch_delay"
	RemoteOutage      Name = "remote_outage"
	GossipConvergence Name = "gossip_convergence"
	CoordinateError   Name = "coordinate_error"
	Detection         Name = "detection"
	Readmission       Name = "readmission"
	FalseFailures     Name = "false_failures"
	SessionsEnded     Name = "sessions_ended"
	SessionsLost      Name = "sessions_lost"
	LockOutage        Name = "lock_outage"
	DNSDead           Name = "dns_dead"
	DNSMissing        Name = "dns_missing"
	DNSFailed         Name = "dns_failed"
	Failover          Name = "failover"
	EventSpread       Name = "event_spread"
	EventsMissed      Name = "events_missed"
	Traffic           Name = "traffic"
)

// A Definition describes a measure.
type Definition struct {
	Name    Name
	Unit    Unit
	Meaning string
	Needs   string // what a run must have for the measure to apply
	ByZone  bool   // a run with zones also has a value for each zone

	// OfMembers is set for a measure of the members of a gossip pool, which is that of the first datacenter.
	OfMembers bool

	// Label says which statistic the amount is, unless it is a worst case, a count or a share.
	Label string
	// Detail is the format in which Value.Detail is displayed, if the measure has one.
	Detail     string
	DetailUnit Unit
}

// Table lists the measures in the order of their display.
func Table() []Definition {
	return []Definition{
		{
			Name: WriteOutage, Unit: Seconds, ByZone: true, Needs: "writes",
			Meaning: "the longest time for which writes were tried and none succeeded",
		},
		{
			Name: WriteLatency, Unit: Seconds, ByZone: true, Needs: "writes",
			Meaning: "the 99th percentile of the time that a write took",
			Label:   "p99", Detail: "median %s", DetailUnit: Seconds,
		},
		{
			Name: ReadLatency, Unit: Seconds, ByZone: true, Needs: "reads",
			Meaning: "the 99th percentile of the time that a read took",
			Label:   "p99", Detail: "median %s", DetailUnit: Seconds,
		},
		{
			Name: RequestsFailed, Unit: Fraction, ByZone: true, Needs: "reads or writes",
			Meaning: "the share of the reads and writes that failed, or were skipped at an agent that hung",
			Detail:  "%s more were not sent", DetailUnit: Fraction,
		},
		{
			Name: WatchDelay, Unit: Seconds, Needs: "watchers or prefix_watchers, and writes of their keys",
			Meaning: "the longest time from the acknowledgment of a write until a watcher had its value, or a later one",
		},
		{
			Name: RemoteOutage, Unit: Seconds, Needs: "further datacenters",
			Meaning: "the longest time for which requests to another datacenter were tried without success",
		},
		{
			Name: GossipConvergence, Unit: Seconds, OfMembers: true, Needs: "at least two nodes",
			Meaning: "the longest time from a join, a failure, a partition, its end or a wrong view until the members agreed with the truth",
		},
		{
			Name: CoordinateError, Unit: Fraction, OfMembers: true, Needs: "at least two nodes with coordinates",
			Meaning: "the median relative error of the round-trip times that coordinates predict, at the end of the fault phase",
			Label:   "median", Detail: "absolute %s", DetailUnit: Seconds,
		},
		{
			Name: Detection, Unit: Seconds, OfMembers: true, Needs: "a node that dies or is cut off",
			Meaning: "the longest time until the catalog showed a dead or cut-off node as failed",
		},
		{
			Name: Readmission, Unit: Seconds, OfMembers: true, Needs: "at least two nodes, and a leader",
			Meaning: "the longest time for which the catalog showed a node as failed that ran and could reach the majority",
		},
		{
			Name: FalseFailures, Unit: Count, OfMembers: true, Needs: "at least two nodes, and a leader",
			Meaning: "how often the catalog marked a node as failed that ran and could reach the majority",
		},
		{
			Name: SessionsEnded, Unit: Count, ByZone: true, Needs: "a site or contenders",
			Meaning: "sessions that ended against the will of their holder, for any reason",
		},
		{
			Name: SessionsLost, Unit: Count, ByZone: true, Needs: "a site or contenders",
			Meaning: "sessions that ended although their holder lived, renewed them and could reach the majority",
		},
		{
			Name: LockOutage, Unit: Seconds, ByZone: true, Needs: "a site",
			Meaning: "the longest time until an application that had lost its lock held it again",
		},
		{
			Name: DNSDead, Unit: Seconds, ByZone: true, Needs: "client agents",
			Meaning: "the longest time for which DNS named a dead or unreachable instance",
		},
		{
			Name: DNSMissing, Unit: Seconds, ByZone: true, Needs: "client agents",
			Meaning: "the longest time for which DNS omitted a healthy instance, or failed",
		},
		{
			Name: DNSFailed, Unit: Fraction, ByZone: true, Needs: "client agents",
			Meaning: "the share of the lookups that neither a cache nor the agent answered",
		},
		{
			Name: Failover, Unit: Seconds, ByZone: true, Needs: "applications.failover, and the loss of all local instances",
			Meaning: "the longest time from the loss of the last local instance until a prepared query named one elsewhere",
		},
		{
			Name: EventSpread, Unit: Seconds, Needs: "user events, such as those of event_senders",
			Meaning: "the longest time until 99 % of the agents had a user event",
		},
		{
			Name: EventsMissed, Unit: Fraction, Needs: "user events, such as those of event_senders",
			Meaning: "the share of the deliveries of user events that never happened",
		},
		{
			Name: Traffic, Unit: BytesPerSecond, OfMembers: true, Needs: "at least two nodes",
			Meaning: "what an agent sent to other agents in the fault phase, on average",
			Label:   "per agent", Detail: "%s between zones", DetailUnit: BytesPerSecond,
		},
	}
}

// Lookup returns the definition of a measure, and reports whether there is one.
func Lookup(name Name) (Definition, bool) {
	table := Table()
	i := slices.IndexFunc(table, func(d Definition) bool { return d.Name == name })
	if i < 0 {
		return Definition{}, false
	}
	return table[i], true
}
