package meter

import (
	"slices"

	"tribune/scenarios/spec/measure"
)

// Split measures the applications on the named machines apart from the others. Call it after Finish.
func (m *Meter) Split(machines []string) *measure.Split {
	isHit := func(member int) bool { return slices.Contains(machines, m.members[member].Name) }
	split := &measure.Split{
		Hit:  m.valuesOf(isHit),
		Rest: m.valuesOf(func(member int) bool { return !isHit(member) }),
	}
	for member, h := range m.holders {
		if h.started && isHit(member) {
			split.Machines = append(split.Machines, m.members[member].Name)
		}
	}
	return split
}

// valuesOf returns the values of the applications on some members' machines.
func (m *Meter) valuesOf(includes func(member int) bool) []measure.Value {
	part := *m
	part.values = map[key]measure.Value{}
	part.requests = filter(m.requests, func(r Request) bool { return r.Local && includes(r.Member) })
	part.failedLookups = make([]failures, len(m.members))
	for member, on := range m.members {
		if !includes(member) {
			continue
		}
		part.failedLookups[member] = m.failedLookups[member]
		for name, v := range m.own[member] {
			if d, _ := measure.Lookup(name); d.Unit == measure.Count {
				part.addIn(on.Zone, v)
			} else {
				part.keepWorstIn(on.Zone, v)
			}
		}
	}
	part.measureRequests()
	part.measureFailedLookups()
	return part.sortedValues()
}
