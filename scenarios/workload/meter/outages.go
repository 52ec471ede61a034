package meter

import (
	"maps"
	"slices"
	"time"

	"tribune/scenarios/spec/measure"
)

// measureOutage finds the longest time from the call of a request until it, or one that was sent later, succeeded. So a
// request that hangs while later ones succeed is no outage. The requests are those of one sender.
//
// The successes of other senders must not end the outage. If they did, an application that waits for 20 s beside one that
// writes every second would show an outage of a second, which says only how often the other one writes.
func (m *Meter) measureOutage(k key, requests []Request) {
	waiting := slices.SortedStableFunc(slices.Values(requests), byCall)
	report := func(first Request, end time.Duration, e ending) {
		if m.inFaultPhase(first) { // an outage that begins in the fault phase is followed past its end
			m.keepWorstIn(k.zone, period(k.name, m.members[first.Member].Name, first.Call, end, e))
		}
	}
	for _, success := range slices.SortedStableFunc(slices.Values(filter(requests, succeeded)), byReturn) {
		for len(waiting) > 0 && waiting[0].Call <= success.Call {
			report(waiting[0], success.Return, finished)
			waiting = waiting[1:]
		}
	}
	if len(waiting) > 0 {
		report(waiting[0], slices.MaxFunc(waiting, byReturn).Return, unfinished)
	}
}

// AddRemoteRequest records a request that has returned, of the one client that uses the keys of another datacenter.
func (m *Meter) AddRemoteRequest(datacenter int, r Request) {
	m.remoteRequests[datacenter] = append(m.remoteRequests[datacenter], r)
}

func (m *Meter) measureRemoteRequests() {
	for _, datacenter := range slices.Sorted(maps.Keys(m.remoteRequests)) {
		requests := slices.SortedStableFunc(slices.Values(m.remoteRequests[datacenter]), byReturn)
		m.measureOutage(key{name: measure.RemoteOutage}, m.afterStartup(requests, 0, datacenter))
	}
}
