package draw

import (
	"slices"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// keepZones keeps the file's numbers of nodes if other numbers might not fit its zones. It must run before they are
// generated.
func (d *generator) keepZones() {
	zones := d.base.Zones()
	if len(zones) == 0 {
		return
	}
	sized := slices.ContainsFunc(zones, func(z spec.Zone) bool { return z.Servers != nil || z.Agents != nil })
	fillsAll := func(bounds []int) bool { return len(bounds) == 2 && bounds[0] >= len(zones) }
	if sized || !fillsAll(d.bounds.Servers) && !fillsAll(d.bounds.Agents) {
		d.bounds.Servers = nil
		d.bounds.Agents = nil
	}
	if d.base.Workload.Groups[spec.Restorers] == 0 {
		d.bounds.Groups = d.bounds.Groups.With(spec.Restorers, nil) // they would remove the client agents
	}
}

// zones gives two or three zones to one in three of the broad storms that have one datacenter.
func (d *generator) zones() {
	zones := []spec.Zone{{Name: "east"}, {Name: "west"}, {Name: "north"}}
	possible := d.s.Topology.Zones == nil && len(d.s.Datacenters) == 0 && d.s.Topology.Servers >= len(zones)
	broad := d.s.Storm && d.s.Focus == spec.FocusBroad // without a focus, zones would make it a site
	if r := d.stream("zones"); broad && possible && r.IntN(3) == 0 {
		zones = zones[:2+r.IntN(2)]
		d.s.Topology.Zones = &zones
	}
}

// zoneCandidates generates faults of whole zones.
func (d *generator) zoneCandidates(kinds []string, round int) (all []candidate) {
	zones := d.s.ZoneNames()
	if len(zones) == 0 || len(d.bounds.Targets) > 0 {
		return nil
	}
	m := nemesis.Mix{Percent: 50, Targets: zones, Shapes: []string{"isolate", "one-way"}}
	for _, kind := range []string{"partition", "flap", "slow-link", "power", "restart"} {
		if slices.Contains(kinds, kind) {
			all = append(all, d.candidate(m, kind, "zones", round)...)
		}
	}
	return all
}
