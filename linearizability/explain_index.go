package linearizability

import (
	"cmp"
	"slices"
	"time"
)

// observation is an operation that proves a key's content at some moment between call and end.
type observation struct {
	op        int
	call, end time.Duration
	content   string // see contentAfter
}

// evidence is a list of observations, sorted by call time.
type evidence []observation

func (e evidence) sort() {
	slices.SortStableFunc(e, func(a, b observation) int { return cmp.Compare(a.call, b.call) })
}

// between considers the observations that lie strictly within the interval (from, to) and whose content is not
// except. It returns the history index of the one that ended first, or -1 if there is none.
func (e evidence) between(from, to time.Duration, except string) int {
	first, _ := slices.BinarySearchFunc(e, from, func(p observation, t time.Duration) int {
		if p.call <= t {
			return -1
		}
		return 1
	})
	best := -1
	for i := first; i < len(e) && e[i].call < to; i++ {
		// Operations that begin after the end of the best one cannot end before it.
		if best >= 0 && e[i].call > e[best].end {
			break
		}
		if e[i].end < to && e[i].content != except && (best < 0 || e[i].end < e[best].end) {
			best = i
		}
	}
	if best < 0 {
		return -1
	}
	return e[best].op
}

// checkIndexes checks the indexes that reads returned: they never decrease, and they correspond one to one to
// values. It does not report IndexWentBack for reads that are already known to be wrong, given by their IDs.
func (e *explainer) checkIndexes(wrong map[int]bool) []Anomaly {
	var all []Anomaly
	byIndex := map[uint64]int{}
	byValue := map[string]int{}
	sorted := slices.Clone(e.reads)
	slices.SortStableFunc(sorted, func(a, b observation) int { return cmp.Compare(a.end, b.end) })
	// highest[i] is the read with the highest index among the first i+1 of sorted.
	var highest []int
	for _, p := range sorted {
		o := e.history[p.op]
		top := p.op
		if n := len(highest); n > 0 && e.history[highest[n-1]].SeenAt >= o.SeenAt {
			top = highest[n-1]
		}
		highest = append(highest, top)
		if !o.Found || o.SeenAt == 0 {
			continue
		}
		if other, ok := byIndex[o.SeenAt]; !ok {
			byIndex[o.SeenAt] = p.op
		} else if e.history[other].Seen != o.Seen && len(all) <= maxAnomalies {
			all = append(all,
				*e.anomaly(IndexShared, []int{p.op, other}, "%s with index %d; with that index %s",
					e.describeRead(p.op), o.SeenAt,
					e.describeEvidence(other)))
		}
		if other, ok := byValue[o.Seen]; !ok {
			byValue[o.Seen] = p.op
		} else if e.history[other].SeenAt != o.SeenAt && len(all) <= maxAnomalies {
			all = append(all,
				*e.anomaly(IndexChanged, []int{p.op, other}, "%s with index %d; %s with index %d", e.describeRead(p.op),
					o.SeenAt,
					e.describeEvidence(other), e.history[other].SeenAt))
		}
	}
	for _, p := range e.reads {
		o := e.history[p.op]
		n, _ := slices.BinarySearchFunc(sorted, p.call, func(s observation, t time.Duration) int {
			if s.end < t {
				return -1
			}
			return 1
		})
		if n == 0 || !o.Found || o.SeenAt == 0 || len(all) > maxAnomalies || wrong[o.ID] {
			continue
		}
		if earlier := e.history[highest[n-1]]; earlier.SeenAt > o.SeenAt {
			all = append(all,
				*e.anomaly(IndexWentBack, []int{p.op, highest[n-1]},
					"%s with index %d; before that, by %s, %s with index %d",
					e.describeRead(p.op), o.SeenAt, seconds(earlier.Return), e.describeEvidence(highest[n-1]),
					earlier.SeenAt))
		}
	}
	return all
}

// checkConditions finds conditional changes that took effect though their condition was false.
func (e *explainer) checkConditions() []Anomaly {
	var all []Anomaly
	byIndex := map[uint64]int{}
	for _, i := range e.ops {
		o := e.history[i]
		if !o.Done || o.Outcome != OK || o.Kind != CAS && o.Kind != DeleteCAS || len(all) > maxAnomalies {
			continue
		}
		if o.Kind == DeleteCAS && len(e.deletes) > 1 {
			continue // the key may have been deleted already, which counts as success
		}
		other, repeated := byIndex[o.Index]
		byIndex[o.Index] = i
		switch {
		case repeated && o.Index != 0:
			all = append(all, *e.anomaly(TwoSuccesses, []int{i, other},
				"both client %d, at %s, and client %d, at %s, changed %s on the condition that its index is %d",
				e.history[other].Client, seconds(e.history[other].Call), o.Client, seconds(o.Call), e.key, o.Index))
		case repeated && len(e.deletes) == 0:
			all = append(all, *e.anomaly(TwoSuccesses, []int{i, other},
				"both client %d, at %s, and client %d, at %s, created %s on the condition that it does not exist, "+
					"and no client deleted it",
				e.history[other].Client, seconds(e.history[other].Call), o.Client, seconds(o.Call), e.key))
		case o.Index != 0:
			if x := e.newerRead(o); x >= 0 {
				all = append(all,
					*e.anomaly(StaleCAS, []int{i, x},
						"client %d changed %s at %s on the condition that its index is %d; before that, by %s, %s with index %d",
						o.Client, e.key, seconds(o.Call), o.Index, seconds(e.history[x].Return), e.describeEvidence(x),
						e.history[x].SeenAt))
			}
		}
	}
	return all
}

// newerRead returns a read that ended before an operation began and returned a later index than
// the operation requires; -1 if there is none.
func (e *explainer) newerRead(o Op) int {
	for _, p := range e.reads {
		if s := e.history[p.op]; s.Return < o.Call && s.SeenAt > o.Index {
			return p.op
		}
	}
	return -1
}
