package meter

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"tribune/linearizability/spread"
	"tribune/scenarios/measure"
	"tribune/scenarios/outage"
)

// A Request is a read or a write of a key.
type Request struct {
	Member       int  // the agent that it was sent to
	Local        bool // its client runs on that machine, so the request counts for the machine's zone
	Write        bool
	OK           bool
	Call, Return time.Duration
}

func (r Request) took() time.Duration { return r.Return - r.Call }

func isWrite(r Request) bool   { return r.Write }
func isRead(r Request) bool    { return !r.Write }
func succeeded(r Request) bool { return r.OK }

// AddRequest records a request that has returned.
func (m *Meter) AddRequest(r Request) { m.requests = append(m.requests, r) }

func filter(all []Request, keep func(Request) bool) []Request {
	return slices.DeleteFunc(slices.Clone(all), func(r Request) bool { return !keep(r) })
}

// requestsIn returns the requests of a zone, or all if zone is empty.
func (m *Meter) requestsIn(zone string) []Request {
	if zone == "" {
		return m.requests
	}
	return filter(m.requests, func(r Request) bool { return r.Local && m.members[r.Member].Zone == zone })
}

func (m *Meter) inFaultPhase(r Request) bool { return r.Call < m.healed }

func (m *Meter) measureRequests() {
	slices.SortStableFunc(m.requests, func(a, b Request) int { return cmp.Compare(a.Return, b.Return) })
	for _, zone := range append([]string{""}, m.zones...) {
		requests := m.requestsIn(zone)
		writes := m.afterStartup(filter(requests, isWrite))
		reads := m.afterStartup(filter(requests, isRead))
		m.measureOutage(zone, writes)
		m.measureLatency(key{measure.WriteLatency, zone}, filter(writes, m.inFaultPhase))
		m.measureLatency(key{measure.ReadLatency, zone}, filter(reads, m.inFaultPhase))
	}
}

// afterStartup removes the wait for the first election, which ends with the first success or the first fault. The
// requests are in the order of their return.
func (m *Meter) afterStartup(requests []Request) []Request {
	deadline := m.firstFault
	if deadline == never {
		deadline = m.healed
	}
	if i := slices.IndexFunc(requests, succeeded); i >= 0 && requests[i].Return <= deadline {
		ready := requests[i].Return
		return filter(requests, func(r Request) bool { return r.Call >= ready })
	}
	rest := filter(requests, func(r Request) bool { return r.Return > m.firstFault })
	for i := range rest {
		rest[i].Call = max(rest[i].Call, m.firstFault)
	}
	return rest
}

// measureOutage finds the longest outage up to the first success after the fault phase.
func (m *Meter) measureOutage(zone string, writes []Request) {
	if !slices.ContainsFunc(writes, m.inFaultPhase) {
		return
	}
	last := writes[len(writes)-1]
	if i := slices.IndexFunc(writes, func(w Request) bool { return w.OK && w.Return >= m.healed }); i >= 0 {
		last = writes[i]
	}
	var attempts []outage.Span
	successes := []time.Duration{0} // Longest begins at the first one
	for _, w := range writes {
		attempts = append(attempts, outage.Span{From: w.Call, To: w.Return})
		if w.OK {
			successes = append(successes, w.Return)
		}
	}
	longest := outage.Longest(attempts, successes, last.Return)
	v := period(measure.WriteOutage, "", longest.From, longest.To, finished)
	v.Zone = zone
	v.AtLeast = longest.To == last.Return && !last.OK
	waiting := func(w Request) bool { return w.Call <= longest.From && w.Return > longest.From }
	if i := slices.IndexFunc(writes, waiting); i >= 0 {
		v.Node = m.members[writes[i].Member].Name
	}
	m.set(v)
}

// measureLatency computes a percentile. A failed request counts with the time until its error. A success would have
// taken longer, so the percentile is a lower bound if the failures can decide it.
func (m *Meter) measureLatency(k key, requests []Request) {
	if len(requests) == 0 {
		return
	}
	times := make([]time.Duration, len(requests))
	for i, r := range requests {
		times[i] = r.took()
	}
	quantiles := spread.Of(times)
	example := requests[slices.Index(times, quantiles.P99)]
	failures := len(requests) - len(filter(requests, succeeded))
	m.set(measure.Value{
		Name:    k.name,
		Zone:    k.zone,
		Amount:  quantiles.P99.Seconds(),
		AtLeast: !example.OK || 100*failures > len(requests),
		Detail:  quantiles.P50.Seconds(),
		At:      example.Call,
		Node:    m.members[example.Member].Name,
	})
}

// requestInterval is the interval of the plots of requests.
const requestInterval = time.Second

func (m *Meter) requestSeries() []measure.Series {
	successes := filter(m.requests, succeeded)
	all := []measure.Series{
		overTime(measure.LatencyPlot, "writes", filter(successes, isWrite), slowest),
		overTime(measure.LatencyPlot, "reads", filter(successes, isRead), slowest),
	}
	for _, zone := range m.zones {
		if requests := m.requestsIn(zone); len(requests) > 0 {
			all = append(all, overTime(measure.SuccessPlot, zone, requests, successRate))
		}
	}
	if !slices.ContainsFunc(m.requests, func(r Request) bool { return r.Local }) {
		// The last requests of these clients are canceled.
		all = append(all, overTime(measure.SuccessPlot, "clients", filter(m.requests, m.inFaultPhase), successRate))
	}
	return all
}

// overTime summarizes the requests that were sent in each interval.
func overTime(plot measure.PlotName, label string, requests []Request, summarize func([]Request) float64) measure.Series {
	byInterval := map[time.Duration][]Request{}
	for _, r := range requests {
		end := r.Call.Truncate(requestInterval) + requestInterval
		byInterval[end] = append(byInterval[end], r)
	}
	s := measure.Series{Plot: plot, Label: label, Interval: requestInterval}
	for _, at := range slices.Sorted(maps.Keys(byInterval)) {
		s.Points = append(s.Points, measure.Point{At: at, Amount: summarize(byInterval[at])})
	}
	return s
}

func slowest(requests []Request) float64 {
	return slices.MaxFunc(requests, func(a, b Request) int { return cmp.Compare(a.took(), b.took()) }).took().Seconds()
}

func successRate(requests []Request) float64 {
	return float64(len(filter(requests, succeeded))) / float64(len(requests))
}
