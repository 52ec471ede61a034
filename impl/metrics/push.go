package metrics

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
)

// Push specifies where metrics are sent (Consul documentation: Agent Configuration, telemetry).
// Addresses are HOST:PORT; an empty one is not used.
type Push struct {
	Statsd    string   // over UDP
	Statsite  string   // over TCP
	DogStatsd string   // over UDP, with labels as tags
	Tags      []string // more tags for DogStatsd
	// HostName, if not empty, is inserted into the names of gauges for statsd and statsite. Summary lists
	// each gauge both with and without it.
	HostName string
	Logger   *slog.Logger // nil: slog.Default
}

// sinks returns a sink for each configured address.
func (p Push) sinks(dog *dogStatsd) ([]gometrics.MetricSink, error) {
	var sinks []gometrics.MetricSink
	add := func(s gometrics.MetricSink) {
		if p.HostName != "" {
			s = hostnameSink{s, p.HostName}
		}
		sinks = append(sinks, s)
	}
	if p.Statsd != "" {
		s, err := gometrics.NewStatsdSink(p.Statsd)
		if err != nil {
			return nil, fmt.Errorf("telemetry.statsd_address: %w", err)
		}
		add(s)
	}
	if p.Statsite != "" {
		s, err := gometrics.NewStatsiteSink(p.Statsite)
		if err != nil {
			return nil, fmt.Errorf("telemetry.statsite_address: %w", err)
		}
		add(s)
	}
	if p.DogStatsd != "" {
		dog.connect()
		sinks = append(sinks, router(dog.route))
	}
	return sinks, nil
}

// sender sends the values of one metric, if the registry has sinks.
type sender struct {
	registry *Registry
	name     string
	labels   []string // names, and their values in the same order
	values   []string
}

func (r *Registry) sender(name string, labels Labels) sender {
	s := sender{registry: r, name: name, labels: slices.Sorted(maps.Keys(labels))}
	for _, label := range s.labels {
		s.values = append(s.values, labels[label])
	}
	return s
}

func (s sender) send(emit func(to *gometrics.Metrics, key []string, labels []gometrics.Label)) {
	to := s.registry.pushed.Load()
	if to == nil {
		return
	}
	var labels []gometrics.Label
	for i, name := range s.labels {
		labels = append(labels, gometrics.Label{Name: name, Value: s.values[i]})
	}
	emit(to, strings.Split(s.name, "."), labels)
}

func (s sender) count() {
	s.send(func(to *gometrics.Metrics, key []string, labels []gometrics.Label) {
		to.IncrCounterWithLabels(key, 1, labels)
	})
}

func (s sender) observe(d time.Duration) {
	s.send(func(to *gometrics.Metrics, key []string, labels []gometrics.Label) {
		to.AddSampleWithLabels(key, float32(float64(d)/float64(time.Millisecond)), labels)
	})
}

func (s sender) setGauge(value float64) {
	s.send(func(to *gometrics.Metrics, key []string, labels []gometrics.Label) {
		to.SetGaugeWithLabels(key, float32(value), labels)
	})
}

// PushGauges sends the current values of all gauges. It first connects to DogStatsD, if an earlier
// attempt has failed.
func (r *Registry) PushGauges() {
	if r.pushed.Load() == nil {
		return
	}
	r.process.Load().dog.connect()
	summary, _ := r.agentSummary() // a gauge that cannot be gathered is left out this time
	for _, g := range summary.Gauges {
		r.sender(strings.TrimPrefix(g.Name, Prefix+"."), g.Labels).setGauge(g.Value)
	}
}

// hostnameSink puts the name of the host into the names of gauges, as Consul does by default.
type hostnameSink struct {
	gometrics.MetricSink
	host string
}

// SetGauge implements gometrics.MetricSink.
func (h hostnameSink) SetGauge(key []string, value float32) {
	h.MetricSink.SetGauge(h.name(key), value)
}

// SetGaugeWithLabels implements gometrics.MetricSink.
func (h hostnameSink) SetGaugeWithLabels(key []string, value float32, labels []gometrics.Label) {
	h.MetricSink.SetGaugeWithLabels(h.name(key), value, labels)
}

func (h hostnameSink) name(key []string) []string { return slices.Insert(slices.Clone(key), 1, h.host) }
