package metrics

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	sink "github.com/hashicorp/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// NewCompatible is like New, but the registry exports durations to Prometheus as Consul does: as summaries of the last
// ten seconds. The buckets of each histogram remain as the counter NAME_bucket, so that queries for either form work.
func NewCompatible() *Registry {
	r := New()
	r.summaries = prometheus.NewRegistry()
	return r
}

// CompatibleTimes measures durations that only a registry from NewCompatible has, because they are too frequent to
// measure for everybody. The zero value measures nothing, and does not read the clock.
type CompatibleTimes struct{ times *Times }

// CompatibleTimes is like Times if r is from NewCompatible, and otherwise adds no metric.
func (r *Registry) CompatibleTimes(name, help string) CompatibleTimes {
	if r.summaries == nil {
		return CompatibleTimes{}
	}
	return CompatibleTimes{new(r.Times(name, help))}
}

// Start begins a measurement, and returns the argument for Stop.
func (c CompatibleTimes) Start() time.Time {
	if c.times == nil {
		return time.Time{}
	}
	return time.Now()
}

// Stop records the time since Start.
func (c CompatibleTimes) Stop(started time.Time) {
	if c.times != nil {
		c.times.Took(time.Since(started))
	}
}

// addSummary adds the summary for a histogram, if r has summaries. The returned function extends a series of the
// histogram by that of the summary with the same label values.
func (r *Registry) addSummary(d Definition, labels []string) func(prometheus.Observer, []string) prometheus.Observer {
	if r.summaries == nil {
		return func(histogram prometheus.Observer, _ []string) prometheus.Observer { return histogram }
	}
	v := prometheus.NewSummaryVec(prometheus.SummaryOpts{
		Name: d.Prometheus(), Help: d.Help,
		MaxAge: interval, Objectives: map[float64]float64{0.5: 0.05, 0.9: 0.01, 0.99: 0.001}, // as in go-metrics
	}, labels)
	r.summaries.MustRegister(v)
	return func(histogram prometheus.Observer, values []string) prometheus.Observer {
		summary := v.WithLabelValues(values...)
		return prometheus.ObserverFunc(func(ms float64) {
			histogram.Observe(ms)
			summary.Observe(ms)
		})
	}
}

// predefinedSummaries lists the summaries of libraries that exist before their first value, as in Consul.
func (r *Registry) predefinedSummaries() []sink.SummaryDefinition {
	if r.summaries == nil {
		return nil
	}
	return []sink.SummaryDefinition{
		{Name: []string{Prefix, "raft", "leader", "lastContact"}, Help: "time since a follower last responded to the leader"},
	}
}

// withSummaries replaces each histogram by its summary and its buckets. The result is sorted by name.
func (r *Registry) withSummaries(families []*dto.MetricFamily) ([]*dto.MetricFamily, error) {
	all, err := r.summaries.Gather()
	for _, f := range families {
		if f.GetType() == dto.MetricType_HISTOGRAM {
			f = bucketsOf(f)
		}
		all = append(all, f)
	}
	slices.SortFunc(all, func(a, b *dto.MetricFamily) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return all, err
}

// bucketsOf returns a counter with the series that a histogram has for its buckets.
func bucketsOf(histogram *dto.MetricFamily) *dto.MetricFamily {
	f := &dto.MetricFamily{Name: new(histogram.GetName() + "_bucket"), Help: histogram.Help, Type: new(dto.MetricType_COUNTER)}
	for _, m := range histogram.GetMetric() {
		add := func(bound float64, count uint64) {
			le := &dto.LabelPair{Name: new("le"), Value: new(strconv.FormatFloat(bound, 'g', -1, 64))}
			f.Metric = append(f.Metric, &dto.Metric{
				Label:   append(slices.Clone(m.GetLabel()), le),
				Counter: &dto.Counter{Value: new(float64(count))},
			})
		}
		for _, b := range m.GetHistogram().GetBucket() {
			add(b.GetUpperBound(), b.GetCumulativeCount())
		}
		add(math.Inf(1), m.GetHistogram().GetSampleCount())
	}
	return f
}
