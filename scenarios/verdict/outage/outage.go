// Package outage measures how long a cluster was unavailable: the time to recover (Gray and Siewiorek,
// High-Availability Computer Systems, 1991). [Longest] finds the longest period in which no attempted write succeeded,
// which the key checks.outage of a scenario limits.
package outage

import (
	"cmp"
	"slices"
	"time"
)

// Span is a time interval, measured from the start of the run.
type Span struct{ From, To time.Duration }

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
