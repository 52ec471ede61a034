package meter

import (
	"maps"
	"math"
	"slices"
	"time"

	"tribune/scenarios/spec/measure"
)

// spreadShare is the share of its audience that an event must reach for event_spread.
const spreadShare = 0.99

// events follows the user events of the fault phase.
type events struct {
	all  []*event
	byID map[string]*event
}

// An event is a user event. Its audience is the members that were up when it was fired, except those that stopped
// before they had it.
type event struct {
	fired    time.Duration
	arrivals []arrival    // in the order of time
	waiting  map[int]bool // the rest of the audience
}

type arrival struct {
	at     time.Duration
	member int
}

// HasEvent records that a member has a user event for all agents. The first such call is taken for its firing.
func (m *Meter) HasEvent(now time.Duration, member int, id string) {
	e := m.events.byID[id]
	if e == nil {
		if m.healed != never {
			return
		}
		e = &event{fired: now, waiting: map[int]bool{}}
		for i, s := range m.truth.states {
			if s.up() {
				e.waiting[i] = true
			}
		}
		m.events.byID[id] = e
		m.events.all = append(m.events.all, e)
	}
	if e.waiting[member] {
		delete(e.waiting, member)
		e.arrivals = append(e.arrivals, arrival{now, member})
	}
}

// excuse removes a member from the audience of the events that it does not have.
func (s *events) excuse(member int) {
	for _, e := range s.all {
		delete(e.waiting, member)
	}
}

func (m *Meter) measureEvents(end time.Duration) {
	missed := measure.Value{Name: measure.EventsMissed}
	deliveries := 0
	for _, e := range m.events.all {
		audience := len(e.arrivals) + len(e.waiting)
		if audience == 0 || e.fired < m.settled {
			continue
		}
		deliveries += audience
		missed.Amount += float64(len(e.waiting))
		unreached := ""
		if len(e.waiting) > 0 {
			first := slices.Min(slices.Collect(maps.Keys(e.waiting)))
			unreached = m.members[first].Name
		}
		if unreached != "" && missed.Node == "" {
			missed.At = e.fired
			missed.Node = unreached
		}
		needed := int(math.Ceil(spreadShare * float64(audience)))
		if len(e.arrivals) < needed {
			m.keepWorst(period(measure.EventSpread, unreached, e.fired, end, unfinished))
			continue
		}
		last := e.arrivals[needed-1]
		m.keepWorst(period(measure.EventSpread, m.members[last.member].Name, e.fired, last.at, finished))
	}
	if deliveries > 0 {
		missed.Amount /= float64(deliveries)
		m.set(missed)
	}
}
