package meter

import (
	"slices"
	"time"
)

// A running cluster does not wait for its first election, so that wait is no outage. As a rule, the requests of a sender count
// from its first success, and the lookups of a member from its first right answer. A fault that comes earlier may be the reason
// for the wait, so they count from that fault on. But if the election is timely despite the fault, they count only from a grace
// period after that election, except at an agent that a fault keeps from starting.
const (
	requestGrace = 2 * time.Second // until the requests that waited for a leader have returned
	// LookupGrace lasts until the services are in the catalog. It is the longest grace period.
	LookupGrace = 10 * time.Second
)

// startup is what a meter knows about the start of a cluster.
type startup struct {
	elections map[int]time.Duration // by datacenter: its first election, if that was timely
	impaired  []bool                // by member; see Impair
	cutOff    []time.Duration       // by member: the first call of CutOff, or never
	lookups   [][]Lookup            // by member: those since the first fault, until it is known which of them count
}

func newStartup(members int) startup {
	return startup{
		elections: map[int]time.Duration{},
		impaired:  make([]bool, members),
		cutOff:    slices.Repeat([]time.Duration{never}, members),
		lookups:   make([][]Lookup, members),
	}
}

// TimelyElection records that no fault has delayed the first election of a datacenter.
func (m *Meter) TimelyElection(datacenter int, at time.Duration) {
	m.startup.elections[datacenter] = at
}

// Impair records that a harmful fault has hit a member before the end of the LookupGrace. If the member then needs longer than
// a grace period, the fault is blamed for its whole start.
func (m *Meter) Impair(member int) { m.startup.impaired[member] = true }

// CutOff records that a fault stops a member, or separates it from the leader, during the LookupGrace. If the member is still
// starting, the fault is blamed for its whole start.
func (m *Meter) CutOff(now time.Duration, member int) {
	if m.startup.cutOff[member] == never {
		m.startup.cutOff[member] = now
	}
}

// graceEnd returns the end of the grace period after the first elections of some datacenters. It returns never unless they were
// all timely, and the first fault came before the last of them.
func (m *Meter) graceEnd(grace time.Duration, datacenters ...int) time.Duration {
	last := never
	for _, datacenter := range datacenters {
		at, isTimely := m.startup.elections[datacenter]
		if !isTimely {
			return never
		}
		last = max(last, at)
	}
	if m.firstFault == never || m.firstFault > last {
		return never
	}
	return last + grace
}

// isHeldUp reports whether a fault is to blame for the start of a member, which lasted until the time end.
func (s startup) isHeldUp(member int, end, graceEnd time.Duration) bool {
	wasCutOff := s.cutOff[member] != never && s.cutOff[member] <= end
	return wasCutOff || s.impaired[member] && end > graceEnd
}

// afterStartup removes the wait for the first elections of the datacenters that some requests need. The requests are of one
// sender, in the order of their return.
func (m *Meter) afterStartup(requests []Request, datacenters ...int) []Request {
	from := m.requestsFrom(requests, m.graceEnd(requestGrace, datacenters...))
	deadline := from
	if deadline == never {
		deadline = m.healed
	}
	// As a rule the start ends with the first success. Requests that were under way then have waited for it too.
	if i := slices.IndexFunc(requests, succeeded); i >= 0 && requests[i].Return <= deadline {
		ready := requests[i].Return
		return filter(requests, func(r Request) bool { return r.Call >= ready })
	}
	// A fault came first, and may be the reason for the wait. If there was neither a success nor a fault, the cluster does
	// not work at all, and every request counts.
	rest := filter(requests, func(r Request) bool { return r.Return > from })
	for i := range rest {
		rest[i].Call = max(rest[i].Call, from)
	}
	return rest
}

// requestsFrom returns the time from which the requests of a sender count even without a success, or never.
func (m *Meter) requestsFrom(requests []Request, graceEnd time.Duration) time.Duration {
	if graceEnd == never || len(requests) == 0 {
		return m.firstFault
	}
	starting := requests
	if first := slices.IndexFunc(requests, succeeded); first >= 0 {
		starting = requests[:first+1]
	}
	end := starting[len(starting)-1].Return
	// The KV clients ask many agents. If one of these is not held up, they have waited only for the election.
	isFree := func(r Request) bool { return !m.startup.isHeldUp(r.Member, end, graceEnd) }
	if slices.ContainsFunc(starting, isFree) {
		return graceEnd
	}
	return m.firstFault
}

// endStartOfLookups measures those of a member's lookups that have waited for the end of its start, and count.
func (m *Meter) endStartOfLookups(member int) {
	lookups := m.startup.lookups[member]
	if len(lookups) == 0 {
		return
	}
	m.startup.lookups[member] = nil
	graceEnd := m.graceEnd(LookupGrace, 0)
	isHeldUp := m.startup.isHeldUp(member, lookups[len(lookups)-1].Next, graceEnd)
	for _, l := range lookups {
		if isHeldUp || l.Sent >= graceEnd {
			m.measureLookup(l)
		}
	}
}
