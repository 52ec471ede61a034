package cluster

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// TimelyElection returns the time of a datacenter's first election, and reports whether no fault has delayed it: it came in
// the usual time, and no harmful fault had to end first. It reports false before that election.
func (c *Cluster) TimelyElection(datacenter int) (at time.Duration, isTimely bool) {
	if c.monitor == nil {
		return 0, false
	}
	group := c.monitor.groups()[datacenter]
	if len(group.leaders) == 0 {
		return 0, false
	}
	at = group.leaders[0].At
	wasAwaited := func(f nemesis.FaultRecord) bool {
		hasEnded := f.Until != 0 && f.Until <= at
		return hasEnded && c.Harms(f, group.servers...)
	}
	return at, at <= c.Plan.Scenario.UsualStart() && !slices.ContainsFunc(c.Nemesis.Log(), wasAwaited)
}

// Harms reports whether a fault can keep one of the nodes from joining its cluster or electing its leader. The cluster
// must have a monitor.
func (c *Cluster) Harms(f nemesis.FaultRecord, nodes ...string) bool {
	isTarget := func(node string) bool { return slices.Contains(f.Nodes, node) }
	return slices.ContainsFunc(nodes, isTarget) && !c.monitor.views.tolerance.IsHarmless(f)
}

// harmlessAtStart returns the indexes of the faults that began before the first election of their datacenter, and cannot
// have delayed it.
func (m *Monitor) harmlessAtStart() (indexes []int) {
	c := m.cluster
	for i, f := range c.Nemesis.Log() {
		var isEarly, isHarmful bool
		for datacenter, group := range m.groups() {
			isLocal := func(node string) bool { return spec.DatacenterOf(node) == datacenter }
			if len(group.leaders) > 0 && f.At < group.leaders[0].At && slices.ContainsFunc(f.Nodes, isLocal) {
				isEarly = true
				isHarmful = isHarmful || c.Harms(f, group.servers...)
			}
		}
		if isEarly && !isHarmful {
			indexes = append(indexes, i)
		}
	}
	return indexes
}
