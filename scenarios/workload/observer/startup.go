package observer

import (
	"slices"
	"time"

	"tribune/scenarios/workload/meter"
	"tribune/sim/nemesis"
)

// followStartup tells the meter which first elections were timely, and which agents a fault keeps from starting after that.
func (o *Observer) followStartup(now time.Duration) {
	c := o.cluster
	if !o.faulted || now > c.Plan.Scenario.UsualStart()+meter.LookupGrace {
		return
	}
	for datacenter := range max(len(c.Plan.Scenario.Datacenters), 1) {
		at, isTimely := c.TimelyElection(datacenter)
		if !isTimely {
			continue
		}
		o.Meter.TimelyElection(datacenter, at)
		if datacenter == 0 && now <= at+meter.LookupGrace {
			o.findHeldUp(now)
		}
	}
}

func (o *Observer) findHeldUp(now time.Duration) {
	c := o.cluster
	leader := c.Leader()
	log := c.Nemesis.Log()
	for member, name := range o.names {
		if slices.ContainsFunc(log, func(f nemesis.FaultRecord) bool { return c.Harms(f, name) }) {
			o.Meter.Impair(member)
		}
		isStopped := c.KeptDown(name) || c.World.Node(name).Paused()
		isSeparate := leader != "" && leader != name && o.cuts.Separate(name, leader)
		if isStopped || isSeparate {
			o.Meter.CutOff(now, member)
		}
	}
}
