package draw

import (
	"reflect"

	"tribune/scenarios/plan/features"
	"tribune/scenarios/spec"
)

// resolveRestorers decides between restorers (clients that restore snapshots) and the many features that they exclude.
// Unless the scenario file requests restorers, most generated scenarios have none.
func (d *generator) resolveRestorers() {
	w := &d.s.Workload
	if w.Groups[spec.Restorers] == 0 {
		return
	}
	requested := d.base.Workload.Groups[spec.Restorers] > 0 || len(d.base.Explore.Groups[spec.Restorers]) > 0
	// The file's explore section, faults or datacenters may need clients and agents that restorers would exclude.
	generic := len(d.base.Faults)+len(d.base.Datacenters) == 0 && reflect.ValueOf(d.base.Explore).IsZero()
	if !requested && (!generic || d.stream("restores").IntN(5) > 0) {
		w.Groups = w.Groups.With(spec.Restorers, 0)
		return
	}
	d.s = features.All().Prefer(d.s, features.GroupName(spec.Restorers))
}
