package liveness

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"tribune/scenarios/verdict"
)

// A Write is a client's attempt to write.
type Write struct {
	Client, Agent string
	Call, Return  time.Duration
	OK            bool
}

// A history is what happened in a fault phase.
type history struct {
	views     []View
	writes    []Write         // in the order of their calls
	successes []time.Duration // when writes succeeded, in order
	timing    Timing
}

// A wait is a time in which clients asked a majority, and no write succeeded anywhere.
type wait struct {
	from, to time.Duration
	calls    []time.Duration
}

// Check measures the waits of all sound majorities until the time end. The views are in the order of their times.
func Check(views []View, writes []Write, end time.Duration, timing Timing) verdict.Progress {
	h := history{timing: timing}
	h.views = slices.DeleteFunc(slices.Clone(views), func(v View) bool { return v.At >= end })
	h.writes = slices.SortedStableFunc(slices.Values(writes), func(a, b Write) int { return cmp.Compare(a.Call, b.Call) })
	for _, w := range writes {
		if w.OK {
			h.successes = append(h.successes, w.Return)
		}
	}
	slices.Sort(h.successes)

	periods, total := periodsOf(h.views, end)
	result := verdict.Progress{Sound: total, Of: end, Limit: timing.Limit()}
	var stalls []verdict.Stall
	var grace time.Duration // of the longest wait
	for _, p := range periods {
		for _, w := range h.waits(p) {
			stall, isLate := h.stall(p, w)
			if isLate {
				stalls = append(stalls, stall)
			}
			isStartup := len(h.successes) > 0 && w.from < h.successes[0]
			if isStartup && !isLate || w.to-w.from <= result.Longest {
				continue
			}
			result.Longest = w.to - w.from
			grace = p.clockStart(w) - w.from
		}
	}
	result.Stalls = distinct(stalls)
	if len(stalls) == 0 && result.Longest > result.Limit {
		result.Limit += grace // explains why that wait was in time
	}
	return result
}

// waits returns the waits within a period. A success ends a wait, and so does a long time in which nobody asks.
func (h history) waits(p period) []wait {
	var all []wait
	var answered time.Duration // the first success after the last wait began
	first := sort.Search(len(h.writes), func(i int) bool { return h.writes[i].Call >= p.from })
	for _, w := range h.writes[first:] {
		if w.Call >= p.to {
			break
		}
		if !h.asks(w, p.servers) {
			continue
		}
		if len(all) == 0 || w.Call >= answered || w.Call > all[len(all)-1].to+h.timing.Limit() {
			all = append(all, wait{from: w.Call})
			answered = p.to
			if i, _ := slices.BinarySearch(h.successes, w.Call); i < len(h.successes) {
				answered = min(answered, h.successes[i])
			}
		}
		current := &all[len(all)-1]
		current.calls = append(current.calls, w.Call)
		current.to = min(max(current.to, w.Return), answered)
	}
	return all
}

// asks reports whether a write had a sound path to a majority.
func (h history) asks(w Write, servers []string) bool {
	isImpaired := func(v View) bool { return v.Network.Affect(w.Client, w.Agent) }
	if slices.ContainsFunc(h.during(w.Call, w.Return), isImpaired) {
		return false
	}
	if slices.Contains(servers, w.Agent) {
		return true
	}
	if now := h.during(w.Call, w.Call); len(now) == 0 || !now[0].Agents[w.Agent] {
		return false
	}
	// An agent's first start is no absence, or the first half minute of a run would go unchecked.
	started := slices.IndexFunc(h.views, func(v View) bool { return v.Agents[w.Agent] })
	since := max(h.views[started].At, w.Call-rejoinTime)
	isAway := func(v View) bool { return !v.connects(w.Agent, servers) }
	return !slices.ContainsFunc(h.during(since, w.Return), isAway)
}

// during returns the views of a time span.
func (h history) during(from, to time.Duration) []View {
	after := func(t time.Duration) int {
		return sort.Search(len(h.views), func(i int) bool { return h.views[i].At > t })
	}
	return h.views[max(after(from)-1, 0):after(to)]
}

// clockStart returns the time from which a wait counts towards the limit.
func (p period) clockStart(w wait) time.Duration { return max(w.from, p.from+reconnectTime) }

// stall describes a wait, and reports whether it was too long.
func (h history) stall(p period, w wait) (s verdict.Stall, isLate bool) {
	start := p.clockStart(w)
	if !h.exceeds(w, start, w.to) {
		return verdict.Stall{}, false
	}
	s = verdict.Stall{Servers: p.servers, From: w.from, To: w.to, LedFromOutside: true}
	views := h.during(w.from, w.to)
	for i, v := range views {
		if v.Leader != "" && !slices.Contains(s.Leaders, v.Leader) {
			s.Leaders = append(s.Leaders, v.Leader)
		}
		until := w.to
		if i+1 < len(views) {
			until = views[i+1].At
		}
		switch {
		case v.ledFromOutside(p.servers): // the majority gets its whole time once it is free to elect
			start = max(start, until)
		case h.exceeds(w, start, until):
			s.LedFromOutside = false
		}
	}
	return s, true
}

// exceeds reports whether a part of a wait was too long. Its length does not show that: a write that was sent to a lost
// leader may hang. So a further write must have been sent after the time for an election, and have had its own time.
func (h history) exceeds(w wait, from, to time.Duration) bool {
	i, _ := slices.BinarySearch(w.calls, from+h.timing.Election)
	return i < len(w.calls) && w.calls[i]+h.timing.Write < to
}

// distinct keeps one of the stalls that overlap, which are one outage as several majorities saw it. The result begins
// with the gravest.
func distinct(stalls []verdict.Stall) []verdict.Stall {
	slices.SortStableFunc(stalls, func(a, b verdict.Stall) int {
		switch {
		case a.LedFromOutside == b.LedFromOutside:
			return cmp.Compare(b.To-b.From, a.To-a.From)
		case a.LedFromOutside:
			return 1
		}
		return -1
	})
	var kept []verdict.Stall
	for _, s := range stalls {
		overlaps := func(other verdict.Stall) bool { return s.From < other.To && other.From < s.To }
		if !slices.ContainsFunc(kept, overlaps) {
			kept = append(kept, s)
		}
	}
	return kept
}
