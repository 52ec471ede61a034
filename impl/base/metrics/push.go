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
	Tags      []string // additional tags for DogStatsd
	// HostName, if not empty, is inserted into the names of gauges for statsd and statsite. Summary lists
	// each gauge both with and without it.
	HostName string
	Logger   *slog.Logger // nil: slog.Default
}

// sinks returns a sink for each configured address.
func (p Push) sinks(dogstatsd *dogStatsd) ([]gometrics.MetricSink, error) {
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
		dogstatsd.connect()
		sinks = append(sinks, router(dogstatsd.route))
	}
	return sinks, nil
}

// sender sends the values of one metric, if the registry has sinks.
type sender struct {
	registry    *Registry
	name        string
	labelNames  []string
	labelValues []string // in the order of labelNames
}

func (r *Registry) sender(name string, labels Labels) sender {
	s := sender{registry: r, name: name, labelNames: slices.Sorted(maps.Keys(labels))}
	for _, label := range s.labelNames {
		s.labelValues = append(s.labelValues, labels[label])
	}
	return s
}

func (s sender) send(emit func(m *gometrics.Metrics, key []string, labels []gometrics.Label)) {
	pusher := s.registry.pusher.Load()
	if pusher == nil {
		return
	}
	var labels []gometrics.Label
	for i, name := range s.labelNames {
		labels = append(labels, gometrics.Label{Name: name, Value: s.labelValues[i]})
	}
	emit(pusher, strings.Split(s.name, "."), labels)
}

func (s sender) count() {
	s.send(func(m *gometrics.Metrics, key []string, labels []gometrics.Label) {
		m.IncrCounterWithLabels(key, 1, labels)
	})
}

func (s sender) observe(d time.Duration) {
	s.send(func(m *gometrics.Metrics, key []string, labels []gometrics.Label) {
		m.AddSampleWithLabels(key, float32(float64(d)/float64(time.Millisecond)), labels)
	})
}

func (s sender) setGauge(value float64) {
	s.send(func(m *gometrics.Metrics, key []string, labels []gometrics.Label) {
		m.SetGaugeWithLabels(key, float32(value), labels)
	})
}

// PushGauges sends the current values of the agent's own gauges. It first retries the connection to
// DogStatsD if that has failed so far.
func (r *Registry) PushGauges() {
	if r.pusher.Load() == nil {
		return
	}
	r.process.Load().dogstatsd.connect()
	summary, _ := r.agentSummary() // after an error it is empty, and nothing is sent this time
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
	h.MetricSink.SetGauge(h.insertHost(key), value)
}

// SetGaugeWithLabels implements gometrics.MetricSink.
func (h hostnameSink) SetGaugeWithLabels(key []string, value float32, labels []gometrics.Label) {
	h.MetricSink.SetGaugeWithLabels(h.insertHost(key), value, labels)
}

func (h hostnameSink) insertHost(key []string) []string {
	return slices.Insert(slices.Clone(key), 1, h.host)
}
