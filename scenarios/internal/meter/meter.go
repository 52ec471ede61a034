// Package meter computes the measures of a run from observations and from the truth. It knows neither the simulator
// nor the agent: package observer and the workloads feed it, and tests feed it cases whose values are known.
//
//   - meter.go: the meter and its results; truth.go: which members run, and which reach each other.
//   - gossip.go, catalog.go, readmission.go, coordinates.go, events.go, traffic.go: the measures of agents.
//   - requests.go, sessions.go, dns.go: the measures of clients.
package meter

import (
	"slices"
	"time"

	"tribune/scenarios/measure"
)

// A Member is the machine of an agent. The methods of a Meter identify it by its index.
type Member struct {
	Name   string
	Zone   string
	Server bool
}

// never stands for the time of something that has not happened.
const never time.Duration = -1

// A Meter accumulates the measures of one run. Its methods never block, and it is not safe for concurrent use.
type Meter struct {
	members []Member
	index   map[string]int
	zones   []string
	values  map[key]measure.Value

	firstFault time.Duration
	healed     time.Duration

	truth       truth
	gossip      gossip
	catalog     []catalogEntry // by member
	detections  []time.Duration
	undetected  int
	resolvers   []*resolver
	events      events
	requests    []Request
	coordinates []measure.Point
}

// key identifies a value.
type key struct {
	name measure.Name
	zone string
}

// New returns a meter for members that have not started yet, on a network without cuts.
func New(members []Member, zones []string) *Meter {
	m := &Meter{
		members:    members,
		index:      map[string]int{},
		zones:      zones,
		values:     map[key]measure.Value{},
		firstFault: never,
		healed:     never,
		truth:      newTruth(len(members)),
		gossip:     newGossip(len(members)),
		catalog:    slices.Repeat([]catalogEntry{{undetectedSince: never, shutOutSince: never}}, len(members)),
		events:     events{byID: map[string]*event{}},
	}
	for i, member := range members {
		m.index[member.Name] = i
	}
	return m
}

// Index returns the index of a member, and reports whether there is one of that name.
func (m *Meter) Index(name string) (int, bool) {
	i, ok := m.index[name]
	return i, ok
}

// FirstFault records when the first fault was injected.
func (m *Meter) FirstFault(at time.Duration) { m.firstFault = at }

// Heal records the end of the fault phase. Requests and events that begin later are not measured, but everything
// that is under way is followed to its end.
func (m *Meter) Heal(now time.Duration) { m.healed = now }

// Advance compares the observations with the truth. The interval between its calls is the resolution of
// gossip_convergence, detection and readmission.
func (m *Meter) Advance(now time.Duration) {
	m.updateTruth(now)
	m.compareViews(now)
	m.followDetections(now)
	m.followReadmissions(now)
}

// Settled reports whether the fault phase has ended, and gossip, the catalog and DNS agree with the truth.
func (m *Meter) Settled() bool {
	return m.healed != never && m.gossip.unanimous && m.catalogIsRight() && m.dnsIsRight()
}

// Finish ends the measurement, after Heal. What has not happened by now counts with its time so far, as a lower bound.
func (m *Meter) Finish(now time.Duration) measure.Results {
	m.Advance(now)
	m.abandonConvergence(now)
	for i := range m.members {
		m.endDetection(now, i, unfinished)
		m.endReadmission(now, i, unfinished)
		m.abandonLookups(now, i)
	}
	m.measureEvents(now)
	m.measureRequests()

	results := measure.Results{Zones: m.zones}
	for _, d := range measure.Table() {
		for _, zone := range append([]string{""}, m.zones...) {
			if v, ok := m.values[key{d.Name, zone}]; ok {
				results.Values = append(results.Values, v)
			}
		}
	}
	series := append(m.requestSeries(), m.agreementSeries(), m.coordinateSeries())
	results.Series = slices.DeleteFunc(series, func(s measure.Series) bool { return len(s.Points) == 0 })
	return results
}

// An ending says whether a period ended with the event that it waited for.
type ending bool

const (
	finished   ending = true
	unfinished ending = false
)

// period returns the length of a period as a value.
func period(name measure.Name, node string, from, to time.Duration, e ending) measure.Value {
	return measure.Value{Name: name, Amount: (to - from).Seconds(), AtLeast: e == unfinished, At: from, Node: node}
}

func (m *Meter) set(v measure.Value) { m.values[key{v.Name, v.Zone}] = v }

// keepWorst records a value unless its measure already has one that is as high.
func (m *Meter) keepWorst(v measure.Value) {
	worst, known := m.values[key{v.Name, v.Zone}]
	if !known || v.Amount > worst.Amount {
		m.set(v)
	}
}

// keepWorstIn is keepWorst for both the whole site and a zone.
func (m *Meter) keepWorstIn(zone string, v measure.Value) {
	m.keepWorst(v)
	v.Zone = zone
	m.keepWorst(v)
}

// count adds a case to a measure, and keeps the place of the first one.
func (m *Meter) count(k key, now time.Duration, member int) {
	v := m.values[k]
	if v.Amount == 0 {
		v = measure.Value{Name: k.name, Zone: k.zone, At: now, Node: m.members[member].Name}
	}
	v.Amount++
	m.set(v)
}
