package meter

import (
	"slices"

	"tribune/scenarios/spec/measure"
)

// AddFailoverLookup is like AddLookup for a prepared query that fails over to other datacenters. It measures only while
// the application can use no instance of its own datacenter.
func (m *Meter) AddFailoverLookup(l Lookup) {
	if m.failovers[l.Member] == nil {
		m.failovers[l.Member] = &resolver{}
	}
	r := m.failovers[l.Member]
	r.caches.add(l)

	needed := !slices.ContainsFunc(l.Instances, func(i Instance) bool { return i.Usable && !i.Remote })
	isUseless := func(named []bool) bool {
		for i, instance := range l.Instances {
			if named[i] && instance.Usable {
				return false
			}
		}
		return true
	}
	if needed {
		m.keepWorstAt(l.Member, measure.Value{Name: measure.Failover})
	}
	waits := needed && r.caches.some(isUseless)
	waited := len(r.mistakes) > 0
	switch {
	case waits && !waited:
		r.mistakes = []mistake{{measure.Failover, Nobody, l.Sent}}
	case waited && !waits:
		e := finished
		if !needed { // a local instance has returned before the failover gave an answer
			e = unfinished
		}
		m.endMistake(l.Received, l.Member, r.mistakes[0], e)
		r.mistakes = nil
	}
}
