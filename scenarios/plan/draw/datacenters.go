package draw

import (
	"slices"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// datacenters generates the datacenters if the file has bounds for them, or is a storm that lists none. They make a
// run expensive, so if the bounds allow both one and several, three scenarios in four have only one.
func (d *generator) datacenters() {
	bounds, r := d.bounds.Datacenters, d.stream("datacenters")
	if len(bounds) != 2 || len(d.base.Datacenters) > 0 && len(d.base.Explore.Datacenters) == 0 {
		return
	}
	d.s.Datacenters = nil
	if bounds[1] < 2 || bounds[0] < 2 && r.IntN(4) > 0 {
		return
	}
	clouds := spec.Clouds()
	regions := clouds[r.IntN(len(clouds))].Regions()
	for i, region := range r.Perm(len(regions))[:nemesis.Uniform(r, max(bounds[0], 2), bounds[1])] {
		dc := spec.Datacenter{Region: regions[region]}
		if i > 0 {
			dc.Servers = []int{1, 3, 3, 3}[r.IntN(4)] // an only server never leads a second time
		}
		d.s.Datacenters = append(d.s.Datacenters, dc)
	}
	if len(d.base.Explore.Network) == 0 {
		d.bounds.Network = nil // keep the file's network model; the WAN links already add latency
	}
}

// wanCandidates generates faults of whole datacenters, and of the links between them.
func (d *generator) wanCandidates(kinds []string, round int) (all []candidate) {
	n := len(d.s.Datacenters)
	if n == 0 || len(d.bounds.Targets) > 0 {
		return nil
	}
	m := nemesis.Mix{Percent: 40, Shapes: []string{"isolate", "one-way"}}
	for _, kind := range []string{"partition", "flap", "loss", "slow-link", "gray", "reset", "forget", "power", "pause"} {
		if !slices.Contains(kinds, kind) {
			continue
		}
		r := d.stream("ends of " + kind)
		endpoints := r.Perm(n)
		m.Targets = []string{spec.DatacenterName(endpoints[0])}
		for _, c := range d.candidate(m, kind, "datacenters", round) {
			c.Target = m.Targets[0] // a generated loss has no target
			link := c.Fault
			link.Shape, link.With = "", spec.DatacenterName(endpoints[1])
			if r.IntN(2) == 0 && len(format.ValidFaults(d.s, []spec.Fault{link})) > 0 {
				c.Fault = link
			}
			all = append(all, c)
		}
	}
	return all
}
