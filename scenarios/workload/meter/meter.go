// Package meter computes the measures of a run from observations and from the truth. It knows neither the simulator
// nor the agent: package observer and the workloads feed it, and tests feed it cases whose values are known.
//
//   - meter.go: the meter and its results; truth.go: which members run, and which reach each other.
//   - gossip.go, catalog.go, readmission.go, coordinates.go, events.go, traffic.go: the measures of agents.
//   - leaves.go: where the catalog was wrong about a member that had left.
//   - requests.go, outages.go, watches.go, sessions.go, dns.go, failover.go: the measures of clients.
//   - startup.go: which requests and lookups have only waited for the start of the cluster.
//   - split.go: the machines that a fault has hit, apart from the rest of the site.
//   - caches.go: the answers that DNS caches hold; shares.go: shares of cases, in all and over time.
package meter

import (
	"slices"
	"time"

	"tribune/scenarios/spec/measure"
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
	own     []map[measure.Name]measure.Value // by member: its part in the values of sessions and of DNS answers

	firstFault  time.Duration
	settled     time.Duration // events and traffic count from then on; see SkipStart
	healed      time.Duration
	firstStarts []time.Duration // by member

	startup     startup
	truth       truth
	gossip      gossip
	catalog     []catalogEntry // by member
	events      events
	coordinates []measure.Value
	sentBefore  []sentBytes // by member; see SkipStart

	falseFailures []FalseFailure
	leavers       []leaver // by member
	lateRemovals  []Lapse
	evictions     []Lapse

	requests       []Request
	remoteRequests map[int][]Request // by datacenter
	holders        []holder          // by member
	lockShares     shares
	resolvers      []*resolver // by member; nil until its lookups count
	failovers      []*resolver // likewise, for the prepared query
	failedLookups  []failures  // by member
	answerShares   shares
}

// key identifies a value.
type key struct {
	name measure.Name
	zone string
}

// New returns a meter for members that have not started yet, on a network without cuts.
func New(members []Member, zones []string) *Meter {
	m := &Meter{
		members:     members,
		index:       map[string]int{},
		zones:       zones,
		values:      map[key]measure.Value{},
		firstFault:  never,
		healed:      never,
		firstStarts: slices.Repeat([]time.Duration{never}, len(members)),
		startup:     newStartup(len(members)),
		truth:       newTruth(len(members)),
		gossip:      newGossip(len(members)),
		catalog:     slices.Repeat([]catalogEntry{{undetectedSince: never, shutOutSince: never}}, len(members)),
		leavers:     slices.Repeat([]leaver{{staleSince: never}}, len(members)),
		events:      events{byID: map[string]*event{}},
		sentBefore:  make([]sentBytes, len(members)),

		remoteRequests: map[int][]Request{},
		holders:        make([]holder, len(members)),
		lockShares:     shares{},
		resolvers:      make([]*resolver, len(members)),
		failovers:      make([]*resolver, len(members)),
		failedLookups:  make([]failures, len(members)),
		answerShares:   shares{},
	}
	for i, member := range members {
		m.index[member.Name] = i
		m.own = append(m.own, map[measure.Name]measure.Value{})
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
	m.followRemovals(now)
	m.sampleLocks(now)
}

// Settled reports whether the fault phase has ended, gossip, the catalog and DNS agree with the truth, and the
// applications have their locks.
func (m *Meter) Settled() bool {
	return m.healed != never && m.gossip.unanimous && m.catalogIsRight() && m.dnsIsRight() && m.locksAreHeld()
}

// Finish ends the measurement, after Heal. What has not happened by now counts with its time so far, as a lower bound.
func (m *Meter) Finish(now time.Duration) measure.Results {
	m.Advance(now)
	m.abandonConvergence(now)
	m.measureFirstJoins()
	for i := range m.members {
		m.endDetection(now, i, unfinished)
		m.endReadmission(now, i, unfinished)
		m.StopLookups(now, i)
		m.StopHolder(now, i)
	}
	m.measureCoordinates()
	m.measureEvents(now)
	m.measureRequests()
	m.measureRemoteRequests()
	m.measureFailedLookups()

	results := measure.Results{Values: m.sortedValues(), Zones: m.zones}
	series := slices.Concat(
		m.requestSeries(),
		m.answerShares.series(measure.DNSPlot, m.zones),
		m.lockShares.series(measure.SessionPlot, m.zones),
		[]measure.Series{m.agreementSeries(), m.coordinateSeries()},
	)
	results.Series = slices.DeleteFunc(series, func(s measure.Series) bool { return len(s.Points) == 0 })
	return results
}

// sortedValues returns the values in the order of measure.Results.
func (m *Meter) sortedValues() (values []measure.Value) {
	for _, d := range measure.Table() {
		for _, zone := range append([]string{""}, m.zones...) {
			if v, ok := m.values[key{d.Name, zone}]; ok {
				values = append(values, v)
			}
		}
	}
	return values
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

// keepWorstIn is keepWorst for both the whole site and a zone. So the site has the value of its worst zone.
func (m *Meter) keepWorstIn(zone string, v measure.Value) {
	m.keepWorst(v)
	v.Zone = zone
	m.keepWorst(v)
}

// keepWorstAt is keepWorstIn for a value of the application on a member's machine.
func (m *Meter) keepWorstAt(member int, v measure.Value) {
	m.keepWorstIn(m.members[member].Zone, v)
	if worst, known := m.own[member][v.Name]; !known || v.Amount > worst.Amount {
		m.own[member][v.Name] = v
	}
}

// countAt counts a case of the application on a member's machine.
func (m *Meter) countAt(member int, name measure.Name, now time.Duration) {
	v := m.oneCase(name, now, member)
	m.addIn(m.members[member].Zone, v)
	m.own[member][name] = sum(m.own[member][name], v)
}

func (m *Meter) oneCase(name measure.Name, now time.Duration, member int) measure.Value {
	return measure.Value{Name: name, Amount: 1, At: now, Node: m.members[member].Name}
}

// addIn is add for both the whole site and a zone.
func (m *Meter) addIn(zone string, v measure.Value) {
	m.add(v)
	if zone != "" {
		v.Zone = zone
		m.add(v)
	}
}

// add adds a count to that of its measure.
func (m *Meter) add(v measure.Value) { m.set(sum(m.values[key{v.Name, v.Zone}], v)) }

// sum returns the sum of two counts, with the place of the first case.
func sum(a, b measure.Value) measure.Value {
	first := a
	if a.Amount == 0 || b.Amount > 0 && b.At < a.At {
		first = b
	}
	first.Amount = a.Amount + b.Amount
	return first
}
