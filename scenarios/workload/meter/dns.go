package meter

import (
	"maps"
	"slices"
	"time"

	"tribune/scenarios/spec/measure"
)

// A Lookup is a DNS query for a service, which an application sent to the agent on its own machine. The lookups of one
// member are for the same service, list the same instances, and do not overlap.
type Lookup struct {
	Member         int
	Sent, Received time.Duration
	Next           time.Duration // when the next lookup will be sent
	Failed         bool          // with an error or a timeout
	TTL            time.Duration // for which a cache may keep the answer
	Instances      []Instance    // all of the service, whatever their state
}

// An Instance is an instance of a service, at the time of a Lookup.
type Instance struct {
	Usable bool // the service runs, and the application can reach its machine
	Named  bool // the answer has it
	Remote bool // it is in another datacenter
}

// resolver follows the answers on one member.
type resolver struct {
	caches   caches
	mistakes []mistake // of the answers that are in use
}

// A mistake is a way in which consecutive answers are wrong.
type mistake struct {
	measure  measure.Name // DNSDead, DNSMissing or Failover
	instance int          // its index in Lookup.Instances; Nobody if it concerns the whole answer
	since    time.Duration
}

func (a mistake) same(b mistake) bool { return a.measure == b.measure && a.instance == b.instance }

// AddLookup records a lookup. Those before a member's first right answer count only if a fault may be the reason; see startup.go.
func (m *Meter) AddLookup(l Lookup) {
	isStarting := m.resolvers[l.Member] == nil && !l.isRight()
	switch {
	case !isStarting:
		m.endStartOfLookups(l.Member)
		m.measureLookup(l)
	case m.firstFault != never:
		m.startup.lookups[l.Member] = append(m.startup.lookups[l.Member], l)
	}
}

// isRight reports whether a lookup got a right answer, whatever caches hold.
func (l Lookup) isRight() bool {
	var r resolver
	r.caches.add(l)
	return len(r.mistakesAt(l)) == 0
}

// measureLookup compares the answers that are in use after a lookup with the truth.
func (m *Meter) measureLookup(l Lookup) {
	if m.resolvers[l.Member] == nil {
		m.resolvers[l.Member] = &resolver{}
	}
	r := m.resolvers[l.Member]
	r.caches.add(l)
	mistakes := r.mistakesAt(l)
	m.tallyLookup(l, r, len(mistakes) == 0)

	for _, earlier := range r.mistakes {
		switch i := slices.IndexFunc(mistakes, earlier.same); {
		case i >= 0:
			mistakes[i].since = earlier.since
		case l.Failed: // no answer named the instance during the timeout
			m.endMistake(l.Sent, l.Member, earlier, finished)
		default:
			m.endMistake(l.Received, l.Member, earlier, finished)
		}
	}
	r.mistakes = mistakes
}

func (r *resolver) mistakesAt(l Lookup) []mistake {
	var all []mistake
	if l.Failed {
		all = append(all, mistake{measure.DNSMissing, Nobody, l.Sent})
	}
	for i, instance := range l.Instances {
		names := func(named []bool) bool { return named[i] }
		omits := func(named []bool) bool { return !named[i] }
		switch {
		case !instance.Usable && r.caches.some(names):
			all = append(all, mistake{measure.DNSDead, i, l.Received})
		case instance.Usable && r.caches.some(omits):
			all = append(all, mistake{measure.DNSMissing, i, l.Sent})
		}
	}
	return all
}

// tallyLookup adds a lookup to dns_failed and to the plot. It stands for the time until the next one: counting lookups
// would underrate those that wait for their timeout.
func (m *Meter) tallyLookup(l Lookup, r *resolver, right bool) {
	on := m.members[l.Member]
	m.keepWorstAt(l.Member, measure.Value{Name: measure.DNSDead})
	m.keepWorstAt(l.Member, measure.Value{Name: measure.DNSMissing})
	for at := l.Sent; at < l.Next; at += shareInterval {
		m.answerShares.add(on.Zone, at, right)
	}
	if m.healed != never && l.Sent >= m.healed {
		return
	}
	f := &m.failedLookups[l.Member]
	weight := (l.Next - l.Sent).Seconds()
	f.all += weight
	if l.Failed {
		f.matching += weight * r.caches.expiredShare(l.Sent)
		f.locate(on.Name, l.Sent)
	}
}

func (m *Meter) measureFailedLookups() {
	byZone := map[string]failures{}
	for member, f := range m.failedLookups {
		if zone := m.members[member].Zone; f.all > 0 {
			byZone[zone] = byZone[zone].plus(f)
		}
	}
	for _, zone := range slices.Sorted(maps.Keys(byZone)) {
		m.keepWorstIn(zone, byZone[zone].value(measure.DNSFailed))
	}
}

// dnsPrecision hides the jitter of lookups, which a comparison of runs would take for a difference.
const dnsPrecision = 100 * time.Millisecond

func (m *Meter) endMistake(now time.Duration, member int, wrong mistake, e ending) {
	length := (now - wrong.since).Round(dnsPrecision)
	m.keepWorstAt(member, period(wrong.measure, m.members[member].Name, wrong.since, wrong.since+length, e))
}

// StopLookups records that the application on a member's machine no longer asks. Its caches are gone with it.
func (m *Meter) StopLookups(now time.Duration, member int) {
	m.endStartOfLookups(member)
	for _, r := range []*resolver{m.resolvers[member], m.failovers[member]} {
		if r == nil {
			continue
		}
		for _, wrong := range r.mistakes {
			m.endMistake(now, member, wrong, unfinished)
		}
		*r = resolver{}
	}
}

func (m *Meter) dnsIsRight() bool {
	isWrong := func(r *resolver) bool { return r != nil && len(r.mistakes) > 0 }
	isStarting := func(lookups []Lookup) bool { return len(lookups) > 0 }
	if slices.ContainsFunc(m.startup.lookups, isStarting) {
		return false
	}
	return !slices.ContainsFunc(m.resolvers, isWrong) && !slices.ContainsFunc(m.failovers, isWrong)
}
