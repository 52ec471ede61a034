package metrics

import (
	"fmt"
	"math"
	"sync"
	"time"
)

// interval is the length of the intervals over which Summary aggregates, as in Consul.
const interval = 10 * time.Second

// recent aggregates the values of one series in the last two intervals in which it had any.
type recent struct {
	mu                sync.Mutex
	current, previous aggregate
}

// aggregate sums up the values of one interval.
type aggregate struct {
	start                  time.Time
	count                  int64
	sum, squares, min, max float64
}

// recentOf returns the recent values of a series, by its Prometheus name and labels.
func (r *Registry) recentOf(name string, labels Labels) *recent {
	key := fmt.Sprintf("%s %q", name, map[string]string(labels)) // fmt sorts maps
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.recent[key] == nil {
		r.recent[key] = &recent{}
	}
	return r.recent[key]
}

func (r *recent) add(value float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := &r.current
	if start := time.Now().Truncate(interval); !start.Equal(a.start) {
		r.previous, r.current = r.current, aggregate{start: start, min: value, max: value}
	}
	a.count++
	a.sum += value
	a.squares += value * value
	a.min, a.max = min(a.min, value), max(a.max, value)
}

// sample summarizes the interval that begins at start.
func (r *recent) sample(start time.Time) Sample {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range []aggregate{r.current, r.previous} {
		if !a.start.Equal(start) {
			continue
		}
		n := float64(a.count)
		s := Sample{Count: a.count, Rate: a.sum / interval.Seconds(), Sum: a.sum, Min: a.min, Max: a.max, Mean: a.sum / n}
		if a.count > 1 {
			s.Stddev = math.Sqrt(max(n*a.squares-a.sum*a.sum, 0) / (n * (n - 1))) // rounding can make it negative
		}
		return s
	}
	return Sample{}
}

// reportedInterval returns the start of the last complete interval, or of the current one if that is the first.
func (r *Registry) reportedInterval() time.Time {
	current := time.Now().Truncate(interval)
	if r.start.Before(current) {
		return current.Add(-interval)
	}
	return current
}
