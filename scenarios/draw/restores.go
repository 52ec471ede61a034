package draw

import (
	"reflect"

	"tribune/scenarios/spec"
)

// resolveRestorers resolves the conflict between restorers (clients that restore snapshots) and the clients whose
// writes they would undo. Unless the scenario file requests restorers, most generated scenarios have none. Those with
// restorers have one datacenter, no client agents, and no other group in Workload.Groups except fuzzers.
func (d *generator) resolveRestorers() {
	w := &d.s.Workload
	n := w.Groups[spec.Restorers]
	if n == 0 {
		return
	}
	requested := d.base.Workload.Groups[spec.Restorers] > 0 || len(d.base.Explore.Groups[spec.Restorers]) > 0
	// The file's explore section, faults or datacenters may need clients and agents that restorers would exclude.
	generic := len(d.base.Faults)+len(d.base.Datacenters) == 0 && reflect.ValueOf(d.base.Explore).IsZero()
	if !requested && (!generic || d.stream("restores").IntN(5) > 0) {
		w.Groups = w.Groups.With(spec.Restorers, 0)
		return
	}
	w.Groups = spec.Sizes{spec.Restorers: n}.With(spec.Fuzzers, w.Groups[spec.Fuzzers])
	d.s.Topology.Agents = 0
	d.s.Datacenters = nil
}
