package meter

import (
	"slices"
	"time"

	"tribune/scenarios/measure"
)

// A Lookup is a DNS query for a service, which a client sent to the agent on its own machine. The lookups of one
// member are for the same service, and do not overlap.
type Lookup struct {
	Member         int
	Sent, Received time.Duration
	Failed         bool       // with an error or a timeout
	Instances      []Instance // all of the service, whatever their state
}

// An Instance is an instance of a service, at the time of a Lookup.
type Instance struct {
	Member int
	Works  bool // the service would pass its check
	Named  bool // the answer has it
}

// resolver follows the answers on one member.
type resolver struct {
	member   int
	mistakes []mistake // of the last answer
}

// A mistake is a way in which consecutive answers are wrong.
type mistake struct {
	measure  measure.Name // DNSDead or DNSMissing
	instance int          // Nobody if the lookups failed
	since    time.Duration
}

func (a mistake) same(b mistake) bool { return a.measure == b.measure && a.instance == b.instance }

// AddLookup compares an answer with the truth. The start of the cluster does not count: a member's lookups are ignored
// until one is right or a fault is injected.
func (m *Meter) AddLookup(l Lookup) {
	if !m.truth.states[l.Member].up() {
		return
	}
	mistakes := m.mistakesOf(l)
	r := m.resolverOn(l.Member)
	if r == nil {
		if len(mistakes) > 0 && m.firstFault == never {
			return
		}
		r = &resolver{member: l.Member}
		m.resolvers = append(m.resolvers, r)
		m.keepWorstIn(m.members[l.Member].Zone, measure.Value{Name: measure.DNSDead})
		m.keepWorstIn(m.members[l.Member].Zone, measure.Value{Name: measure.DNSMissing})
	}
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

func (m *Meter) mistakesOf(l Lookup) []mistake {
	var all []mistake
	if l.Failed {
		all = append(all, mistake{measure.DNSMissing, Nobody, l.Sent})
	}
	for _, instance := range l.Instances {
		healthy := instance.Works && m.truth.reaches(l.Member, instance.Member)
		switch {
		case instance.Named && !healthy:
			all = append(all, mistake{measure.DNSDead, instance.Member, l.Received})
		case !instance.Named && healthy:
			all = append(all, mistake{measure.DNSMissing, instance.Member, l.Sent})
		}
	}
	return all
}

func (m *Meter) resolverOn(member int) *resolver {
	for _, r := range m.resolvers {
		if r.member == member {
			return r
		}
	}
	return nil
}

// dnsPrecision hides the jitter of lookups, which a comparison of runs would take for a difference.
const dnsPrecision = 100 * time.Millisecond

func (m *Meter) endMistake(now time.Duration, member int, wrong mistake, e ending) {
	on := m.members[member]
	length := (now - wrong.since).Round(dnsPrecision)
	m.keepWorstIn(on.Zone, period(wrong.measure, on.Name, wrong.since, wrong.since+length, e))
}

// abandonLookups ends the mistakes on a member whose client no longer asks.
func (m *Meter) abandonLookups(now time.Duration, member int) {
	r := m.resolverOn(member)
	if r == nil {
		return
	}
	for _, wrong := range r.mistakes {
		m.endMistake(now, member, wrong, unfinished)
	}
	r.mistakes = nil
}

func (m *Meter) dnsIsRight() bool {
	return !slices.ContainsFunc(m.resolvers, func(r *resolver) bool { return len(r.mistakes) > 0 })
}
