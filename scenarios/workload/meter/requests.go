package meter

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"tribune/linearizability/spread"
	"tribune/scenarios/spec/measure"
)

// A Request is a read or a write of a key. A run has either Local requests or others.
type Request struct {
	Member       int  // the agent that it was sent to
	Local        bool // an application on that machine sent it, so it counts for the machine's zone
	Crashes      int  // of that machine so far; each ends its application
	Write        bool
	Retry        bool // it repeats a failed write, and serves only to find the end of the outage
	Skipped      int  // it also stands for so many requests that were due just before it, and were not sent
	Shed         int  // so many of the Skipped were due while the agent was overloaded, and did not hang
	OK           bool
	Call, Return time.Duration

	isShed bool // it is one of the Shed, with the outcome of the request that stands for it
}

func (r Request) took() time.Duration { return r.Return - r.Call }

func isWrite(r Request) bool   { return r.Write }
func isRead(r Request) bool    { return !r.Write }
func isRegular(r Request) bool { return !r.Retry }
func succeeded(r Request) bool { return r.OK }

// A sender is an application, from its start until its machine loses power. All other clients together are the zero
// sender.
type sender struct {
	local           bool
	member, crashes int
}

func (r Request) sender() sender {
	if !r.Local {
		return sender{}
	}
	return sender{true, r.Member, r.Crashes}
}

// zoneOf returns the zone for which a request counts, or "".
func (m *Meter) zoneOf(r Request) string {
	if !r.Local {
		return ""
	}
	return m.members[r.Member].Zone
}

// AddRequest records a request that has returned.
func (m *Meter) AddRequest(r Request) {
	for i := range 1 + r.Skipped {
		r.isShed = i < r.Shed
		m.requests = append(m.requests, r)
	}
}

func filter(all []Request, keep func(Request) bool) []Request {
	return slices.DeleteFunc(slices.Clone(all), func(r Request) bool { return !keep(r) })
}

// groupBy splits requests by a key. The groups are in the order of their first requests.
func groupBy[K comparable](all []Request, keyOf func(Request) K) [][]Request {
	var groups [][]Request
	index := map[K]int{}
	for _, r := range all {
		i, known := index[keyOf(r)]
		if !known {
			i = len(groups)
			index[keyOf(r)] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], r)
	}
	return groups
}

func byCall(a, b Request) int   { return cmp.Compare(a.Call, b.Call) }
func byReturn(a, b Request) int { return cmp.Compare(a.Return, b.Return) }

func (m *Meter) inFaultPhase(r Request) bool { return r.Call < m.healed }

// measureRequests measures the outage of each sender, and the latencies and failures of each zone.
func (m *Meter) measureRequests() {
	slices.SortStableFunc(m.requests, byReturn)
	var measured []Request
	for _, requests := range groupBy(m.requests, Request.sender) {
		writes := m.afterStartup(filter(requests, isWrite), 0)
		reads := m.afterStartup(filter(requests, isRead), 0)
		m.measureOutage(key{measure.WriteOutage, m.zoneOf(requests[0])}, writes)
		measured = append(append(measured, writes...), reads...)
	}
	// Retries follow each other quickly, and would give an outage more weight than its share of the time.
	measured = filter(filter(measured, isRegular), m.inFaultPhase)
	for _, requests := range groupBy(measured, m.zoneOf) {
		zone := m.zoneOf(requests[0])
		unknown := unknownShare(requests)
		m.measureLatency(key{measure.WriteLatency, zone}, filter(requests, isWrite), unknown > 0)
		m.measureLatency(key{measure.ReadLatency, zone}, filter(requests, isRead), unknown > 0)
		m.measureFailures(zone, requests, unknown)
	}
}

// unknownShare returns the share of the requests that count as successes although they were shed, or 0 if it is negligible.
// Had they been sent, the load would have been higher, and they might have failed. It is different during a hang, whose end
// does not depend on how many requests wait for it.
func unknownShare(requests []Request) float64 {
	const negligible = 0.1
	unknown := filter(requests, func(r Request) bool { return r.isShed && r.OK })
	if share := float64(len(unknown)) / float64(len(requests)); share > negligible {
		return share
	}
	return 0
}

// measureLatency computes a percentile. A failed request counts with the time until its error.
func (m *Meter) measureLatency(k key, requests []Request, wasOverloaded bool) {
	if len(requests) == 0 {
		return
	}
	times := make([]time.Duration, len(requests))
	for i, r := range requests {
		times[i] = r.took()
	}
	quantiles := spread.Of(times)
	example := requests[slices.Index(times, quantiles.P99)]
	// A success would have taken longer than the error. That raises the 99th percentile if it is a failed request itself,
	// or if more than 1 % failed, however quickly: as successes, these might all have been above it.
	failures := len(requests) - len(filter(requests, succeeded))
	isLowerBound := !example.OK || 100*failures > len(requests)
	m.keepWorstIn(k.zone, measure.Value{
		Name:    k.name,
		Amount:  quantiles.P99.Seconds(),
		AtLeast: isLowerBound || wasOverloaded,
		Detail:  quantiles.P50.Seconds(),
		At:      example.Call,
		Node:    m.members[example.Member].Name,
	})
}

// measureFailures computes requests_failed. It is a lower bound if some share of the requests has an unknown outcome.
func (m *Meter) measureFailures(zone string, requests []Request, unknown float64) {
	var f failures
	for _, r := range requests {
		f.all++
		if !r.OK {
			f.matching++
			f.locate(m.members[r.Member].Name, r.Call)
		}
	}
	v := f.value(measure.RequestsFailed)
	v.AtLeast = unknown > 0
	v.Detail = unknown
	m.keepWorstIn(zone, v)
}

// requestInterval is the interval of the plot of latencies.
const requestInterval = time.Second

func (m *Meter) requestSeries() []measure.Series {
	regular := filter(m.requests, isRegular)
	outcomes := shares{}
	for _, r := range regular {
		if r.Local || m.inFaultPhase(r) {
			outcomes.add(m.zoneOf(r), r.Call, r.OK)
		}
	}
	successes := filter(regular, succeeded)
	latencies := []measure.Series{
		slowestOverTime("writes", filter(successes, isWrite)),
		slowestOverTime("reads", filter(successes, isRead)),
	}
	return append(latencies, outcomes.series(measure.SuccessPlot, m.zones)...)
}

// slowestOverTime returns the time of the slowest of the requests that were sent in each interval.
func slowestOverTime(label string, requests []Request) measure.Series {
	slowest := map[time.Duration]time.Duration{} // by the end of the interval
	for _, r := range requests {
		end := r.Call.Truncate(requestInterval) + requestInterval
		slowest[end] = max(slowest[end], r.took())
	}
	s := measure.Series{Plot: measure.LatencyPlot, Label: label, Interval: requestInterval}
	for _, at := range slices.Sorted(maps.Keys(slowest)) {
		s.Points = append(s.Points, measure.Point{At: at, Amount: slowest[at].Seconds()})
	}
	return s
}
