// Package metrics keeps the metrics of one agent: counters, gauges and durations. They are
// exported in the two formats of /v1/agent/metrics, Prometheus text and JSON. Those that Consul also
// has keep its names (Consul documentation: Agent telemetry).
//
// Each agent has a Registry of its own, since one process may run many agents. The agent's own metrics are
// never removed. Its gauges are computed by a callback at each scrape. Its durations are histograms, in
// milliseconds as in Consul. Unlike Consul's summaries they can be aggregated across agents, and are not NaN
// without observations.
//
// raft, serf and memberlist report to the global instance of hashicorp/go-metrics, which
// drops everything by default. CollectProcess adds their metrics and the metrics of the
// process itself; it requires a process with a single agent.
//
//   - metrics.go registers metrics; process.go registers those of the Go runtime.
//   - show.go writes them for Prometheus and as JSON; interval.go aggregates their values for JSON.
//   - compatible.go exports durations as Consul does, for existing dashboards.
//   - collect.go collects the metrics of the whole process.
//   - push.go and dogstatsd.go send metrics to statsd, statsite and DogStatsD.
//   - sinks.go filters and routes the metrics of libraries; buffer.go batches them.
package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
)

// Prefix is the first component of all metric names, except go_* and process_*.
const Prefix = "consul"

// Kind is the type of a metric.
type Kind string

// The kinds of metrics.
const (
	KindCounter Kind = "counter"   // only grows
	KindGauge   Kind = "gauge"     // goes up and down
	KindTime    Kind = "histogram" // durations, in milliseconds
)

// Definition describes a metric.
type Definition struct {
	Name   string // as Consul writes it, such as "consul.api.http"
	Kind   Kind
	Help   string
	Labels []string // names, sorted
}

// Prometheus returns the name in Prometheus format, such as "consul_api_http".
func (d Definition) Prometheus() string {
	return strings.ReplaceAll(strings.ReplaceAll(d.Name, ".", "_"), "-", "_")
}

// Labels distinguish metrics of one name.
type Labels = prometheus.Labels

// Registry holds the metrics of an agent. Adding a metric twice with the same labels, or with an
// invalid name, is a programming error and panics.
type Registry struct {
	registry  *prometheus.Registry
	summaries *prometheus.Registry // the durations again, as summaries; nil unless from NewCompatible
	start     time.Time
	process   atomic.Pointer[process]           // nil: metrics of the process are not collected
	pusher    atomic.Pointer[gometrics.Metrics] // nil: metrics are not pushed

	mu          sync.Mutex
	definitions map[string]Definition // keyed by Prometheus name
	recent      map[string]*recent    // see recentOf
}

// New returns a registry without any metrics.
func New() *Registry {
	return &Registry{
		registry: prometheus.NewRegistry(), start: time.Now(),
		definitions: map[string]Definition{}, recent: map[string]*recent{},
	}
}

// Definitions lists the agent's own metrics, sorted by name.
func (r *Registry) Definitions() []Definition {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.definitions), func(a, b Definition) int { return cmp.Compare(a.Name, b.Name) })
}

// define records the definition of a metric; name is without the prefix.
func (r *Registry) define(kind Kind, name, help string, fixed Labels, variable []string) Definition {
	d := Definition{Name: Prefix + "." + name, Kind: kind, Help: help, Labels: slices.Sorted(maps.Keys(fixed))}
	d.Labels = append(d.Labels, variable...)
	slices.Sort(d.Labels)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.definitions[d.Prometheus()] = d
	return d
}

// Counter counts events.
type Counter interface{ Inc() }

// Counter adds a counter; labels may be nil. A counter or gauge may be added again under the same name with
// different label values.
func (r *Registry) Counter(name, help string, labels Labels) Counter {
	d := r.define(KindCounter, name, help, labels, nil)
	c := prometheus.NewCounter(prometheus.CounterOpts{Name: d.Prometheus(), Help: help, ConstLabels: labels})
	r.registry.MustRegister(c)
	return counter{c, r.sender(name, labels), r.recentOf(d.Prometheus(), labels)}
}

type counter struct {
	prometheus.Counter
	sender
	recent *recent
}

// Inc implements Counter.
func (c counter) Inc() {
	c.Counter.Inc()
	c.recent.add(1)
	c.count()
}

// Gauge adds a gauge. read is called whenever the metrics are requested or pushed.
func (r *Registry) Gauge(name, help string, labels Labels, read func() float64) {
	d := r.define(KindGauge, name, help, labels, nil)
	r.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: d.Prometheus(), Help: help,
		ConstLabels: labels}, read))
}

// bucketBounds returns the upper bounds of the histogram buckets, in milliseconds. The last
// two are for blocking queries, whose wait time is limited to ten minutes by default.
func bucketBounds() []float64 {
	return []float64{0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000, 60000, 600000}
}

// Times is a histogram of durations.
type Times struct {
	observer prometheus.Observer
	sender   sender
	recent   *recent
}

// Took records a duration.
func (t Times) Took(d time.Duration) {
	ms := float64(d) / float64(time.Millisecond)
	t.observer.Observe(ms)
	t.recent.add(ms)
	t.sender.observe(d)
}

// Times adds a histogram of durations.
func (r *Registry) Times(name, help string) Times {
	return r.TimesBy(name, help)()
}

// TimesBy adds a histogram with labels. The returned function selects the series with the given label values.
func (r *Registry) TimesBy(name, help string, labels ...string) func(values ...string) Times {
	d := r.define(KindTime, name, help, nil, labels)
	v := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: d.Prometheus(), Help: help,
		Buckets: bucketBounds()}, labels)
	r.registry.MustRegister(v)
	withSummary := r.addSummary(d, labels)
	var series sync.Map // Times by prometheus.Observer
	return func(values ...string) Times {
		observer := v.WithLabelValues(values...)
		if t, ok := series.Load(observer); ok {
			return t.(Times)
		}
		named := Labels{}
		for i, label := range labels {
			named[label] = values[i]
		}
		t := Times{withSummary(observer, values), sender{r, name, labels, slices.Clone(values)},
			r.recentOf(d.Prometheus(), named)}
		series.Store(observer, t)
		return t
	}
}
