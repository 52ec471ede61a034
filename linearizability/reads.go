package linearizability

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// withoutImpliedReads removes the reads of a key that fit into every valid order of the remaining operations, so the
// verdict stays the same. Hundreds of reads may wait for one election, and a search that has guessed wrong before them
// would try each subset of them.
func withoutImpliedReads(history []Op) []Op {
	if hasUniqueValues(history) {
		history = withoutInnerReads(history)
	}
	return withoutWideMisses(history)
}

// hasUniqueValues reports whether all values that are written to a key differ.
func hasUniqueValues(history []Op) bool {
	written := map[string]bool{}
	for _, o := range history {
		if o.Kind != Put && o.Kind != CAS {
			continue
		}
		if written[o.Value] {
			return false
		}
		written[o.Value] = true
	}
	return true
}

// withoutInnerReads keeps two reads of each version: the first to return, and the last to be called. A value never comes
// back, so the key has it all the time between those two, and every other read of it overlaps that time.
func withoutInnerReads(history []Op) []Op {
	type version struct {
		value string
		index uint64
	}
	first := map[version]int{}
	last := map[version]int{}
	for i, o := range history {
		if !o.isHit() {
			continue
		}
		v := version{o.Seen, o.SeenAt}
		if j, ok := first[v]; !ok || o.Return < history[j].Return {
			first[v] = i
		}
		if j, ok := last[v]; !ok || o.Call > history[j].Call {
			last[v] = i
		}
	}
	var kept []Op
	for i, o := range history {
		v := version{o.Seen, o.SeenAt}
		if !o.isHit() || i == first[v] || i == last[v] {
			kept = append(kept, o)
		}
	}
	return kept
}

// withoutWideMisses removes each read that found no entry (a miss) and can take effect together with a narrower one: a miss
// that must follow and precede at least the same other operations. The order among misses does not matter, since any two
// that are out of order can swap places.
func withoutWideMisses(history []Op) []Op {
	var calls, returns []time.Duration // of the other operations
	for _, o := range history {
		if o.isMiss() {
			continue
		}
		calls = append(calls, o.Call)
		if o.Outcome != Unknown {
			returns = append(returns, o.Return)
		}
	}
	slices.Sort(calls)
	slices.Sort(returns)

	type miss struct {
		position          int // in history
		follows, precedes int // numbers of other operations
	}
	var misses []miss
	for i, o := range history {
		if o.isMiss() {
			returned, _ := slices.BinarySearch(returns, o.Call)
			called := sort.Search(len(calls), func(j int) bool { return calls[j] > o.Return })
			misses = append(misses, miss{position: i, follows: returned, precedes: len(calls) - called})
		}
	}
	slices.SortStableFunc(misses, func(a, b miss) int {
		return cmp.Or(cmp.Compare(b.follows, a.follows), cmp.Compare(b.precedes, a.precedes))
	})
	isWide := make([]bool, len(history))
	most := -1
	for _, m := range misses {
		isWide[m.position] = m.precedes <= most
		most = max(most, m.precedes)
	}

	var kept []Op
	for i, o := range history {
		if !isWide[i] {
			kept = append(kept, o)
		}
	}
	return kept
}

func (o Op) isHit() bool  { return o.Kind == Get && o.Found }
func (o Op) isMiss() bool { return o.Kind == Get && !o.Found }
