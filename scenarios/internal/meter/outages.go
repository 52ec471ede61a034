package meter

import (
	"maps"
	"slices"
	"time"

	"tribune/scenarios/measure"
	"tribune/scenarios/outage"
)

// measureWaits finds the longest time from the call of a request until it succeeded or, if it failed, until the next
// success. The requests are those of one client, in the order of their return.
//
// The successes of other clients must not end the wait. If they did, a client that waits for 20 s beside one that
// writes every second would show an outage of a second, which says only how often the other one writes.
func (m *Meter) measureWaits(k key, requests []Request) {
	var first *Request // the earliest call among those that have returned since the last success
	for i, r := range requests {
		if first == nil || r.Call < first.Call {
			first = &requests[i]
		}
		isLast := i == len(requests)-1
		if !r.OK && !isLast {
			continue
		}
		if m.inFaultPhase(*first) { // a wait that begins in the fault phase is followed past its end
			m.keepWorstIn(k.zone, period(k.name, m.members[first.Member].Name, first.Call, r.Return, ending(r.OK)))
		}
		first = nil
	}
}

// measureCommonOutage finds the longest time in which no write succeeded, for clients that turn to another agent after
// an error. The writes are in the order of their return.
func (m *Meter) measureCommonOutage(writes []Request) {
	if !slices.ContainsFunc(writes, m.inFaultPhase) {
		return
	}
	// An outage at the end of the fault phase lasts until the first success after it. Later writes do not count: the
	// run cancels the last of them.
	last := writes[len(writes)-1]
	if i := slices.IndexFunc(writes, func(w Request) bool { return w.OK && w.Return >= m.healed }); i >= 0 {
		last = writes[i]
	}
	var attempts []outage.Span
	successes := []time.Duration{0} // Longest ignores the time before the first one, but afterStartup has decided on that
	for _, w := range writes {
		attempts = append(attempts, outage.Span{From: w.Call, To: w.Return})
		if w.OK {
			successes = append(successes, w.Return)
		}
	}
	longest := outage.Longest(attempts, successes, last.Return)
	v := period(measure.WriteOutage, "", longest.From, longest.To, finished)
	v.AtLeast = longest.To == last.Return && !last.OK // no success ended it
	underWayAtItsStart := func(w Request) bool { return w.Call <= longest.From && w.Return > longest.From }
	if i := slices.IndexFunc(writes, underWayAtItsStart); i >= 0 {
		v.Node = m.members[writes[i].Member].Name
	}
	m.set(v)
}

// AddRemoteRequest records a request that has returned, of the one client that uses the keys of another datacenter.
func (m *Meter) AddRemoteRequest(datacenter int, r Request) {
	m.remoteRequests[datacenter] = append(m.remoteRequests[datacenter], r)
}

func (m *Meter) measureRemoteRequests() {
	for _, datacenter := range slices.Sorted(maps.Keys(m.remoteRequests)) {
		requests := slices.SortedStableFunc(slices.Values(m.remoteRequests[datacenter]), byReturn)
		m.measureWaits(key{name: measure.RemoteOutage}, m.afterStartup(requests))
	}
}
