package explore

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// A Brancher is a Subject whose cases can change from a moment on, see Options.Branch.
type Brancher[C any] interface {
	// Branch generates a case whose run is identical to parent's until the time at, and diverges from there.
	// If that case would be invalid, Branch may return a Fresh case instead.
	Branch(number uint64, parent C, at time.Duration) C
}

// An origin is a point from which to branch: a case and a time in its run.
type origin[C any] struct {
	c    C
	at   time.Duration
	late bool // at or after Outcome.Cutoff
}

// archive keeps, for each state, the passing run that reached it earliest, preferring runs that reached it before
// Outcome.Cutoff. An early origin leaves a branch more time to reach other states.
type archive[K comparable, C any] struct {
	records []stateRecord[C] // in the order of their discovery
	index   map[K]int
}

// stateRecord is the archive's entry for one state.
type stateRecord[C any] struct {
	hits   int        // runs that reached the state
	origin *origin[C] // nil if every run that reached the state failed
}

// add counts the states of a moment, and returns the number of new ones. The origin is nil for a run that failed.
func (a *archive[K, C]) add(states []K, o *origin[C]) (added int) {
	if a.index == nil {
		a.index = map[K]int{}
	}
	for _, state := range states {
		i, known := a.index[state]
		if !known {
			i = len(a.records)
			a.index[state] = i
			a.records = append(a.records, stateRecord[C]{})
			added++
		}
		r := &a.records[i]
		r.hits++
		if o != nil && (r.origin == nil || o.betterThan(r.origin)) {
			r.origin = o
		}
	}
	return added
}

// betterThan reports whether o is a better origin for branches than other.
func (o *origin[C]) betterThan(other *origin[C]) bool {
	if o.late != other.late {
		return other.late
	}
	return o.at < other.at
}

// sampler returns the origins, with or without the late ones, each weighted by its rarest state. A branch repeats
// the run up to its origin and so hits those states again, which lowers the origin's weight with each use.
func (a *archive[K, C]) sampler(includeLate bool) sampler[C] {
	var s sampler[C]
	rarest := map[*origin[C]]int{}
	for _, r := range a.records {
		if r.origin == nil || r.origin.late && !includeLate {
			continue
		}
		hits, known := rarest[r.origin]
		if !known {
			s.origins = append(s.origins, r.origin)
		}
		rarest[r.origin] = min(cmp.Or(hits, r.hits), r.hits)
	}
	total := 0.0
	for _, o := range s.origins {
		total += 1 / float64(rarest[o]) / float64(rarest[o])
		s.cumulativeWeights = append(s.cumulativeWeights, total)
	}
	return s
}

// sampler chooses origins by their weights.
type sampler[C any] struct {
	origins           []*origin[C]
	cumulativeWeights []float64
}

func (s sampler[C]) empty() bool { return len(s.origins) == 0 }

func (s sampler[C]) sample(rng *rand.Rand) *origin[C] {
	i, _ := slices.BinarySearch(s.cumulativeWeights, rng.Float64()*s.cumulativeWeights[len(s.cumulativeWeights)-1])
	return s.origins[i]
}
