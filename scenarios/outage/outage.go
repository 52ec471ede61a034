// Package outage measures how long a cluster was unavailable: the time to recover (Gray and Siewiorek,
// High-Availability Computer Systems, 1991). [Longest] finds the longest period in which no attempted write succeeded,
// which the key checks.outage of a scenario limits.
//
// [ByKind] summarizes the outages for each kind of fault. An outage counts for every injection that it overlaps or
// shortly follows, since it cannot be attributed to a single cause. This summary is only a field of a run's result:
// simctl and its reports show the measures of package measure instead.
package outage

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"tribune/linearizability/spread"
)

// AttributionWindow is the time after the end of a fault in which a new outage is still attributed to it: a node that
// comes back may depose a leader.
const AttributionWindow = 3 * time.Second

// Span is a time interval, measured from the start of the run.
type Span struct{ From, To time.Duration }

// Injection is a single injection of a fault.
type Injection struct {
	Kind string
	Span
}

// Outage summarizes the injections of one kind of fault.
type Outage struct {
	Kind       string        `json:"kind"`
	Leaderless spread.Spread `json:"leaderless"` // the longest time without a leader, for each injection
	Writeless  spread.Spread `json:"writeless"`  // the longest time without a successful write
}

// All is the kind of the Outage that summarizes all injections.
const All = "all"

// Between splits the time from 0 to end at the given moments. A moment after end yields a span beyond end.
func Between(moments []time.Duration, end time.Duration) []Span {
	sorted := slices.Sorted(slices.Values(moments))
	var spans []Span
	last := time.Duration(0)
	for _, m := range append(sorted, end) {
		if m > last {
			spans = append(spans, Span{last, m})
		}
		last = max(last, m)
	}
	return spans
}

// Longest returns the longest outage after the first successful write, or after the start if there is none. An
// attempt lasts from the call of a write to its return, with any outcome. An outage begins as soon as an attempt is in
// progress, and lasts until the next success, even if clients pause in between. Times after end do not count.
func Longest(attempts []Span, successes []time.Duration, end time.Duration) Span {
	beforeEnd := slices.DeleteFunc(slices.Clone(successes), func(at time.Duration) bool { return at >= end })
	var first time.Duration
	if len(beforeEnd) > 0 {
		first = slices.Min(beforeEnd)
	}
	worst := Span{first, first}
	pending := slices.SortedFunc(slices.Values(attempts), func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	for _, s := range Between(beforeEnd, end) {
		for len(pending) > 0 && pending[0].To <= s.From {
			pending = pending[1:]
		}
		if s.From < first || len(pending) == 0 {
			continue
		}
		begin := max(pending[0].From, s.From)
		if s.To-begin > worst.To-worst.From {
			worst = Span{begin, s.To}
		}
	}
	return worst
}

// ByKind returns the outages by kind of fault, sorted by kind with [All] first; nil if no fault was injected.
// leaderless and writeless are the periods without a leader and without a successful write. An injection counts as
// zero if no such period overlaps it or the AttributionWindow that follows it.
func ByKind(injections []Injection, leaderless, writeless []Span) []Outage {
	type times struct{ leader, write []time.Duration }
	kinds := map[string]*times{}
	for _, injection := range injections {
		window := Span{injection.From, max(injection.From, injection.To) + AttributionWindow}
		for _, kind := range []string{All, injection.Kind} {
			if kinds[kind] == nil {
				kinds[kind] = &times{}
			}
			kinds[kind].leader = append(kinds[kind].leader, longest(leaderless, window))
			kinds[kind].write = append(kinds[kind].write, longest(writeless, window))
		}
	}
	var all []Outage
	for _, kind := range slices.SortedFunc(maps.Keys(kinds), func(a, b string) int {
		return cmp.Or(cmp.Compare(sortRank(a), sortRank(b)), cmp.Compare(a, b))
	}) {
		all = append(all, Outage{kind, spread.Of(kinds[kind].leader), spread.Of(kinds[kind].write)})
	}
	return all
}

// sortRank sorts All before the other kinds.
func sortRank(kind string) int {
	if kind == All {
		return 0
	}
	return 1
}

// longest returns the length of the longest of the spans that overlap a window, the part
// outside the window included.
func longest(spans []Span, window Span) time.Duration {
	worst := time.Duration(0)
	for _, s := range spans {
		if s.From < window.To && s.To > window.From {
			worst = max(worst, s.To-s.From)
		}
	}
	return worst
}
